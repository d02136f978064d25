package main

import (
	"context"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// completeServices completes the first argument with the LoadBalancer Services in the namespace
// that the user selected.
func completeServices(a *app) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		var names []string
		var services corev1.ServiceList
		namespace, err := a.userNamespace()
		if err == nil && len(args) == 0 && a.list(cmd.Context(), &services, client.InNamespace(namespace)) == nil {
			for i := range services.Items {
				if services.Items[i].Spec.Type == corev1.ServiceTypeLoadBalancer {
					names = append(names, services.Items[i].Name)
				}
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeNodes completes the first argument with the names of the nodes.
func completeNodes(a *app) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
		var names []string
		var nodes corev1.NodeList
		if len(args) == 0 && a.list(cmd.Context(), &nodes) == nil {
			for i := range nodes.Items {
				names = append(names, nodes.Items[i].Name)
			}
		}
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

func (a *app) list(ctx context.Context, into client.ObjectList, options ...client.ListOption) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	return c.List(ctx, into, options...)
}
