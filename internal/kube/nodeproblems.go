package kube

import (
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// nodeProblems maps each reason to the text of this node's problems. It does not include configuration problems.
type nodeProblems map[lb.Reason]string

// SetNodeProblems sets this node's problems for one reason. An empty list clears them. While there are problems,
// the ConfigurationState has a condition whose type is the reason. SetNodeProblems does not block.
func (s *ConfigurationState) SetNodeProblems(reason lb.Reason, problems []string) {
	text := Lines("", problems)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nodeProblems[reason] != text {
		s.nodeProblems[reason] = text
		s.changed.Notify()
	}
}

// SetNetworks sets the networks in which this node can announce addresses. It does not block.
func (s *ConfigurationState) SetNetworks(networks []lb.Network) {
	c := metav1.Condition{Type: string(lb.Connected), Status: metav1.ConditionTrue, Reason: inCamelCase(lb.Connected), Message: lb.JoinNetworks(networks)}
	if len(networks) == 0 {
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, inCamelCase(lb.NoUsableLink), "the node has no usable network interface"
	}
	s.setFact(c)
}

// SetPauseTolerance sets how long the other nodes wait for this node, and where that time comes from. It does not block.
func (s *ConfigurationState) SetPauseTolerance(tolerance time.Duration, origin string) {
	s.setMessage(lb.PauseTolerance, tolerance.String()+": "+origin)
}

func (s *ConfigurationState) setFact(c metav1.Condition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.facts[c.Type] != c {
		s.facts[c.Type] = c
		s.changed.Notify()
	}
}

// setMessage sets a condition that exists only while it has a message.
func (s *ConfigurationState) setMessage(reason lb.Reason, message string) {
	if message != "" {
		s.setFact(metav1.Condition{Type: string(reason), Status: metav1.ConditionTrue, Reason: inCamelCase(reason), Message: message})
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, exists := s.facts[string(reason)]; exists {
		delete(s.facts, string(reason))
		s.changed.Notify()
	}
}

// addTo adds one condition for each reason to the desired status. One more condition holds all messages, because a column of "kubectl get" can
// show only one value. The fields Result and ErrorSummary describe only the configuration, as in MetalLB.
func (p nodeProblems) addTo(want *v1beta1.ConfigurationStateStatus, stored []metav1.Condition) {
	add := func(reason lb.Reason, message string) {
		addCondition(want, stored, metav1.Condition{Type: string(reason), Status: metav1.ConditionTrue, Reason: inCamelCase(reason), Message: message})
	}
	var all []string
	for _, reason := range slices.Sorted(maps.Keys(p)) {
		if message := p[reason]; message != "" {
			add(reason, message)
			all = append(all, strings.Split(message, "\n")...)
		}
	}
	if len(all) > 0 {
		add(lb.NodeProblems, Lines("", all))
	}
}
