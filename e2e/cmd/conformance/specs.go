package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/herald-lb/herald/e2e/lab"
)

// The ways on which clients reach a Service. The name is a label on the namespace of a spec, and
// selects the pool: see configuration.yaml.
const (
	layer2 = "layer2"
	bgp    = "bgp"
)

// inapplicable lists the specs that cannot apply. e2e/README.md gives the reasons.
var inapplicable = []string{
	"should handle load balancer cleanup finalizer for service",
	"should be able to switch session affinity for LoadBalancer service with Local traffic policy",
}

// spec is one of Kubernetes' specs, over one way.
type spec struct{ way, title string }

// choose returns the specs that apply and are selected.
func choose(titles []string, selected *regexp.Regexp) (specs []spec) {
	for _, title := range titles {
		for _, way := range []string{layer2, bgp} {
			s := spec{way, title}
			if !selected.MatchString(s.String()) {
				continue
			}
			if slices.ContainsFunc(inapplicable, s.mentions) {
				fmt.Println("cannot apply ", s)
				continue
			}
			specs = append(specs, s)
		}
	}
	return specs
}

func (s spec) String() string { return s.way + ": " + s.title }

func (s spec) mentions(text string) bool { return strings.Contains(s.title, text) }

// client returns the host on which the spec runs. Each node has its own memory of session affinity,
// so a client must stay on one node.
func (s spec) client() lab.Host {
	if s.way == bgp && s.mentions("session affinity") {
		return lab.Far2
	}
	return lab.Far
}

// queue limits how many specs run at once.
type queue chan struct{}

var (
	longSpecs     = make(queue, 4) // all of them: each waits ten minutes for pods to end
	resolverSpecs = make(queue, 1) // they look up their Services, which have the same name
	otherSpecs    = make(queue, 4) // two cores can start their pods in time
)

func (s spec) queue() queue {
	switch {
	case s.mentions("rolling update"):
		return longSpecs
	case s.mentions("change the type and ports"):
		return resolverSpecs
	}
	return otherSpecs
}
