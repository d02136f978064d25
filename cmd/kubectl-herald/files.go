package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/cli-runtime/pkg/resource"
)

// stdinName is the name of the standard input in messages, as in kubectl.
const stdinName = "STDIN"

// maxInput limits the bytes of all files, pipes and URLs together.
const maxInput = 16 << 20

// readFiles reads objects with the code of "kubectl apply". The warnings name the parts of the
// files that this code drops silently.
func readFiles(ctx context.Context, files resource.FilenameOptions, stdin io.Reader) (objects []*unstructured.Unstructured, warnings []string, err error) {
	builder := resource.NewLocalBuilder().Unstructured().Flatten()
	in := input{stdin: stdin, recursive: files.Recursive}
	if files.Kustomize != "" {
		if len(files.Filenames) > 0 || files.Recursive {
			return nil, nil, errors.New("the -k flag can't be used with -f or -R")
		}
		if err := in.kustomize(files.Kustomize); err != nil {
			return nil, nil, shorten(err)
		}
	}
	for _, name := range files.Filenames {
		if err := in.add(ctx, name); err != nil {
			return nil, nil, err
		}
	}
	for _, s := range in.sources {
		builder.Stream(transformBOM(s.text), s.name)
		warnings = append(warnings, duplicateKeys(s.name, s.text)...)
	}
	if len(in.sources) == 0 {
		return nil, nil, errNoObjects
	}
	infos, err := builder.Do().Infos()
	switch {
	case err != nil && strings.Contains(err.Error(), legacyPoolsKey):
		return nil, nil, fmt.Errorf("%w\nThis looks like the configuration of MetalLB 0.12 or older. %s", shorten(err), legacyAdvice)
	case err != nil:
		return nil, nil, shorten(err)
	case len(infos) == 0:
		return nil, nil, errNoObjects
	}
	for _, info := range infos {
		objects = append(objects, info.Object.(*unstructured.Unstructured))
	}
	return objects, warnings, nil
}

var errNoObjects = errors.New("no objects in the input")

// shorten cuts the middle out of a long error. Decoders and the API server repeat whole objects in
// theirs.
func shorten(err error) error {
	const head, tail = 700, 300
	text := []rune(err.Error())
	if len(text) <= head+tail {
		return err
	}
	return fmt.Errorf("%s … %s", string(text[:head]), string(text[len(text)-tail:]))
}

// input reads what -f names, as kubectl does, but at most maxInput bytes.
type input struct {
	stdin     io.Reader
	recursive bool
	sources   []source
	size      int
}

type source struct {
	name string
	text []byte
}

func (in *input) add(ctx context.Context, name string) error {
	switch {
	case name == "-":
		return in.read(stdinName, in.stdin)
	case strings.HasPrefix(name, "http://"), strings.HasPrefix(name, "https://"):
		return in.download(ctx, name)
	}
	paths := []string{name}
	if _, err := os.Stat(name); errors.Is(err, fs.ErrNotExist) {
		paths, _ = filepath.Glob(name) // an invalid pattern matches nothing
	}
	if len(paths) == 0 {
		return fmt.Errorf("the path %q does not exist", name)
	}
	for _, path := range paths {
		if err := in.addPath(path); err != nil {
			return err
		}
	}
	return nil
}

// addPath reads a file or a pipe, or the manifests in a directory.
func (in *input) addPath(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	stat, err := file.Stat()
	if err != nil {
		return err
	}
	if !stat.IsDir() {
		return in.read(path, file)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		wanted := slices.Contains(resource.FileExtensions, filepath.Ext(entry.Name()))
		if entry.IsDir() {
			wanted = in.recursive
		}
		if !wanted {
			continue
		}
		if err := in.addPath(filepath.Join(path, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

func (in *input) download(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return fmt.Errorf("read %s: %s", url, err.Error())
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("read %s: %s", url, err.Error()) // not wrapped: a *url.Error stands for the API server
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("read %s: the server answers %s", url, printable(response.Status))
	}
	return in.read(url, response.Body)
}

func (in *input) read(name string, from io.Reader) error {
	text, err := io.ReadAll(io.LimitReader(from, int64(maxInput-in.size+1)))
	if err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	in.size += len(text)
	if in.size > maxInput {
		return fmt.Errorf("read %s: the input is larger than %d MiB; pass only the objects that change", name, maxInput>>20)
	}
	in.sources = append(in.sources, source{name, text})
	return nil
}

// transformBOM decodes a text by its byte order mark, as kubectl does for files. Pipes of Windows
// PowerShell can carry UTF-16.
func transformBOM(text []byte) io.Reader {
	return transform.NewReader(bytes.NewReader(text), unicode.BOMOverride(unicode.UTF8.NewDecoder()))
}

// duplicateKeys warns about keys that appear twice in a map. kubectl sends only the last value, so
// the API server cannot notice the mistake.
func duplicateKeys(source string, text []byte) (warnings []string) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for {
		var document yaml.Node
		if decoder.Decode(&document) != nil { // the end of the text; the builder reports syntax errors
			return warnings
		}
		if mistake := firstDuplicate(&document); mistake != "" {
			warnings = append(warnings, fmt.Sprintf("%s: %s; only the last value counts. Remove one, or separate two objects with ---", source, mistake))
		}
	}
}

// firstDuplicate describes a key that appears twice in a map, or returns "". The decoder's own
// check compares all pairs of keys, which takes seconds for a large map.
func firstDuplicate(n *yaml.Node) string {
	if n.Kind == yaml.MappingNode {
		lines := map[string]int{}
		for pair := range slices.Chunk(n.Content, 2) {
			key := pair[0]
			if line, seen := lines[key.Value]; seen {
				return fmt.Sprintf("line %d: mapping key %q already defined at line %d", key.Line, key.Value, line)
			}
			lines[key.Value] = key.Line
		}
	}
	for _, child := range n.Content {
		if mistake := firstDuplicate(child); mistake != "" {
			return mistake
		}
	}
	return ""
}
