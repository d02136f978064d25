package main

import (
	"fmt"
	"net/netip"

	"github.com/spf13/cobra"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func whoCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "who [ADDRESS|NODE]",
		Short: "Show which node announces which address",
		Args:  cobra.MaximumNArgs(1), ValidArgsFunction: completeNodes(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			r, err := a.read(cmd.Context())
			if err != nil {
				return err
			}
			if err := r.AddAnnouncements(cmd.Context()); err != nil {
				return err
			}
			if len(args) == 0 {
				return printAnswer(a, r.Cluster.Who(), printAnnouncements, false)
			}
			if addr, err := netip.ParseAddr(args[0]); err == nil {
				answer := r.Cluster.WhoHas(addr.Unmap())
				return printAnswer(a, answer, printAnnouncements, answer.Failed())
			}
			answer, exists := r.Cluster.AnnouncedBy(lb.NodeName(args[0]))
			if !exists {
				return fmt.Errorf("%q is neither a node nor an address", args[0])
			}
			return printAnswer(a, answer, printAnnouncements, false)
		},
	}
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
func unlessZero(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}
