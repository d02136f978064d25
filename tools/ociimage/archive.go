package main

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Spec describes an image.
type Spec struct {
	Programs []Program // one for each platform
	Path     string    // absolute path of the program in the image
	SBOM     []byte    // becomes /sbom/PROGRAM.cdx.json in the image
	Name     string    // repository and tag
	User     string
	Commit   string
	Created  time.Time
}

// Program is a static binary.
type Program struct {
	Platform v1.Platform
	Binary   []byte
}

// Archive returns the image as a tar file in the OCI image layout, which containerd, podman and docker can load:
// https://github.com/opencontainers/image-spec/blob/main/image-layout.md
// index.json has exactly one entry: either the image, or an index with one image for each platform.
func Archive(spec Spec) ([]byte, error) {
	tag, err := name.NewTag(spec.Name, name.StrictValidation)
	if err != nil {
		return nil, fmt.Errorf("parse the image name: %w", err)
	}
	var blobs [][]byte
	var images []v1.Descriptor
	for _, program := range spec.Programs {
		image, err := build(spec, program, tag)
		if err != nil {
			return nil, err
		}
		parts, err := blobsOf(image)
		if err != nil {
			return nil, err
		}
		described := descriptor(parts[0], types.OCIManifestSchema1)
		described.Platform = &program.Platform
		blobs, images = append(blobs, parts...), append(images, described)
	}
	if len(images) > 1 {
		index, err := indexOf(images, spec.labels(tag))
		if err != nil {
			return nil, err
		}
		blobs, images = append(blobs, index), []v1.Descriptor{descriptor(index, types.OCIImageIndex)}
	}
	files, err := layoutFiles(images[0], blobs, tag)
	if err != nil {
		return nil, err
	}
	return pack(files, spec.Created)
}

// build returns an image with one layer, which contains the program and its SBOM.
func build(spec Spec, program Program, tag name.Tag) (v1.Image, error) {
	content, err := pack([]file{
		{name: strings.TrimPrefix(spec.Path, "/"), mode: 0o755, data: program.Binary},
		{name: "sbom/" + path.Base(spec.Path) + ".cdx.json", mode: 0o644, data: spec.SBOM},
	}, spec.Created)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(content)), nil
	}, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, fmt.Errorf("create the layer: %w", err)
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{
		Layer:   layer,
		History: v1.History{Created: v1.Time{Time: spec.Created}, CreatedBy: "herald"},
	})
	if err != nil {
		return nil, fmt.Errorf("append the layer: %w", err)
	}
	return configure(image, spec, program.Platform, tag)
}

func configure(image v1.Image, spec Spec, platform v1.Platform, tag name.Tag) (v1.Image, error) {
	config, err := image.ConfigFile()
	if err != nil {
		return nil, fmt.Errorf("read the image's configuration: %w", err)
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Variant = platform.OS, platform.Architecture, platform.Variant
	config.Created = v1.Time{Time: spec.Created}
	config.Config.Entrypoint = []string{spec.Path}
	config.Config.User = spec.User
	config.Config.Labels = spec.labels(tag)
	return mutate.ConfigFile(image, config)
}

// labels returns the labels of the image. A multi-platform index uses the same values as annotations.
func (s Spec) labels(tag name.Tag) map[string]string {
	return map[string]string{
		"org.opencontainers.image.source":   "https://github.com/herald-lb/herald",
		"org.opencontainers.image.licenses": "Apache-2.0",
		"org.opencontainers.image.version":  tag.TagStr(),
		"org.opencontainers.image.revision": s.Commit,
	}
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

func indexOf(images []v1.Descriptor, annotations map[string]string) ([]byte, error) {
	return json.Marshal(v1.IndexManifest{SchemaVersion: 2, MediaType: types.OCIImageIndex, Manifests: images, Annotations: annotations})
}

// file is an entry of a tar archive.
type file struct {
	name string
	mode int64
	data []byte
}

// layoutFiles returns the files of an OCI image layout. containerd reads the image name from the first annotation, other programs
// from the second.
func layoutFiles(image v1.Descriptor, blobs [][]byte, tag name.Tag) ([]file, error) {
	image.Annotations = map[string]string{
		"io.containerd.image.name":          tag.Name(),
		"org.opencontainers.image.ref.name": tag.TagStr(),
	}
	index, err := indexOf([]v1.Descriptor{image}, nil)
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
