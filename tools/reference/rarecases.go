package main

import (
	"cmp"
	"fmt"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"io/fs"
	"regexp"
	"slices"
	"strings"
)

// rareHeading begins a section of a package comment that is written for operators, as in
// "# Rare cases: BGP". The topic becomes the heading on the page, and so the anchor. Several
// packages may have the same topic.
const rareHeading = "Rare cases"

// rareSection is one such section, in Markdown.
type rareSection struct {
	topic, packageName string
	text               string
}

// rareCases collects these sections from the Go files of a tree. No path shows on the page or
// decides its order, so a package can move.
func rareCases(tree fs.FS) (string, error) {
	var sections []rareSection
	err := fs.WalkDir(tree, ".", func(file string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(file, ".go") {
			return err
		}
		found, err := readRareSections(tree, file)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		sections = append(sections, found...)
		return nil
	})
	if err != nil {
		return "", err
	}
	slices.SortStableFunc(sections, func(a, b rareSection) int {
		return cmp.Or(cmp.Compare(strings.ToLower(a.topic), strings.ToLower(b.topic)),
			cmp.Compare(a.packageName, b.packageName))
	})

	var out strings.Builder
	out.WriteString("These are the exceptions to [Guarantees](../guarantees.md), and details that " +
		"few clusters need. The [glossary](../concepts/glossary.md) explains the words.\n")
	for i, section := range sections {
		if i == 0 || section.topic != sections[i-1].topic {
			fmt.Fprintf(&out, "\n## %s\n\n", section.topic)
		}
		out.WriteString(section.text)
	}
	return out.String(), nil
}

func readRareSections(tree fs.FS, file string) ([]rareSection, error) {
	source, err := fs.ReadFile(tree, file)
	if err != nil {
		return nil, err
	}
	const mode = parser.PackageClauseOnly | parser.ParseComments
	parsed, err := parser.ParseFile(token.NewFileSet(), file, source, mode)
	if err != nil {
		return nil, err
	}
	if strings.Contains(string(source[parsed.Package-parsed.FileStart:]), "\n// # "+rareHeading) {
		return nil, fmt.Errorf("the section %q belongs in the package comment", rareHeading)
	}
	var sections []rareSection
	topic := ""
	for _, block := range new(comment.Parser).Parse(parsed.Doc.Text()).Content {
		heading, isHeading := block.(*comment.Heading)
		var text string
		switch {
		case isHeading:
			topic, err = rareTopic(oneLine(heading.Text))
		case topic != "":
			text, err = rareList(block)
			sections = append(sections, rareSection{topic, parsed.Name.Name, text})
		}
		if err != nil {
			return nil, err
		}
	}
	return sections, nil
}

// rareTopic returns the topic of a heading, or nothing if it begins another kind of section.
func rareTopic(heading string) (string, error) {
	topic, hasTopic := strings.CutPrefix(heading, rareHeading+": ")
	switch {
	case hasTopic:
		return topic, nil
	case strings.HasPrefix(heading, rareHeading):
		return "", fmt.Errorf("the heading %q needs a topic, as in \"# %s: BGP\"", heading, rareHeading)
	}
	return "", nil
}

// sourceReference matches what only a reader of the source could follow.
var sourceReference = regexp.MustCompile(`\[[\w.*/]+\]|\w+\.go\b|\b[Pp]ackage \w+`)

// rareList formats a list. Each item must make sense alone, because the lists of a topic are joined.
func rareList(block comment.Block) (string, error) {
	list, isList := block.(*comment.List)
	if !isList {
		return "", fmt.Errorf("the section %q may have only a list", rareHeading)
	}
	var out strings.Builder
	for _, item := range list.Items {
		var paragraphs []string
		for _, content := range item.Content {
			if paragraph, ok := content.(*comment.Paragraph); ok { // the parser allows nothing else
				paragraphs = append(paragraphs, oneLine(paragraph.Text))
			}
		}
		text := strings.Join(paragraphs, " ")
		if reference := sourceReference.FindString(text); reference != "" {
			return "", fmt.Errorf("a rare case refers to %q, but operators have no source", reference)
		}
		fmt.Fprintf(&out, "- %s\n", typedText.ReplaceAllStringFunc(text, code))
	}
	return out.String(), nil
}

// typedText matches what an operator types. Go comments have no markup for that.
var typedText = regexp.MustCompile(`(` + strings.Join([]string{
	`kubectl\sherald\s[a-z]+`,
	`\B--[a-z][\w-]*`,                                      // a flag
	`\bmetallb\.io/[\w-]+`,                                 // an annotation or a condition
	`\b(speaker|controller|spec)(\.\w+)+`,                  // a chart value or a path of fields
	`\b[a-z]{3,}[A-Z]\w*|\b[a-z]+[A-Z][a-z]+[A-Z][a-z]\w*`, // a field, but not eBPF or pfSense
	`\b\w+_\w+`, // a metric, a sysctl or a variable
}, "|") + `)(=\w+|: ([A-Z]\w+|true|false))?`)

// oneLine returns text as it stands in the comment, without line breaks.
func oneLine(text []comment.Text) string {
	paragraph := &comment.Paragraph{Text: text}
	printed := new(comment.Printer).Comment(&comment.Doc{Content: []comment.Block{paragraph}})
	return strings.Join(strings.Fields(string(printed)), " ")
}
