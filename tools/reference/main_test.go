package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// This package lists environment variables, events and conditions by hand. These tests check the
// lists against the source code.

func TestEveryEnvironmentVariableIsDescribed(t *testing.T) {
	for name := range findInPrograms(t, regexp.MustCompile(`(?:Getenv|Setenv|intEnv)\("(\w+)"`)) {
		if !strings.Contains(variables.String(), "`"+name+"`") {
			t.Errorf("the page about flags does not describe the variable %s", name)
		}
	}
}

func TestEveryEventIsListed(t *testing.T) {
	text, err := os.ReadFile("events.go")
	if err != nil {
		t.Fatal(err)
	}
	for name := range findInPrograms(t, regexp.MustCompile(`\.(?:(?:Normal|Warning)\([^,]+, |ReportNodeProblems\(|ReportNode\()lb\.(\w+),`)) {
		if !strings.Contains(string(text), "lb."+name) {
			t.Errorf("the page about events does not list lb.%s", name)
		}
	}
}

func TestEveryConditionOfASpeakerIsListed(t *testing.T) {
	text, err := os.ReadFile("events.go")
	if err != nil {
		t.Fatal(err)
	}
	for name := range findInPrograms(t, regexp.MustCompile(`(?:SetNodeProblems\(|ReportNodeProblems\(|ReportNode\(|Type: string\()lb\.(\w+)`)) {
		if !strings.Contains(string(text), "code(string(lb."+name+"))") {
			t.Errorf("the page about events does not list the condition lb.%s", name)
		}
	}
}

// findInPrograms searches the source code of the controller and the speaker for a pattern. It
// returns the matches of the first capture group.
func findInPrograms(t *testing.T, pattern *regexp.Regexp) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, folder := range []string{"../../controller", "../../internal/controller", "../../speaker", "../../internal/speaker", "../../internal/kube", "../../internal/process"} {
		err := filepath.WalkDir(folder, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := os.ReadFile(name)
			for _, match := range pattern.FindAllStringSubmatch(string(text), -1) {
				found[match[1]] = true
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(found) < 5 {
		t.Fatalf("found only %v: the pattern does not fit the code", found)
	}
	return found
}

func TestAlertTextsNameTheirValues(t *testing.T) {
	got := describeAlert("{{ $labels.pod }} cannot reach {{ $value | humanize }} speakers. See: kubectl get nodes")
	if want := "*POD* cannot reach *VALUE* speakers. See: `kubectl get nodes`"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheMeaningOfAMetricIsItsHelp(t *testing.T) {
	metrics, err := metricsTable()
	if err != nil {
		t.Fatal(err)
	}
	if row := "| `metallb_bgp_session_up` | peer, vrf | 1 while the BGP session is established. |\n"; !strings.Contains(metrics, row) {
		t.Errorf("no row %s in:\n%s", row, metrics)
	}
}

func TestObjectsBeginWithThePoolAndEndWithReports(t *testing.T) {
	t.Chdir("../..")
	text, err := objects()
	if err != nil {
		t.Fatal(err)
	}
	headings := regexp.MustCompile(`(?m)^## .*`).FindAllString(text, -1)
	if headings[0] != "## IPAddressPool" || headings[len(headings)-1] != "## ConfigurationState" {
		t.Errorf("the headings are %q", headings)
	}
}

func TestObjectsDoNotRepeatCommonFields(t *testing.T) {
	t.Chdir("../..")
	text, err := objects()
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"matchExpressions", "last valid version of this object. "} {
		if n := strings.Count(text, part); n != 1 {
			t.Errorf("the page has %q %d times, want once", part, n)
		}
	}
}

func TestLimitsAreWholeNumbers(t *testing.T) {
	minimum, maximum := 0.0, 4294967295.0
	for description, want := range map[string]string{
		"Number of the AS.":                  "Number of the AS. 0 to 4294967295.",
		"Number of the AS: 1 to 4294967295.": "Number of the AS: 1 to 4294967295.",
	} {
		got := describe(apiextensionsv1.JSONSchemaProps{Description: description, Minimum: &minimum, Maximum: &maximum}, false)
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
