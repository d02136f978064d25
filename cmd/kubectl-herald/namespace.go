package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/lb"
)

// newReader returns a Reader for the installation that the user means. It has read nothing yet.
func (a *app) newReader(ctx context.Context) (*clusterreader.Reader, error) {
	c, err := a.connect()
	if err != nil {
		return nil, err
	}
	user, err := a.userNamespace()
	if err != nil {
		return nil, err
	}
	all, err := clusterreader.FindInstallations(ctx, c, user)
	if err != nil {
		return nil, err
	}
	herald := a.herald
	if herald == "" {
		herald = diagnosis.ChooseNamespace(all, user)
	}
	return readerFor(c, herald, user, all), nil
}

func readerFor(c client.WithWatch, herald, user string, all []diagnosis.Installation) *clusterreader.Reader {
	r := clusterreader.New(c, herald, user)
	r.Cluster.Installations = all
	return r
}

// noteInstallations tells the user if the answer may be about the wrong namespace. It leaves the
// standard output to the answer.
func (a *app) noteInstallations(c diagnosis.Cluster) {
	a.notInstalled = c.NotInstalled()
	var names []string
	for _, i := range c.Installations {
		names = append(names, i.Namespace)
	}
	switch {
	case a.herald == "" && len(names) > 1:
		fmt.Fprintf(a.ErrOut, "Note: there are installations in %s. This is about %s; choose another with --herald-namespace.\n", lb.JoinNames(names), c.Namespace)
	case len(names) > 0 && !slices.Contains(names, c.Namespace) && c.PodOf("speaker") == nil:
		fmt.Fprintf(a.ErrOut, "Note: Herald is in namespace %s, but --herald-namespace is %s.\n", lb.JoinNames(names), c.Namespace)
	}
}

// failWithoutHerald keeps an empty answer from looking like good news.
func (a *app) failWithoutHerald(*cobra.Command, []string) error {
	if a.notInstalled == nil {
		return nil
	}
	fmt.Fprintln(a.ErrOut, "\nHerald is not installed:", a.notInstalled.Message)
	return errProblem
}

// readForClass returns a Reader for the installation that handles a loadBalancerClass. It returns r
// if the user has chosen the installation, or if no other one handles the class.
func (a *app) readForClass(ctx context.Context, r *clusterreader.Reader, class string) (*clusterreader.Reader, error) {
	all := r.Cluster.Installations
	i := slices.IndexFunc(all, func(i diagnosis.Installation) bool { return i.Class == class })
	own, known := r.Cluster.LoadBalancerClass()
	if a.herald != "" || i < 0 || !known || own == class {
		return r, nil
	}
	other := readerFor(r.WithWatch, all[i].Namespace, r.User, all)
	return other, other.Read(ctx)
}

// userNamespace returns the namespace that the user selected with -n or in the kubeconfig.
func (a *app) userNamespace() (string, error) {
	namespace, _, err := a.flags.ToRawKubeConfigLoader().Namespace()
	return namespace, err
}

// onlyNamespace returns the namespace to which -n limits a list, or "". As in kubectl, -A takes
// precedence.
func (a *app) onlyNamespace() string {
	if a.allNamespaces {
		return ""
	}
	return *a.flags.Namespace
}
