package website

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// root is the root directory of the repository.
const root = "../../.."

// page is a page with manifests or commands.
type page struct {
	name  string // path below the directory of all pages
	steps []step
}

// step is a manifest or a block of commands.
type step struct {
	manifest bool
	text     string
}

// These pages must run first and last, because the first installs Herald and the last removes it.
const first, last = "start/_index.md", "upgrade.md"

// readPages returns the pages that this package tests, from a directory and its subdirectories.
func readPages(directory string) (pages []page, err error) {
	err = filepath.WalkDir(directory, func(file string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(file) != ".md" {
			return err
		}
		text, err := os.ReadFile(file)
		name, _ := filepath.Rel(directory, file)
		if steps := parse(name, string(text)); len(steps) > 0 {
			pages = append(pages, page{name, steps})
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read the pages: %w", err)
	}
	slices.SortStableFunc(pages, func(a, b page) int { return a.rank() - b.rank() })
	return pages, nil
}

func (p page) rank() int {
	switch p.name {
	case first:
		return 0
	case last:
		return 2
	}
	return 1
}

// block matches a block of code, indented or not. The groups are its indentation, its language,
// the name of another test, as in sh {tested="e2e/tests/deploy"}, and its text.
var block = regexp.MustCompile("(?ms)^( *)```(yaml|sh)( \\{tested=\\S+\\})?\n(.*?)^ *```$")

// forHerald matches manifests with a Service or with Herald's objects.
var forHerald = regexp.MustCompile(`(?m)^(kind: Service|apiVersion: metallb\.io/.*)$`)

// testedBy matches the parameter "tested" in the front matter of a page.
var testedBy = regexp.MustCompile(`(?m)^tested: (\S+)$`)

// isHowTo reports whether readers come to a page with the objects of the page Start.
func isHowTo(name string) bool { return strings.HasPrefix(name, "how-to/") }

// parse returns the steps of a page. It skips what is marked as untested or as part of another
// test, except the Services and Herald's objects in a how-to.
func parse(name, text string) (steps []step) {
	by := testedBy.FindStringSubmatch(text)
	ownPage := by == nil || by[1] == "e2e/tests/website"
	for _, b := range block.FindAllStringSubmatch(text, -1) {
		indentation, language, otherTest, code := b[1], b[2], b[3], b[4]
		code = strings.ReplaceAll("\n"+code, "\n"+indentation, "\n")
		s := step{manifest: language == "yaml", text: code}
		own := ownPage && otherTest == ""
		buildsOnStart := isHowTo(name) && s.manifest && forHerald.MatchString(code)
		if own || buildsOnStart {
			steps = append(steps, s)
		}
	}
	return steps
}
