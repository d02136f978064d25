package kube_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

var (
	longAgo = metav1.NewTime(time.Date(2026, 7, 20, 9, 0, 0, 0, time.UTC))
	foreign = metav1.Condition{Type: "example.com/Other", Status: metav1.ConditionTrue, Reason: "Other", LastTransitionTime: longAgo}
	dark    = metav1.Condition{Type: "metallb.io/Announced", Status: metav1.ConditionFalse, Reason: "NoEndpoints", Message: "none", LastTransitionTime: longAgo}
)

func TestSetConditions(t *testing.T) {
	now := metav1.Now()
	for name, tc := range map[string]struct {
		set  kube.Condition
		want []metav1.Condition
	}{
		"an unchanged condition": {
			kube.Condition{Type: kube.Announced, Status: metav1.ConditionFalse, Reason: lb.NoEndpoints, Message: "none"},
			[]metav1.Condition{foreign, dark},
		},
		"LastTransitionTime stays the same if the reason changes but the status does not": {
			kube.Condition{Type: kube.Announced, Status: metav1.ConditionFalse, Reason: lb.NoPool, Message: "x"},
			[]metav1.Condition{foreign, {Type: "metallb.io/Announced", Status: "False", Reason: "NoMatchingPool", Message: "x", LastTransitionTime: longAgo}},
		},
		"another status is a transition": {
			kube.Condition{Type: kube.Announced, Status: metav1.ConditionTrue, Reason: lb.Announced},
			[]metav1.Condition{foreign, {Type: "metallb.io/Announced", Status: "True", Reason: "Announced", LastTransitionTime: now}},
		},
		"a new condition": {
			kube.Condition{Type: kube.AddressAssigned, Status: metav1.ConditionFalse, Reason: lb.NotEnoughClusterIPs},
			[]metav1.Condition{foreign, dark, {Type: "metallb.io/AddressAssigned", Status: "False", Reason: "NotEnoughClusterips", LastTransitionTime: now}},
		},
		"a condition to remove":              {kube.Condition{Type: kube.Announced}, []metav1.Condition{foreign}},
		"the condition to remove is missing": {kube.Condition{Type: kube.AddressAssigned}, []metav1.Condition{foreign, dark}},
	} {
		t.Run(name, func(t *testing.T) {
			svc := &corev1.Service{}
			svc.Status.Conditions = []metav1.Condition{foreign, dark}
			kube.SetConditions(svc, tc.set)
			if diff := cmp.Diff(tc.want, svc.Status.Conditions, cmpopts.EquateApproxTime(time.Minute)); diff != "" {
				t.Errorf("conditions (-want +got):\n%s", diff)
			}
		})
	}
}

func TestConditionsHaveTheObservedGeneration(t *testing.T) {
	pool := &v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Generation: 3}}
	pool.Status.Conditions = []metav1.Condition{{Type: "Valid", Status: metav1.ConditionFalse, Reason: "Other", LastTransitionTime: longAgo}}
	kube.SetConditions(pool, kube.Condition{Type: "Valid", Status: metav1.ConditionFalse, Reason: lb.NodeNotReady, Message: "it is bad"})
	want := []metav1.Condition{{
		Type: "Valid", Status: metav1.ConditionFalse, Reason: "NodeNotReady", Message: "it is bad", ObservedGeneration: 3, LastTransitionTime: longAgo,
	}}
	if diff := cmp.Diff(want, pool.Status.Conditions); diff != "" {
		t.Errorf("conditions (-want +got):\n%s", diff)
	}
}
