package lb_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
)

func TestReasonsExplainsEveryReasonOnce(t *testing.T) {
	var explained []string
	for _, group := range lb.Reasons() {
		if group.Title == "" || group.Where == "" {
			t.Errorf("group %q has an empty Title or Where", group.Title)
		}
		for _, r := range group.Reasons {
			explained = append(explained, string(r.Reason))
			for _, sentence := range []string{r.Meaning, r.Remedy} {
				if !strings.HasSuffix(sentence, ".") || strings.Contains(sentence, ". ") {
					t.Errorf("%s: %q is not one sentence", r.Reason, sentence)
				}
			}
		}
	}
	slices.Sort(explained)
	if diff := cmp.Diff(declaredReasons(t), explained); diff != "" {
		t.Errorf("reasons (-declared +explained):\n%s", diff)
	}
}

// declaredReasons returns the values of all Reason constants, sorted.
func declaredReasons(t *testing.T) []string {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), "reason.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	ast.Inspect(file, func(n ast.Node) bool {
		spec, ok := n.(*ast.ValueSpec)
		if !ok {
			return true
		}
		if kind, ok := spec.Type.(*ast.Ident); ok && kind.Name == "Reason" {
			value, err := strconv.Unquote(spec.Values[0].(*ast.BasicLit).Value)
			if err != nil {
				t.Fatal(err)
			}
			out = append(out, value)
		}
		return true
	})
	slices.Sort(out)
	return out
}
