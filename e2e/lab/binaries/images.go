package binaries

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"debug/elf"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
)

// Images of the lab. Nodes load them from archives, because no registry has them.
const (
	PauseImage = "lab.herald/pause:1" // holds the namespaces of a pod
	WebImage   = "lab.herald/web:1"   // web server that returns its pod's name; see e2e/lab/images/web
)

// ensureImages builds the programs below e2e/lab/images and creates an image archive for each.
func (s *Set) ensureImages(ctx context.Context, printf func(string, ...any)) error {
	source := filepath.Join(s.source, "lab", "images")
	key, err := hashTree(source)
	if err != nil {
		return err
	}
	dir := filepath.Join(s.Cache, "images-"+key)
	s.Web = filepath.Join(dir, "web")
	s.Images = []string{filepath.Join(dir, "pause.tar"), filepath.Join(dir, "web.tar")}
	if exists(dir) {
		return nil
	}
	printf("building the images of the lab (a few seconds)")
	return buildInto(dir, func(staging string) error { return buildImages(ctx, source, staging) })
}

func buildImages(ctx context.Context, source, staging string) error {
	for name, ref := range map[string]string{"pause": PauseImage, "web": WebImage} {
		program := filepath.Join(staging, name)
		err := goCommand(ctx, filepath.Join(source, name), nil, "build", "-trimpath", "-ldflags", "-s -w", "-o", program, ".")
		if err != nil {
			return fmt.Errorf("build image %s: %w", ref, err)
		}
		if err := writeImage(program+".tar", ref, program); err != nil {
			return fmt.Errorf("write image %s: %w", ref, err)
		}
	}
	return nil
}

// WriteImage writes the archive of an image whose program needs no library.
func WriteImage(file, ref, program string) error { return writeImage(file, ref, program) }

// writeImage writes an image with one static program and other files, in the format of docker save
// (Docker Image Specification v1.2).
func writeImage(file, ref, program string, others ...entry) error {
	layer, err := programLayer(program, others)
	if err != nil {
		return err
	}
	config, err := imageConfig(filepath.Base(program), layer)
	if err != nil {
		return err
	}
	manifest, err := json.Marshal([]map[string]any{{"Config": "config.json", "RepoTags": []string{ref}, "Layers": []string{"layer.tar"}}})
	if err != nil {
		return err
	}
	archive, err := tarOf(entry{"manifest.json", 0o644, manifest}, entry{"config.json", 0o644, config}, entry{"layer.tar", 0o644, layer})
	if err != nil {
		return err
	}
	return os.WriteFile(file, archive, 0o644)
}

func programLayer(program string, others []entry) ([]byte, error) {
	data, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	entries := append([]entry{{filepath.Base(program), 0o755, data}}, others...)
	if loader := LoaderOf(program); loader != "" { // the programs of conda-forge need it, but no library
		if data, err = os.ReadFile(loader); err != nil {
			return nil, err
		}
		entries = append(entries, entry{loader[1:], 0o755, data})
	}
	return tarOf(entries...)
}

// LoaderOf returns the path of the dynamic loader that a program needs, or "".
func LoaderOf(program string) string {
	file, err := elf.Open(program)
	if err != nil {
		return ""
	}
	defer file.Close()
	if file.Section(".interp") == nil {
		return ""
	}
	path, _ := file.Section(".interp").Data()
	return string(bytes.TrimRight(path, "\x00"))
}

func imageConfig(program string, layer []byte) ([]byte, error) {
	return json.Marshal(map[string]any{
		"architecture": runtime.GOARCH,
		"os":           "linux",
		"config":       map[string]any{"Entrypoint": []string{"/" + program}, "Env": []string{"PATH=/"}},
		"rootfs":       map[string]any{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
}

type entry struct {
	name string
	mode int64
	data []byte
}

func tarOf(entries ...entry) ([]byte, error) {
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, e := range entries {
		if err := w.WriteHeader(&tar.Header{Name: e.name, Mode: e.mode, Size: int64(len(e.data))}); err != nil {
			return nil, err
		}
		if _, err := io.Copy(w, bytes.NewReader(e.data)); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}
