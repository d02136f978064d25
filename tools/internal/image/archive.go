package image

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Archive returns the image as a tar file in the OCI image layout, which containerd, podman and
// docker can load: https://github.com/opencontainers/image-spec/blob/main/image-layout.md
// index.json has exactly one entry: either the image, or an index with one image for each platform.
func (i *Image) Archive(reference string) ([]byte, error) {
	tag, err := name.NewTag(reference, name.StrictValidation)
	if err != nil {
		return nil, fmt.Errorf("parse the image name: %w", err)
	}
	var blobs [][]byte
	for _, image := range i.platforms {
		parts, err := blobsOf(image)
		if err != nil {
			return nil, err
		}
		blobs = append(blobs, parts...)
	}
	if i.Descriptor.MediaType.IsIndex() {
		index, err := i.Root.RawManifest()
		if err != nil {
			return nil, fmt.Errorf("create the index: %w", err)
		}
		blobs = append(blobs, index)
	}
	files, err := layoutFiles(i.Descriptor, blobs, tag)
	if err != nil {
		return nil, err
	}
	return pack(files, i.created)
}

// blobsOf returns the manifest, the configuration and the compressed layer of an image.
func blobsOf(image v1.Image) ([][]byte, error) {
	manifest, err := image.RawManifest()
	if err != nil {
		return nil, fmt.Errorf("create the manifest: %w", err)
	}
	config, err := image.RawConfigFile()
	if err != nil {
		return nil, fmt.Errorf("create the configuration: %w", err)
	}
	layers, err := image.Layers()
	if err != nil {
		return nil, fmt.Errorf("list the layers: %w", err)
	}
	compressed, err := layers[0].Compressed()
	if err != nil {
		return nil, fmt.Errorf("compress the layer: %w", err)
	}
	defer compressed.Close()
	layer, err := io.ReadAll(compressed)
	return [][]byte{manifest, config, layer}, err
}

func descriptor(blob []byte, kind types.MediaType) v1.Descriptor {
	digest, size, _ := v1.SHA256(bytes.NewReader(blob)) // reading memory cannot fail
	return v1.Descriptor{MediaType: kind, Size: size, Digest: digest}
}

// file is an entry of a tar archive.
type file struct {
	name string
	mode int64
	data []byte
}

// layoutFiles returns the files of an OCI image layout. containerd reads the image name from the
// first annotation, other programs from the second.
func layoutFiles(image v1.Descriptor, blobs [][]byte, tag name.Tag) ([]file, error) {
	image.Annotations = map[string]string{
		"io.containerd.image.name":          tag.Name(),
		"org.opencontainers.image.ref.name": tag.TagStr(),
	}
	index, err := json.Marshal(v1.IndexManifest{SchemaVersion: 2, MediaType: types.OCIImageIndex, Manifests: []v1.Descriptor{image}})
	if err != nil {
		return nil, err
	}
	files := []file{
		{name: "oci-layout", mode: 0o644, data: []byte(`{"imageLayoutVersion":"1.0.0"}`)},
		{name: "index.json", mode: 0o644, data: index},
	}
	for _, blob := range blobs {
		digest := descriptor(blob, "").Digest
		files = append(files, file{name: "blobs/" + digest.Algorithm + "/" + digest.Hex, mode: 0o644, data: blob})
	}
	return files, nil
}

// pack returns a tar archive. The same input gives the same bytes on any machine and at any time.
func pack(files []file, modified time.Time) ([]byte, error) {
	var buffer bytes.Buffer
	archive := tar.NewWriter(&buffer)
	for _, f := range files {
		header := &tar.Header{Name: f.name, Mode: f.mode, Size: int64(len(f.data)), ModTime: modified, Format: tar.FormatPAX}
		if err := archive.WriteHeader(header); err != nil {
			return nil, fmt.Errorf("add %s to the archive: %w", f.name, err)
		}
		if _, err := archive.Write(f.data); err != nil {
			return nil, fmt.Errorf("add %s to the archive: %w", f.name, err)
		}
	}
	if err := archive.Close(); err != nil {
		return nil, fmt.Errorf("close the archive: %w", err)
	}
	return buffer.Bytes(), nil
}
