package kube

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// The message of the condition HomeNodes is the record of the homes: "192.0.2.1=node-a,
// 192.0.2.2=node-b". Unlike an annotation, it survives "kubectl replace", and users who may edit
// the Service cannot choose nodes with it.

// maxHomes limits the entries that are read.
const maxHomes = 256

// homes returns the homes of a Service. It ignores a record that is not valid as a whole.
func homes(svc *corev1.Service) (out lb.Homes) {
	c := meta.FindStatusCondition(svc.Status.Conditions, HomeNodes)
	if c == nil {
		return nil
	}
	for entry := range strings.SplitSeq(c.Message, ", ") {
		text, node, _ := strings.Cut(entry, "=")
		a, valid := lb.ParseAddress(text)
		if !valid || node == "" || out.Of(a) != "" || len(out) == maxHomes {
			return nil
		}
		out = append(out, lb.AddressOwner{Address: a, Node: Intern(lb.NodeName(node))})
	}
	return out
}

// HomesCondition returns the condition that records homes. Without homes, it removes the record.
func HomesCondition(all lb.Homes) Condition {
	if len(all) == 0 {
		return Condition{Type: HomeNodes}
	}
	entries := make([]string, len(all))
	for i, home := range all {
		entries[i] = home.Address.String() + "=" + string(home.Node)
	}
	return Condition{Type: HomeNodes, Status: metav1.ConditionTrue, Reason: lb.Spread, Message: strings.Join(entries, ", ")}
}
