package main

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

func TestAnUnchangedPoolNeedsNoDryRun(t *testing.T) {
	const pool = "apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {name: p}\nspec:\n  addresses:\n  - "
	for addresses, want := range map[string]int{"192.0.2.0/24": 0, "192.0.2.0/25": 1} {
		patches := 0
		api := fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
			Patch: func(context.Context, client.WithWatch, client.Object, client.Patch, ...client.PatchOption) error {
				patches++
				return nil
			},
		}).Build()
		stored, applied := onlyObject(t, pool+"192.0.2.0/24"), onlyObject(t, pool+addresses)
		got, err := newDryRun(api, metav1.Now()).patch(t.Context(), stored, applied)
		if err != nil || got.version == nil || patches != want {
			t.Errorf("%s: %d dry runs, want %d; version %s, error %v", addresses, patches, want, got.version, err)
		}
	}
}
