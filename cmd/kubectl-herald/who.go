package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/lb"
)

func whoCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "who [ADDRESS|NODE|SERVICE]",
		Short: "Show which node announces which address",
		Example: "  kubectl herald who\n  kubectl herald who -n shop\n  kubectl herald who svc/web\n" +
			"  kubectl herald who node/node1\n  kubectl herald who 192.168.10.200",
		Args: cobra.MaximumNArgs(2), ValidArgsFunction: completeNodes(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			return who(cmd.Context(), a, argumentOf(args))
		},
	}
}

// who takes a name without a kind for a node if there is such a node, and otherwise for a Service.
func who(ctx context.Context, a *app, arg argument) error {
	r, err := a.readSilently(ctx)
	if err != nil {
		return err
	}
	addr, notAnAddress := netip.ParseAddr(string(arg))
	node, isNode := arg.nameOf(nodeKind)
	isService := arg != "" && notAnAddress != nil && !isNode && a.namesService(r, arg)
	selected := diagnosis.Selection{Namespace: a.onlyNamespace()}
	if isService {
		r, selected, err = a.selectService(ctx, r, arg)
		if err != nil {
			return err
		}
	} else {
		a.noteInstallations(r.Cluster)
	}
	if err := r.AddAnnouncements(ctx); err != nil {
		return err
	}
	switch {
	case arg == "":
		return printAnswer(a, diagnosis.New(r.Cluster.Only(selected)).Who(), printAnnouncements, false)
	case isService:
		answer := diagnosis.New(r.Cluster.Only(selected)).Who()
		answer.Nodes = nil
		return printAnswer(a, answer, printAnnouncements, answer.Failed())
	case notAnAddress == nil:
		answer := diagnosis.New(r.Cluster).WhoHas(addr.Unmap())
		return printAnswer(a, answer, printAnnouncements, answer.Failed())
	}
	answer, exists := diagnosis.New(r.Cluster.Only(selected)).AnnouncedBy(lb.NodeName(node))
	if !exists {
		return fmt.Errorf("%q is not a node, an address, or a LoadBalancer Service in namespace %s", arg, r.User)
	}
	return printAnswer(a, answer, printAnnouncements, false)
}

// namesService reports whether an argument that could also name a node means a Service.
func (a *app) namesService(r *clusterreader.Reader, arg argument) bool {
	if _, isNode := r.Cluster.Ready[lb.NodeName(arg)]; isNode {
		return false
	}
	return strings.Contains(string(arg), "/") || slices.ContainsFunc(r.LoadBalancers, func(svc corev1.Service) bool {
		return svc.Name == string(arg) && (a.allNamespaces || svc.Namespace == r.User)
	})
}

func printAnnouncements(p printer, a diagnosis.Announcements) {
	p.verdict(a.Verdict)
	var rows [][]string
	for _, address := range a.Addresses {
		rows = append(rows, []string{address.Address.String(), address.Service, address.Announcers()})
	}
	p.table([]string{"ADDRESS", "SERVICE", "ANNOUNCED BY"}, rows)

	rows = nil
	for _, n := range a.Nodes {
		rows = append(rows, []string{string(n.Node), unlessZero(n.Layer2), unlessZero(n.BGP)})
	}
	p.table([]string{"NODE", "LAYER 2", "BGP"}, rows)
	p.unreadable(a.Unreadable)
}

// unlessZero returns n as text, or "" if n is 0. A table then omits a column that has only zeros.
func unlessZero[N int | uint32](n N) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}
