package website

import (
	"reflect"
	"testing"
)

func TestParse(t *testing.T) {
	const code = "1. First:\n   ```sh\n   date\n     -u\n   ```\n\n```yaml\na: 1\n```\n\n```text\nnot code\n```\n\n```sh {tested=\"e2e/tests/deploy\"}\nls\n```\n"
	want := []step{{false, "\ndate\n  -u\n"}, {true, "\na: 1\n"}}
	for front, want := range map[string][]step{
		"": want,
		"---\ntested: e2e/tests/website\n---\n\n": want,
		"---\ntested: false\n---\n\n":             nil,
		"---\ntested: e2e/tests/bgp\n---\n\n":     nil,
	} {
		if got := parse("how-to/a.md", front+code); !reflect.DeepEqual(got, want) {
			t.Errorf("front matter %q: got %v, want %v", front, got, want)
		}
	}
}

func TestServicesOfAHowToAreAlwaysApplied(t *testing.T) {
	const text = "tested: false\n```yaml {tested=\"e2e/tests/sources\"}\nkind: Service\n```\n"
	for name, want := range map[string]int{"how-to/a.md": 1, "migrate/a.md": 0} {
		if got := parse(name, text); len(got) != want {
			t.Errorf("%s: got %v, want %d steps", name, got, want)
		}
	}
}

func TestHeraldIsInstalledFirstAndRemovedLast(t *testing.T) {
	pages, err := readPages(root + "/website/content/docs")
	if err != nil || len(pages) < 10 {
		t.Fatalf("got %d pages, error %v", len(pages), err)
	}
	if a, b := pages[0].name, pages[len(pages)-1].name; a != first || b != last {
		t.Errorf("the pages start with %s and end with %s", a, b)
	}
}
