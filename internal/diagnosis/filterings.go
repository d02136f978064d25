package diagnosis

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// Filtering records that the other nodes kept clients away from the pods of a dead node. It
// concerns all Services with pods on that node.
type Filtering struct {
	Time metav1.Time `json:"time"`
	Node lb.NodeName `json:"node"`
	// Witnesses names the nodes that reported the dead node. A long list is shortened.
	Witnesses string `json:"witnesses"`
	// Endpoints counts the filtered pairs of address and port.
	Endpoints int `json:"endpoints"`
	// ResetAfter is how long open connections waited for the node, after its pause tolerance. It
	// is nil if no connection was reset.
	ResetAfter *metav1.Duration `json:"resetAfter,omitempty"`
	// LeftOut is nil if the filter had room for all endpoints.
	LeftOut *event.LeftOut `json:"leftOut,omitempty"`
}

// DescribeReset says when open connections were reset, and which were left out.
func (f Filtering) DescribeReset() string {
	text := "not reset"
	if f.ResetAfter != nil {
		text = "reset after " + f.ResetAfter.Duration.String()
	}
	if f.LeftOut != nil {
		text += "; " + f.LeftOut.String()
	}
	return text
}

// filteringsIn returns the filterings that the events show, the newest first.
func filteringsIn(events []corev1.Event) (out []Filtering) {
	for i := range events {
		f := factsOf(&events[i]).Filtering
		if f == nil {
			continue
		}
		for _, at := range timesOf(&events[i]) {
			out = append(out, Filtering{
				Time: at, Node: f.Node, Witnesses: f.Witnesses.String(),
				Endpoints: f.Endpoints, ResetAfter: f.ResetAfter, LeftOut: f.LeftOut,
			})
		}
	}
	slices.SortFunc(out, func(a, b Filtering) int {
		return cmp.Or(b.Time.Compare(a.Time.Time), cmp.Compare(a.Node, b.Node))
	})
	return out
}
