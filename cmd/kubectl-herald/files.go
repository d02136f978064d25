package main

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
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

// readFiles reads objects with the code of "kubectl apply". The warnings name the parts of the files that this code drops silently.
func readFiles(files resource.FilenameOptions, stdin io.Reader) (objects []*unstructured.Unstructured, warnings []string, err error) {
	builder := resource.NewLocalBuilder().Unstructured().Flatten()
	if files.Kustomize != "" {
		builder.FilenameParam(false, &files) // refuses -f and -R
		files.Filenames = nil
	}
	for _, name := range files.Filenames {
		if name != "-" {
			builder.FilenameParam(false, &resource.FilenameOptions{Filenames: []string{name}, Recursive: files.Recursive})
			continue
		}
		text, err := io.ReadAll(stdin)
		if err != nil {
			return nil, nil, fmt.Errorf("read the standard input: %w", err)
		}
		builder.Stream(transformBOM(text), stdinName)
		warnings = append(warnings, duplicateKeys(stdinName, text)...)
	}
	infos, err := builder.Do().Infos()
	switch {
	case err != nil && strings.Contains(err.Error(), legacyPoolsKey):
		return nil, nil, fmt.Errorf("%w\nThis looks like the configuration of MetalLB 0.12 or older. %s", err, legacyAdvice)
	case err != nil:
		return nil, nil, err
	case len(infos) == 0:
		return nil, nil, errors.New("no objects in the input")
	}
	var sources []string
	for _, info := range infos {
		objects = append(objects, info.Object.(*unstructured.Unstructured))
		sources = append(sources, info.Source)
	}
	for _, source := range slices.Compact(sources) {
		if stat, err := os.Stat(source); err == nil && stat.Mode().IsRegular() { // a URL or a pipe is not read a second time
			text, _ := os.ReadFile(source) // the builder has just read it
			warnings = append(warnings, duplicateKeys(source, text)...)
		}
	}
	return objects, warnings, nil
}

// transformBOM decodes a text by its byte order mark, as the builder does for files. Pipes of Windows PowerShell can carry UTF-16.
func transformBOM(text []byte) io.Reader {
	return transform.NewReader(bytes.NewReader(text), unicode.BOMOverride(unicode.UTF8.NewDecoder()))
}

// duplicateKeys warns about keys that appear twice in a map. kubectl sends only the last value, so the API server cannot notice the mistake.
func duplicateKeys(source string, text []byte) (warnings []string) {
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		err := decoder.Decode(new(any))
		if mistakes, ok := errors.AsType[*yaml.TypeError](err); ok {
			warnings = append(warnings, fmt.Sprintf("%s: %s; only the last value counts. Remove one, or separate two objects with ---", source, mistakes.Errors[0]))
		} else if err != nil { // the end of the text; the builder reports syntax errors
			return warnings
		}
	}
}
