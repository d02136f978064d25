package main

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func bgpCommand(a *app) *cobra.Command {
	sessions := func(cmd *cobra.Command, _ []string) error {
		d, err := a.diagnose(cmd.Context())
		if err != nil {
			return err
		}
		sessions := d.BGPSessions()
		omits := slices.ContainsFunc(sessions.Sessions, func(s diagnosis.Session) bool { return s.OmittedFamily != "" })
		return printAnswer(a, sessions, printSessions, sessions.Established < sessions.Total || omits)
	}
	command := &cobra.Command{Use: "bgp", Short: "Show the BGP sessions of all nodes, and the routes in them", Args: cobra.NoArgs, RunE: sessions}
	command.AddCommand(
		&cobra.Command{Use: "sessions", Short: "Show the BGP sessions of all nodes, and why some are down", Args: cobra.NoArgs, RunE: sessions},
		&cobra.Command{
			Use: "routes [SERVICE]", Short: "Show the routes that each router gets", Args: cobra.MaximumNArgs(2), ValidArgsFunction: completeServices(a),
			Long: "Show the routes that each router gets. The command also lists the nodes that send no routes because their session with the router is down.",
			RunE: func(cmd *cobra.Command, args []string) error {
				r, selected, err := a.selectServices(cmd.Context(), args)
				if err != nil {
					return err
				}
				d, err := diagnoseWith(cmd.Context(), r, withEndpoints, withOnly(selected))
				if err != nil {
					return err
				}
				return printAnswer(a, d.Routes(), printRoutes, false)
			},
		},
	)
	return command
}

func printSessions(p printer, s diagnosis.Sessions) {
	p.verdict(s.Verdict)
	var rows [][]string
	var problems []diagnosis.Problem
	for _, session := range s.Sessions {
		since := ""
		lastError := session.LastError
		if session.Since != nil {
			since = p.age(session.Since.Time)
		}
		if session.Problem != nil { // the message of the problem already contains the error
			lastError = ""
			session.Problem.Command = ""
			problems = append(problems, *session.Problem)
		}
		rows = append(rows, []string{
			string(session.Peer), string(session.Node), unlessZero(session.NodeASN), session.Router,
			session.Families, session.State, since, session.BFD, fmt.Sprint(session.Routes), lastError,
		})
	}
	p.table([]string{"PEER", "NODE", "NODE AS", "ROUTER", "FAMILIES", "STATE", "SINCE", "BFD", "ROUTES", "LAST ERROR"}, rows)
	p.problems(problems)
	p.unreadable(s.Unreadable)
}

func printRoutes(p printer, all diagnosis.Routes) {
	p.verdict(all.Verdict)
	var rows [][]string
	for _, r := range all.Routes {
		rows = append(rows, []string{string(r.Peer), r.Prefix, cmp.Or(lb.JoinNames(r.Nodes), "none"), lb.JoinNames(r.NotSentBy), r.Attributes})
	}
	p.table([]string{"PEER", "PREFIX", "SENT BY", "NOT SENT BY", "ATTRIBUTES"}, rows)
	p.unreadable(all.Unreadable)
}
