package repocheck

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func readText(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(text))
}

// The examples in the documentation must match the output files that the plugin's tests write.
func TestExamplesOfThePluginAreCurrent(t *testing.T) {
	files, err := filepath.Glob("cmd/kubectl-herald/testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no output files of the plugin: %v", err)
	}
	var output strings.Builder
	for _, file := range files {
		output.WriteString(readText(t, file) + "\n\n")
	}
	const page = "website/content/docs/reference/kubectl-plugin.md"
	for _, example := range regexp.MustCompile("(?s)```console\n(\\$ kubectl herald .*?\n)(.*?)```").FindAllStringSubmatch(readText(t, page), -1) {
		if command := example[1]; strings.Contains(output.String(), command) && !strings.Contains(output.String(), command+example[2]) {
			t.Errorf("%s: the output of this command has changed: %s", page, command)
		}
	}
}

// The documentation must show new users the same manifest that the demo applies and tests.
func TestDocumentationContainsTheManifestOfTheDemo(t *testing.T) {
	const manifest, page = "e2e/internal/manifests/bgp.yaml", "website/content/docs/how-to/routers/_index.md"
	if !strings.Contains(readText(t, page), "```yaml\n"+readText(t, manifest)+"\n```") {
		t.Errorf("%s does not contain the current %s", page, manifest)
	}
}

// The kubectl commands in the README and on the home page must also be on the page "Start", because
// the website test runs the commands of that page.
func TestFirstCommandsAreThoseOfThePageStart(t *testing.T) {
	start := readText(t, "website/content/docs/start/_index.md")
	for _, file := range []string{"README.md", "website/content/_index.md"} {
		commands := regexp.MustCompile(`(?m)^kubectl .*`).FindAllString(readText(t, file), -1)
		if len(commands) < 2 {
			t.Errorf("%s: found only the commands %q", file, commands)
		}
		for _, command := range commands {
			if !strings.Contains(start, "\n"+command+"\n") {
				t.Errorf("%s has a command that is not on the Start page: %s", file, command)
			}
		}
	}
}

// The release files do not exist before the first release, so the documentation must say that there
// is no release yet.
func TestDocumentationSaysWhetherThereIsARelease(t *testing.T) {
	released := regexp.MustCompile(`(?m)^## v?\d`).MatchString(readText(t, "CHANGELOG.md"))
	pages := []string{"README.md", "website/content/_index.md", "website/content/docs/start/_index.md"}
	for _, page := range pages {
		if strings.Contains(readText(t, page), "There is no release yet.") == released {
			t.Errorf("%s does not agree with CHANGELOG.md (CHANGELOG.md lists a release: %v)", page, released)
		}
	}
}

// medians returns the page Numbers without the ranges.
func medians(t *testing.T) string {
	t.Helper()
	ranges := regexp.MustCompile(` \([\d.,]+–[\d.,]+\)`)
	return ranges.ReplaceAllString(readText(t, "website/content/docs/numbers.md"), "")
}

func TestTheTableOfTheREADMEHasTheMediansOfThePageNumbers(t *testing.T) {
	page := medians(t)
	rows := regexp.MustCompile(`(?m)^\| .*`).FindAllString(readText(t, "README.md"), -1)
	if len(rows) == 0 {
		t.Error("README.md has no table")
	}
	for _, row := range rows {
		if !strings.Contains(page, row) {
			t.Errorf("README.md has a row that differs from the page Numbers: %s", row)
		}
	}
}

func TestTheSentencesOfTheREADMEHaveTheMediansOfThePageNumbers(t *testing.T) {
	page := medians(t)
	readme := strings.Join(strings.Fields(readText(t, "README.md")), " ")
	for _, figure := range []struct {
		// row is the first cell of a row of the page.
		row string
		// words are in the README. $1 stands for the row's first figure, and so on.
		words string
	}{
		{"layer 2", "no answer for $1 over layer 2"},
		{"BGP with BFD at 3 × 100 ms", "for $1 over BGP with BFD"},
		{"a node dies", "$2 of $1 new connections failed within 10 s, and $3 took a second or more"},
		{"busy, through the dead node: the last reset comes after", "busy ones have it after about $1"},
		{"busy, to the dead pod: the last reset comes after", "to its pods get a reset after $1"},
		{"only receiving, from the dead pod: the last reset comes after", "a reset after $1, whether"},
		{"CPU of a speaker's pod", "An idle speaker uses $1 of a core"},
	} {
		_, rest, found := strings.Cut(page, "\n| "+figure.row+" | ")
		if !found {
			t.Errorf("the page Numbers has no row %q", figure.row)
			continue
		}
		cells, _, _ := strings.Cut(rest, " |\n")
		want := figure.words
		for i, cell := range strings.Split(cells, " | ") {
			want = strings.ReplaceAll(want, "$"+strconv.Itoa(i+1), inSeconds(cell))
		}
		if !strings.Contains(readme, want) {
			t.Errorf("README.md does not say %q", want)
		}
	}
}

// inSeconds rounds milliseconds to tenths of a second. It returns other cells unchanged.
func inSeconds(cell string) string {
	var milliseconds float64
	if _, err := fmt.Sscanf(cell, "%f ms", &milliseconds); err != nil {
		return cell
	}
	return fmt.Sprintf("%.1f s", milliseconds/1000)
}

func TestDocumentsNameOnlyTargetsOfTheMakefile(t *testing.T) {
	targets := inSources(t, `(?m)^([a-z][\w-]*):`, "Makefile")
	command := regexp.MustCompile("(?m)(?:^ *|`|&& )make ([a-z][\\w-]*)")
	for _, file := range markdownFiles(t) {
		for _, snippet := range code.FindAllString(readText(t, file), -1) {
			for _, match := range command.FindAllStringSubmatch(snippet, -1) {
				if !slices.Contains(targets, match[1]) {
					t.Errorf("%s has the command \"make %s\", but the Makefile has no such target", file, match[1])
				}
			}
		}
	}
}
