package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"text/template"
)

// The paths are relative to the root of the repository.
const (
	resultsFile = "e2e/cmd/bench/results.json"
	pageFile    = "website/content/docs/numbers.md"
)

//go:embed tables.tmpl
var tables string

// generated matches a table of the page, with its markers. The name selects a template in tables.tmpl.
var generated = regexp.MustCompile(`(?s)(<!-- bench: (\S+) -->\n).*?(<!-- end -->)`)

// store adds figures to the results file, and writes the tables of the page.
func store(root string, newer results) error {
	all, page, err := readStored(root)
	if err != nil {
		return err
	}
	all = all.replace(newer)
	var lines []string
	for _, f := range all { // one line for each figure, so that a diff is readable
		if f.This == nil && f.Released != nil { // only the released commit has this part
			continue
		}
		line, err := json.Marshal(f)
		if err != nil {
			return err
		}
		lines = append(lines, string(line))
	}
	if err := os.WriteFile(filepath.Join(root, resultsFile), []byte("[\n"+strings.Join(lines, ",\n")+"\n]\n"), 0o644); err != nil {
		return err
	}
	if page, err = all.render(page); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(root, pageFile), []byte(page), 0o644)
}

func readStored(root string) (all results, page string, err error) {
	text, err := os.ReadFile(filepath.Join(root, resultsFile))
	if err != nil {
		return nil, "", err
	}
	if err := json.Unmarshal(text, &all); err != nil {
		return nil, "", fmt.Errorf("parse %s: %w", resultsFile, err)
	}
	text, err = os.ReadFile(filepath.Join(root, pageFile))
	return all, string(text), err
}

// render returns the page with new tables.
func (r results) render(page string) (string, error) {
	templates, err := template.New("").Funcs(template.FuncMap{"this": r.cell, "from": r.origin}).Parse(tables)
	if err != nil {
		return "", err
	}
	for _, match := range generated.FindAllStringSubmatch(page, -1) {
		var table bytes.Buffer
		if err := templates.ExecuteTemplate(&table, match[2], nil); err != nil {
			return "", err
		}
		page = strings.Replace(page, match[0], match[1]+table.String()+"\n"+match[3], 1)
	}
	return page, nil
}

// find returns an empty figure if the experiment has no results. If it has some, an unknown name is
// a mistake in the template.
func (r results) find(experiment, name string) (figure, error) {
	if i := r.index(experiment, name); i >= 0 {
		return r[i], nil
	}
	for _, f := range r {
		if f.Experiment == experiment {
			return figure{}, fmt.Errorf("experiment %s has no figure %q", experiment, name)
		}
	}
	return figure{}, nil
}

// cell returns the value of this commit.
func (r results) cell(experiment, name string) (string, error) {
	f, err := r.find(experiment, name)
	return f.This.format(f.Unit), err
}

// origin names an experiment, with the caveat of its figures.
func (r results) origin(experiment string) string {
	name := "`" + experiment + "`"
	for _, f := range r {
		if f.Experiment == experiment && f.Caveat != "" {
			return name + ", " + f.Caveat
		}
	}
	return name
}
