package clustertest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"testing"
	"time"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
)

// Pool returns an IPAddressPool.
func Pool(name string, addresses ...string) *v1beta1.IPAddressPool {
	return &v1beta1.IPAddressPool{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: name},
		Spec:       v1beta1.IPAddressPoolSpec{Addresses: addresses},
	}
}

// Service returns a Service of type LoadBalancer. Its creation time is a fixed time plus the given
// number of minutes.
func Service(name string, minute int, changes ...func(*corev1.Service)) *corev1.Service {
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "default", Name: name, UID: types.UID("uid of " + name),
			CreationTimestamp: metav1.NewTime(time.Date(2026, 7, 20, 9, minute, 0, 0, time.UTC)),
		},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, ClusterIPs: []string{"10.96.0.1"}, Ports: []corev1.ServicePort{{Port: 80}},
		},
	}
	for _, change := range changes {
		change(svc)
	}
	return svc
}

// Holding writes an address to the status of a Service and the pool to its annotation, as MetalLB does.
func Holding(ip, pool string) func(*corev1.Service) {
	return func(svc *corev1.Service) {
		vip := corev1.LoadBalancerIPModeVIP
		svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: ip, IPMode: &vip}}
		Annotated("metallb.io/ip-allocated-from-pool", pool)(svc)
	}
}

// Annotated adds an annotation to a Service.
func Annotated(key, value string) func(*corev1.Service) {
	return func(svc *corev1.Service) {
		annotations := maps.Clone(svc.Annotations)
		if annotations == nil {
			annotations = map[string]string{}
		}
		annotations[key] = value
		svc.Annotations = annotations
	}
}

// Ours returns the metadata of an object in Herald's namespace.
func Ours(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "metallb-system", Name: name}
}

// Tor returns a valid BGPPeer "tor", after a change.
func Tor(change func(*v1beta2.BGPPeerSpec)) *v1beta2.BGPPeer {
	p := &v1beta2.BGPPeer{ObjectMeta: Ours("tor"), Spec: v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "192.0.2.1"}}
	change(&p.Spec)
	return p
}

// SpeakerOn returns a ready Node and the ConfigurationState of its speaker.
func SpeakerOn(node string) []client.Object {
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}}
	n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	s := &v1beta1.ConfigurationState{ObjectMeta: Ours("speaker-" + node)}
	s.Labels = map[string]string{"metallb.io/node-name": node}
	return []client.Object{n, s}
}

// Answers of the API server to a write to a pod.
var (
	ErrRefusedByPolicy = errors.New("ValidatingAdmissionPolicy 'a' with binding 'a' denied request: Herald may not change the metadata of a pod")
	ErrNoRole          = apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no role allows it"))
)

// AnsweringDryRuns returns a client with some objects. Its writes must be dry runs, and get the
// result of a function.
func AnsweringDryRuns(t *testing.T, answer func() error, objects ...client.Object) client.Client {
	t.Helper()
	answerIf := func(isDryRun bool) error {
		if !isDryRun {
			t.Error("the test of the policy is no dry run")
		}
		return answer()
	}
	return fake.NewClientBuilder().WithObjects(objects...).WithInterceptorFuncs(interceptor.Funcs{
		SubResourcePatch: func(_ context.Context, _ client.Client, _ string, _ client.Object, _ client.Patch, options ...client.SubResourcePatchOption) error {
			return answerIf(slices.Contains(options, client.SubResourcePatchOption(client.DryRunAll)))
		},
		Create: func(_ context.Context, _ client.WithWatch, o client.Object, options ...client.CreateOption) error {
			if _, isReview := o.(*authorizationv1.SubjectAccessReview); isReview {
				return ErrNoRole
			}
			return answerIf(slices.Contains(options, client.CreateOption(client.DryRunAll)))
		},
		Patch: func(_ context.Context, _ client.WithWatch, _ client.Object, _ client.Patch, options ...client.PatchOption) error {
			return answerIf(slices.Contains(options, client.PatchOption(client.DryRunAll)))
		},
	}).Build()
}
