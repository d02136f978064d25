package config

import (
	"cmp"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// report collects the problems of all objects.
type report struct{ problems []lb.Problem }

func (r *report) forObject(ref lb.ObjectRef) *objectReport { return &objectReport{object: ref, all: r} }

// objectReport adds the problems of one object to a report.
type objectReport struct {
	object lb.ObjectRef
	all    *report
	// invalid is true if the object has at least one problem.
	invalid bool
	count   int
}

// maxProblems limits the number of reported problems for each object, because a list can have
// 100,000 invalid items.
const maxProblems = 1000

func (r *objectReport) add(field, format string, args ...any) {
	r.addProblem(lb.Problem{Object: r.object, Field: field, Message: fmt.Sprintf(format, args...)})
}

// addVerbatim adds a problem whose message must be shown unchanged, because users' tests compare
// the whole text.
func (r *objectReport) addVerbatim(field, message string) {
	r.addProblem(lb.Problem{Object: r.object, Field: field, Message: message, Verbatim: true})
}

func (r *objectReport) addProblem(p lb.Problem) {
	r.invalid = true
	r.count++
	if r.count <= maxProblems {
		r.all.problems = append(r.all.problems, p)
	}
}

// selectors compiles a list of label selectors and checks it.
func (r *objectReport) selectors(field string, raw []v1beta1.LabelSelector) lb.Selectors {
	var out lb.Selectors
	seen := map[string]bool{}
	for i := range raw {
		item := fmt.Sprintf("%s[%d]", field, i)
		s, ok := r.selector(item, &raw[i])
		if ok && seen[s.String()] {
			r.add(item, "duplicate definition of selector %q", s)
		}
		seen[s.String()] = true
		out = append(out, s)
	}
	return out
}

func (r *objectReport) selector(field string, raw *v1beta1.LabelSelector) (lb.Selector, bool) {
	s, err := metav1.LabelSelectorAsSelector(raw.Selector())
	if err != nil {
		r.add(field, "invalid label selector: %s", err)
		return lb.Selector{}, false
	}
	return lb.NewSelector(s), true
}

// checkDuplicates adds a problem for each repeated name in a list.
func (r *objectReport) checkDuplicates(field string, names []string) {
	seen := map[string]bool{}
	for i, n := range names {
		if seen[n] {
			r.add(fmt.Sprintf("%s[%d]", field, i), "duplicate definition of %q", n)
		}
		seen[n] = true
	}
}

func compareProblems(a, b lb.Problem) int {
	return cmp.Or(
		cmp.Compare(a.Object.Kind, b.Object.Kind),
		cmp.Compare(a.Object.Namespace, b.Object.Namespace),
		cmp.Compare(a.Object.Name, b.Object.Name),
		cmp.Compare(a.Field, b.Field),
		cmp.Compare(a.Message, b.Message),
	)
}
