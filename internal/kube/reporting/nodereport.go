package reporting

import (
	"context"
	"maps"
	"reflect"
	"strings"

	"github.com/go-kit/log/level"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// UpdateNode changes the report of a speaker. It does not block. The function must replace
// pointers, slices and maps, and not change what they refer to.
func (s *ConfigurationState) UpdateNode(change func(*report.Node)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.node
	change(&s.node)
	if !reflect.DeepEqual(before, s.node) {
		s.changed.Notify()
	}
}

// SetNodeProblems sets this node's problems for one reason. An empty list clears them. While there
// are problems, the ConfigurationState has a condition whose type is the reason. SetNodeProblems
// does not block.
func (s *ConfigurationState) SetNodeProblems(reason lb.Reason, problems []NodeProblem) {
	var messages []string
	var unforwarded []report.Unforwarded
	ids := map[string]bool{}
	for _, p := range problems {
		ids[p.ID] = true
		messages = append(messages, p.Message)
		if p.Unforwarded.IsValid() {
			unforwarded = append(unforwarded, report.Unforwarded{Address: p.Unforwarded, Message: p.Message})
		}
	}
	s.UpdateNode(func(n *report.Node) {
		all := map[lb.Reason][]string{}
		maps.Copy(all, n.Problems)
		all[reason] = messages
		n.Problems = all
		if reason == lb.NodeMisconfigured {
			n.Unforwarded = unforwarded
			n.NonStrictARP = ids[NonStrictARP]
		}
		if reason == lb.SpeakersUnreachable {
			n.GossipAddressLost = ids[GossipAddressLost]
		}
	})
}

// SetController sets the report of the controller. It does not block.
func (s *ConfigurationState) SetController(c report.Controller) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !reflect.DeepEqual(s.controller, c) {
		s.controller = c
		s.changed.Notify()
	}
}

// addReport adds what the process reports besides the problems of the configuration.
func (s *ConfigurationState) addReport(want *v1beta1.ConfigurationStateStatus, stored v1beta1.ConfigurationStateStatus) {
	s.mu.Lock()
	node, controller := s.node, s.controller
	s.mu.Unlock()
	var conditions []metav1.Condition
	if s.Node != "" {
		want.Node, conditions = report.Encode(node, s.Pod), report.Conditions(node)
	} else {
		want.Controller, conditions = report.EncodeController(controller)
	}
	for _, c := range conditions {
		addCondition(want, stored.Conditions, c)
	}
}

// isStored reports whether a status needs no write. If the CRD has refused the fields of the
// report, their lack alone causes none.
func (s *ConfigurationState) isStored(want, stored v1beta1.ConfigurationStateStatus) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fieldsRefused {
		want = withoutFields(want)
	}
	return equality.Semantic.DeepEqual(want, stored)
}

// applyStatus writes the status. With an older CRD, it writes only what that CRD knows. Each write
// tries all fields first, because the CRD may have been upgraded.
func (s *ConfigurationState) applyStatus(ctx context.Context, want v1beta1.ConfigurationStateStatus) error {
	stored, err := s.apply(ctx, "status", want)
	if hasFields(want) && isUnknownField(err) {
		stored, err = s.apply(ctx, "status", withoutFields(want))
	}
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	refused := hasFields(want) && !hasFields(stored.Status)
	if refused && !s.fieldsRefused && s.Node != "" { // the condition of the controller has its whole report
		level.Error(s.logger).Log("msg", "the CRD of ConfigurationStates is too old for status.node, so the "+
			"controller learns nothing about this node: apply the CRDs of this version, and restart the speakers")
	}
	s.fieldsRefused = refused
	return nil
}

// hasFields reports whether a status has the fields of a report, which older CRDs lack.
func hasFields(status v1beta1.ConfigurationStateStatus) bool {
	return status.Node != nil || status.Controller != nil
}

func withoutFields(status v1beta1.ConfigurationStateStatus) v1beta1.ConfigurationStateStatus {
	status.Node = nil
	status.Controller = nil
	return status
}

// isUnknownField recognizes the answer to a server-side apply with a field that the CRD lacks. It
// has no reason of its own.
func isUnknownField(err error) bool {
	return err != nil && strings.Contains(err.Error(), "field not declared in schema")
}
