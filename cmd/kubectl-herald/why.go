package main

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func whyCommand(a *app) *cobra.Command {
	return &cobra.Command{
		Use:   "why SERVICE|ADDRESS",
		Short: "Show why clients can reach a Service, or why they cannot",
		Example: "  kubectl herald why web\n" +
			"  kubectl herald why svc/web -n shop\n" +
			"  kubectl herald why shop/web\n" +
			"  kubectl herald why 192.168.10.200",
		Args: cobra.RangeArgs(1, 2), ValidArgsFunction: completeServices(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			return explain(cmd.Context(), a, argumentOf(args))
		},
	}
}

// explain prints the state of the Service that has the given name or address.
func explain(ctx context.Context, a *app, arg argument) error {
	r, err := a.readSilently(ctx)
	if err != nil {
		return err
	}
	r, svc, err := a.readService(ctx, r, arg)
	if err != nil {
		return err
	}
	a.noteInstallations(r.Cluster)
	key := kube.Key(svc)
	class, known := r.Cluster.LoadBalancerClass()
	if why := clusterreader.WhyIgnored(svc, class, known); why != "" {
		return printAnswer(a, diagnosis.Ignored(key, why), printExplanation, true)
	}
	d, err := diagnoseWith(ctx, r, withDetailsOf(key))
	if err != nil {
		return err
	}
	e := d.Why(clusterreader.Service(svc))
	return printAnswer(a, e, printExplanation, e.Problem != nil)
}

// withDetailsOf reads the announcements, the endpoints and the events of one Service.
func withDetailsOf(key lb.ServiceKey) readStep {
	return func(ctx context.Context, r *clusterreader.Reader) (err error) {
		if err := r.AddDetails(ctx, key); err != nil {
			return err
		}
		r.Cluster.Events, err = r.EventsAbout(ctx, key)
		return err
	}
}

func printExplanation(p printer, e diagnosis.Explanation) {
	p.verdict(e.Verdict)
	if e.Problem != nil {
		p.advice(*e.Problem, "")
	}
	p.notes(e.Notes)
	p.warnings(e.Warnings)
	var rows [][]string
	for _, a := range e.Addresses {
		rows = append(rows, []string{a.Address.String(), string(a.Pool), a.Announcers()})
	}
	p.table([]string{"ADDRESS", "POOL", "ANNOUNCED BY"}, rows)

	rows = nil
	for _, pool := range e.Pools {
		rows = append(rows, []string{string(pool.Pool), cmp.Or(pool.WhyNot, "(this pool can assign an address)")})
	}
	p.table([]string{"POOL", "WHY NOT"}, rows)
	printQuarantine(p, e.Quarantined)

	p.table([]string{"NODE", "LAYER 2", "BGP"}, diagnosis.NodeRows(e.Nodes))
	if e.Endpoints != nil {
		fmt.Fprintf(p.out, "\nEndpoints: %s\n", describeEndpoints(*e.Endpoints))
	}
	if e.Connections != nil {
		p.survival("Open connections", *e.Connections)
	}

	rows = nil
	for _, event := range e.Events {
		rows = append(rows, []string{p.age(event.Time.Time), event.Type, event.Reason, event.Message})
	}
	p.table([]string{"LAST SEEN", "TYPE", "REASON", "MESSAGE"}, rows)
	p.unreadable(e.Unreadable)
}

func describeEndpoints(e diagnosis.Endpoints) string {
	text := fmt.Sprintf("%d ready", e.Ready)
	if len(e.Nodes) > 0 {
		text += ", on " + lb.JoinNames(e.Nodes)
	}
	if e.Terminating > 0 {
		text += fmt.Sprintf("; %d of them terminating", e.Terminating)
	}
	if e.OnlyLocal {
		text += " (externalTrafficPolicy Local: only these nodes can forward traffic)"
	}
	return text
}
