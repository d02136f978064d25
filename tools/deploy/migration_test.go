package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

func TestAMigrationNeedsMetalLB(t *testing.T) {
	for name, test := range map[string]struct {
		found []installation
		want  bool
	}{
		"an empty cluster": {nil, false},
		"Herald":           {[]installation{{herald: true}}, false},
		"MetalLB":          {[]installation{{}}, true},
	} {
		if got := hasMetalLB(test.found); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestCtrlCRemovesOnlyANewDaemonSetOfTheMigration(t *testing.T) {
	useMigrationManifest(t)
	leftOver := &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: migrationName}}
	for name, test := range map[string]struct {
		existing    []runtime.Object
		cancels     bool
		wantDeleted bool
	}{
		"the first run":            {cancels: true, wantDeleted: true},
		"after an interrupted run": {existing: []runtime.Object{leftOver}, cancels: true},
		"the user goes on":         {},
	} {
		synctest.Test(t, func(t *testing.T) {
			// A MetalLB without IPAddressPools is the shortest way to the warning.
			objects := dynamicfake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(),
				map[schema.GroupVersionResource]string{pools: "IPAddressPoolList"})
			objects.PrependReactor("list", pools.Resource, func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, apierrors.NewNotFound(pools.GroupResource(), "")
			})
			deleted := false
			objects.PrependReactor("delete", "daemonsets", func(clienttesting.Action) (bool, runtime.Object, error) {
				deleted = true
				return true, nil, nil
			})
			c := &cluster{client: fake.NewClientset(test.existing...), dynamic: objects, timeout: time.Minute}

			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if test.cancels {
				time.AfterFunc(timeToCancel/2, cancel)
			}
			err := c.protectConnections(ctx)
			if errors.Is(err, context.Canceled) != test.cancels || deleted != test.wantDeleted {
				t.Errorf("%s: error %v, the DaemonSet is deleted: %t", name, err, deleted)
			}
		})
	}
}

// useMigrationManifest changes to a directory in which the installer has written that manifest.
func useMigrationManifest(t *testing.T) {
	t.Helper()
	text, err := os.ReadFile("../../" + sourceMigration)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	if err := os.MkdirAll(filepath.Dir(writtenMigration), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(writtenMigration, text, 0o644); err != nil {
		t.Fatal(err)
	}
}
