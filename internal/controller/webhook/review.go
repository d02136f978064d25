package webhook

import (
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// change is the creation, replacement or deletion of one object.
type change struct {
	kind kind
	name string
	// object is the new version, or nil for a deletion.
	object client.Object
}

// review is the effect of a change.
type review struct {
	change
	// These fields hold the objects before and after the change.
	former, objects config.Objects
	// These fields hold the parsed configuration before and after the change.
	before, after lb.Config
	// denials lists the reasons to deny the change. If there are none, the change is accepted.
	denials []string
}

// newReview parses the configuration before and after the change, in the same way as the controller
// and the speakers. It ignores problems that existed before the change. It also ignores references
// to missing objects, because objects may be applied in any order.
func newReview(objects config.Objects, c change) review {
	r := review{change: c, former: objects, objects: c.kind.replace(objects, c.name, c.object)}
	r.before, r.after, r.denials = parseBoth(objects, r.objects)
	if c.object == nil { // any problem that a deletion reveals belongs to another object, which was already invalid
		r.denials = r.profileInUse()
		return r
	}
	r.denials = append(r.denials, r.refusedNodeAddresses()...)
	return r
}

func parseBoth(former, next config.Objects) (before, after lb.Config, newProblems []string) {
	var keeper config.Keeper
	before, existing := keeper.Parse(withReferences(former))
	after, now := keeper.Parse(withReferences(next))
	known := map[lb.Problem]bool{}
	for _, p := range existing {
		known[withoutField(p)] = true
	}
	for _, p := range now {
		if !known[withoutField(p)] {
			newProblems = append(newProblems, p.String())
		}
	}
	return before, after, newProblems
}

// refusedNodeAddresses denies a new pool with nodeAddresses if the cluster cannot use it.
func (r review) refusedNodeAddresses() []string {
	if r.kind.name != "IPAddressPool" {
		return nil
	}
	before, after := r.before.Pool(lb.PoolName(r.name)), r.after.Pool(lb.PoolName(r.name))
	hadNodeAddresses := before != nil && before.Nodes != nil
	refused := after != nil && after.Nodes != nil && after.Nodes.Refusal != ""
	if hadNodeAddresses || !refused {
		return nil
	}
	ref := lb.ObjectRef{Kind: r.kind.name, Namespace: r.object.GetNamespace(), Name: r.name}
	return []string{lb.Problem{Object: ref, Field: "spec.nodeAddresses", Message: after.Nodes.Refusal}.String()}
}

// withoutField clears Problem.Field. Otherwise, an old problem would count as new after the invalid
// item has moved within its list.
func withoutField(p lb.Problem) lb.Problem {
	p.Field = ""
	return p
}

// ownDenials returns denials that do not reveal the names of other objects.
func (r review) ownDenials() []string {
	if alone := newReview(config.Objects{}, r.change); len(alone.denials) > 0 {
		return alone.denials
	}
	return []string{fmt.Sprintf("%s %s conflicts with other objects, which you are not permitted to read", r.kind.name, r.name)}
}

// profileInUse denies the deletion of a BFDProfile that a BGPPeer uses. The peer would lose its BFD
// session when a speaker restarts.
func (r review) profileInUse() []string {
	if r.kind.name != "BFDProfile" {
		return nil
	}
	for i := range r.objects.Peers {
		if r.objects.Peers[i].Spec.BFDProfile == r.name {
			return []string{fmt.Sprintf("failed to delete BFDProfile %s, used by BGPPeer %s", r.name, r.objects.Peers[i].Name)}
		}
	}
	return nil
}
