package clusterreader

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
)

// The limits for the search of a user who may read only single namespaces.
const maxSearchedNamespaces, parallelSearches = 200, 16

// FindInstallations returns the installations that the user can see. If the whole cluster shows
// none, and the user may not list all pods, it looks into the user's namespace, the default
// namespace, and the other namespaces that the user can list.
func FindInstallations(ctx context.Context, c client.Reader, user string) ([]diagnosis.Installation, error) {
	found, sawPods, err := findIn(ctx, c, corev1.NamespaceAll)
	if err != nil || sawPods || len(found) > 0 {
		return found, err
	}
	var all corev1.NamespaceList
	if _, err := tryList(ctx, c, &all, client.Limit(maxSearchedNamespaces)); err != nil {
		return nil, err
	}
	names := []string{user, diagnosis.DefaultNamespace}
	for i := range all.Items {
		names = append(names, all.Items[i].Name)
	}
	names = lb.SortedSet(names)
	results := make([][]diagnosis.Installation, len(names))
	var searches errgroup.Group
	searches.SetLimit(parallelSearches)
	for i, name := range names {
		searches.Go(func() (err error) {
			results[i], _, err = findIn(ctx, c, name)
			return err
		})
	}
	err = searches.Wait()
	return slices.Concat(results...), err
}

// findIn looks for controller pods. If there are none, it goes by the objects that exist only in
// Herald's namespace.
func findIn(ctx context.Context, c client.Reader, namespace string) (found []diagnosis.Installation, sawPods bool, err error) {
	var pods []corev1.Pod
	for _, label := range []string{"component", "app.kubernetes.io/component"} {
		var list corev1.PodList
		sawPods, err = tryList(ctx, c, &list, client.InNamespace(namespace), client.MatchingLabels{label: "controller"})
		if err != nil {
			return nil, false, err
		}
		pods = append(pods, list.Items...)
	}
	found = diagnosis.Installations(pods)
	for _, list := range []client.ObjectList{&v1beta1.ConfigurationStateList{}, &v1beta1.IPAddressPoolList{}} {
		if len(found) > 0 {
			break
		}
		if _, err := tryList(ctx, c, list, client.InNamespace(namespace)); err != nil {
			return nil, false, err
		}
		found, err = installationsWith(list)
		if err != nil {
			return nil, false, err
		}
	}
	return found, sawPods, nil
}

// installationsWith returns an installation for each namespace that has an object of the list.
func installationsWith(list client.ObjectList) (out []diagnosis.Installation, err error) {
	var names []string
	err = meta.EachListItem(list, func(o runtime.Object) error {
		names = append(names, o.(client.Object).GetNamespace())
		return nil
	})
	for _, name := range lb.SortedSet(names) {
		out = append(out, diagnosis.Installation{Namespace: name})
	}
	return out, err
}

// tryList returns false, and no error, if the user may not read the list or its CRD is missing.
func tryList(ctx context.Context, c client.Reader, list client.ObjectList, options ...client.ListOption) (read bool, err error) {
	err = c.List(ctx, list, options...)
	if access.Denied(err) || apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil, err
}
