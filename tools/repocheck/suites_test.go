package repocheck

import (
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// No command runs a suite that e2e/suites.txt lacks, and "go test -run" passes if no test has the
// given name.
func TestTheListOfSuitesMatchesTheTests(t *testing.T) {
	tests := endToEndTests(t)
	quick := map[string][]string{}
	for line := range strings.Lines(readText(t, "e2e/suites.txt")) {
		if fields := strings.Fields(line); !strings.HasPrefix(line, "#") {
			quick[fields[2]] = fields[3:]
		}
	}
	for directory := range tests {
		if _, listed := quick[directory]; !listed {
			t.Errorf("e2e/suites.txt lacks %s", directory)
		}
	}
	// The filter can break all connections of a node, and only a kernel shows what it does.
	for _, directory := range []string{"internal/filter", "internal/filter/passing"} {
		for _, name := range tests[directory] {
			if !slices.Contains(quick[directory], name) {
				t.Errorf("e2e/suites.txt lacks %s: make check runs all tests of the filter", name)
			}
		}
	}
	for directory, names := range quick {
		if tests[directory] == nil {
			t.Errorf("e2e/suites.txt lists %s, which has no end-to-end tests", directory)
		}
		for _, name := range names {
			if !slices.Contains(tests[directory], name) {
				t.Errorf("e2e/suites.txt: %s has no %s", directory, name)
			}
			// All suites of "make check" get the same pattern.
			for other := range quick {
				if len(quick[other]) > 0 && slices.Contains(tests[other], name) && !slices.Contains(quick[other], name) {
					t.Errorf("e2e/suites.txt: %s of %s also selects a test of %s: rename one of them", name, directory, other)
				}
			}
		}
	}
}

// endToEndTests returns the names of the tests with the build tag e2e, by directory.
func endToEndTests(t *testing.T) map[string][]string {
	t.Helper()
	function := regexp.MustCompile(`(?m)^func (Test\w+)\(t `)
	tests := map[string][]string{}
	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		switch {
		case file == "build":
			return filepath.SkipDir
		case err != nil || !strings.HasSuffix(file, "_test.go"):
			return err
		}
		if text := readText(t, file); strings.HasPrefix(text, "//go:build e2e\n") {
			for _, match := range function.FindAllStringSubmatch(text, -1) {
				tests[filepath.Dir(file)] = append(tests[filepath.Dir(file)], match[1])
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return tests
}
