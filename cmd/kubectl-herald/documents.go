package main

import (
	"bytes"
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

const (
	// maxEntries limits the entries of all lists and maps in one document. The parsers hold a whole
	// document in memory, with up to 650 bytes for each entry.
	maxEntries = 450_000
	// valueSize is what each value counts besides its text, when an alias repeats it.
	valueSize = 32
)

// survey looks at YAML before a decoder expands it.
type survey struct {
	// size counts the bytes so far, with those that aliases add. The count ends above maxInput.
	size      int
	documents int
	// keys is the size of the largest map, and keysLine its line.
	keys, keysLine int
	warnings       []string

	// offset is the number of lines before the current document. "duplicate" describes its first
	// key that appears twice in a map.
	offset    int
	duplicate string
}

// inspect adds the documents of a text. It leaves syntax errors to the decoders: the generators of
// kustomize also read files that are not YAML.
func (s *survey) inspect(name string, text []byte) error {
	s.offset = 0
	for document := range bytes.SplitSeq(text, []byte("\n---")) {
		if countEntries(document) > maxEntries {
			return fmt.Errorf("read %s: line %d: the document has more than %d lines, keys or list items; "+
				"separate its objects with ---", name, s.offset+1, maxEntries)
		}
		s.duplicate = ""
		var root yaml.Node
		if yaml.Unmarshal(document, &root) == nil && !root.IsZero() {
			s.documents++
			s.addNode(&root, false)
		}
		if s.size > maxInput {
			return fmt.Errorf("read %s: line %d: YAML aliases make the input larger than %d MiB; "+
				"use fewer aliases", name, s.offset+1, maxInput>>20)
		}
		if s.duplicate != "" { // kubectl sends only the last value, so the API server cannot notice it
			const format = "%s: %s; only the last value counts. Remove one, or separate two objects with ---"
			s.warnings = append(s.warnings, fmt.Sprintf(format, name, s.duplicate))
		}
		s.offset += bytes.Count(document, []byte("\n")) + 1
	}
	return nil
}

// countEntries estimates the entries without a parser: each needs a line or a sign of its own.
func countEntries(text []byte) (entries int) {
	for line := range bytes.Lines(text) {
		signs := 0
		for _, sign := range []string{",", "[", "{", "- ", ": ", ":\n", ":\r"} {
			signs += bytes.Count(line, []byte(sign))
		}
		signs -= bytes.Count(line, []byte(`": `)) // in JSON, a comma counts for that key
		entries += max(1, signs)
	}
	return entries
}

// addNode visits a node and those below it, once for each alias that repeats them.
func (s *survey) addNode(n *yaml.Node, repeated bool) {
	switch {
	case s.size > maxInput:
		return
	case repeated:
		s.size += valueSize + len(n.Value)
	case n.Kind == yaml.MappingNode:
		s.addKeys(n)
	}
	if n.Alias != nil {
		s.addNode(n.Alias, true)
	}
	for _, child := range n.Content {
		s.addNode(child, repeated)
	}
}

// addKeys has its own check for duplicates. That of the decoder compares all pairs of keys, which
// takes seconds for a large map.
func (s *survey) addKeys(n *yaml.Node) {
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, line := pair[0].Value, s.offset+pair[0].Line
		if first, seen := lines[key]; seen && s.duplicate == "" {
			s.duplicate = fmt.Sprintf("line %d: mapping key %q already defined at line %d", line, key, first)
		}
		lines[key] = line
	}
	if len(lines) > s.keys {
		s.keys, s.keysLine = len(lines), s.offset+n.Line
	}
}
