package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// chartInNetworking returns the healthy cluster, with Herald's chart under another name in the
// namespace "networking". An ingress controller runs there, too.
func chartInNetworking(t *testing.T) client.WithWatch {
	t.Helper()
	t.Setenv("KUBECONFIG", os.DevNull)
	moved := strings.NewReplacer(
		"metallb-system", "networking",
		"app: metallb, component:", "app.kubernetes.io/name: lb, app.kubernetes.io/instance: edge, app.kubernetes.io/component:",
		`image: "ghcr.io`, `env: [{name: METALLB_NAMESPACE}], image: "ghcr.io`,
	).Replace(read(t, "testdata/cluster.yaml") + "---\n" + read(t, "../../config/crd/bases/metallb.io_ipaddresspools.yaml"))
	return newWorld(t, moved, `{apiVersion: v1, kind: Namespace, metadata: {name: networking}}
---
apiVersion: v1
kind: Pod
metadata: {namespace: networking, name: ingress, labels: {app.kubernetes.io/name: ingress-nginx, app.kubernetes.io/component: controller}}
spec: {containers: [{name: controller, image: ingress}]}`)
}

func TestHeraldInAnotherNamespace(t *testing.T) {
	c := chartInNetworking(t)
	for command, want := range map[string]string{
		"why web":                              "default/web is announced: 192.168.10.200 by node2",
		"status":                               "Controllers:   2/2 Ready",
		"status --herald-namespace networking": "No problem found.",
		"doctor":                               "No other load balancer handles the same Services",
	} {
		got := session(t, c, prompt+" "+command)
		if !strings.Contains(got, want) || strings.Contains(got, "exit status") || strings.Contains(got, "Note:") {
			t.Errorf("want %q and no problem, got:\n%s", want, got)
		}
	}
	for command, want := range map[string]string{
		"status":  "kubectl -n networking get pods --selector 'app.kubernetes.io/instance=edge'",
		"why web": "Note: Herald is in namespace networking, but --herald-namespace is metallb-system.",
		"doctor":  "Note: Herald is in namespace networking",
	} {
		got := session(t, c, prompt+" "+command+" --herald-namespace metallb-system")
		if !strings.Contains(got, want) || strings.Contains(got, "two installations") {
			t.Errorf("want %q, got:\n%s", want, got)
		}
	}
}

func TestUsersWithFewPermissionsFindHerald(t *testing.T) {
	inTwoNamespaces := func(namespace string) bool { return slices.Contains([]string{"default", "networking"}, namespace) }
	for name, tc := range map[string]struct {
		command string
		mayList func(list client.ObjectList, namespace string) bool
	}{
		"no pods": {"why web", func(list client.ObjectList, _ string) bool {
			_, pods := list.(*corev1.PodList)
			return !pods
		}},
		"two namespaces, and the list of namespaces": {"why web", func(list client.ObjectList, namespace string) bool {
			_, namespaces := list.(*corev1.NamespaceList)
			return namespaces || inTwoNamespaces(namespace)
		}},
		"two namespaces": {"why default/web -n networking", func(_ client.ObjectList, namespace string) bool { return inTwoNamespaces(namespace) }},
	} {
		c := interceptor.NewClient(chartInNetworking(t), interceptor.Funcs{
			List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
				if !tc.mayList(list, new(client.ListOptions).ApplyOptions(options).Namespace) {
					return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role allows it"))
				}
				return c.List(ctx, list, options...)
			},
		})
		if got := session(t, c, prompt+" "+tc.command); !strings.Contains(got, "192.168.10.200 by node2 (layer 2)") {
			t.Errorf("%s: got:\n%s", name, got)
		}
	}
}
