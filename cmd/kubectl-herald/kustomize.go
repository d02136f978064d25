package main

import (
	"bytes"
	"cmp"
	"fmt"
	"os"

	"go.yaml.in/yaml/v3"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
)

// kustomize compares each key of a map with all others, and each object with all others. Above
// these numbers, it takes minutes.
const (
	maxKustomizeKeys    = 10_000
	maxKustomizeObjects = 5000
)

// kustomize builds a directory with the options of "kubectl apply -k".
func (in *input) kustomize(directory string) error {
	options := krusty.MakeDefaultOptions()
	options.Reorder = krusty.ReorderOptionLegacy
	files := &limitedFiles{FileSystem: filesys.MakeFsOnDisk()}
	objects, err := krusty.MakeKustomizer(options).Run(files, directory)
	if err != nil {
		return cmp.Or(files.exceeded, err)
	}
	text, err := objects.AsYaml()
	if err != nil {
		return err
	}
	return in.read(directory, bytes.NewReader(text))
}

// limitedFiles refuses files that are too much for kustomize.
type limitedFiles struct {
	filesys.FileSystem
	input     input
	documents int
	// exceeded is the first refusal. kustomize hides it behind its other attempts to read the same
	// path.
	exceeded error
}

// ReadFile is the method with which kustomize reads all files.
func (f *limitedFiles) ReadFile(path string) ([]byte, error) {
	if f.exceeded != nil {
		return nil, f.exceeded
	}
	if f.IsDir(path) {
		return f.FileSystem.ReadFile(path)
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	f.exceeded = f.input.read(path, file)
	if f.exceeded != nil {
		return nil, f.exceeded
	}
	text := f.input.sources[len(f.input.sources)-1].text
	f.exceeded = f.count(path, text)
	return text, f.exceeded
}

// count adds the documents of a file. It accepts a file that is not YAML: generators read such files.
func (f *limitedFiles) count(path string, text []byte) error {
	const advice = `pass the file with -f, or run "kubectl kustomize DIRECTORY | kubectl herald plan -f -"`
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	for document := new(yaml.Node); decoder.Decode(document) == nil; document = new(yaml.Node) {
		f.documents++
		if f.documents > maxKustomizeObjects {
			return fmt.Errorf("read %s: more than %d objects are too slow for -k; %s", path, maxKustomizeObjects, advice)
		}
		if line := largeMap(document); line > 0 {
			return fmt.Errorf("read %s: line %d: a map with more than %d keys is too slow for -k; %s", path, line, maxKustomizeKeys, advice)
		}
	}
	return nil
}

// largeMap returns the line of the first map with too many keys, or 0.
func largeMap(n *yaml.Node) int {
	if n.Kind == yaml.MappingNode && len(n.Content) > 2*maxKustomizeKeys {
		return n.Line
	}
	for _, child := range n.Content {
		if line := largeMap(child); line > 0 {
			return line
		}
	}
	return 0
}
