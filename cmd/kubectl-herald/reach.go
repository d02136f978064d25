package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/diagnosis/connect"
	"github.com/herald-lb/herald/internal/diagnosis/reach"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	parallelTests = 8
	minInterval   = 10 * time.Millisecond
)

var errNoVerdict = errors.New("the test has no verdict")

// testOptions holds the flags of "test".
type testOptions struct {
	all, watch bool
	interval   time.Duration
}

func testCommand(a *app) *cobra.Command {
	var o testOptions
	command := &cobra.Command{
		Use:   "test SERVICE...",
		Short: "Connect to a Service from this machine, and name the part that fails",
		Long: "Connect to a Service from this machine, and name the part that fails.\n\n" +
			"The command tries the Service's addresses, its port on each node, and each pod through a\n" +
			"port-forward. It opens few connections, and sends no data except queries to UDP port 53.\n" +
			"The exit status is 1 if this machine cannot give a verdict.",
		Example: "  kubectl herald test web\n" +
			"  kubectl herald test --all -n shop\n" +
			"  kubectl herald test web --watch",
		ValidArgsFunction: completeServices(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("interval") && !o.watch {
				return errors.New("--interval: it needs --watch")
			}
			return testServices(cmd.Context(), a, o, serviceArguments(args))
		},
	}
	flags := command.Flags()
	flags.BoolVar(&o.all, "all", false, "test all Services of Herald; -n limits them to one namespace")
	flags.BoolVarP(&o.watch, "watch", "w", false,
		"go on connecting, and print each outage; slowly, if the server expects a login")
	flags.DurationVar(&o.interval, "interval", 100*time.Millisecond, "time between the connections of --watch")
	return command
}

// serviceArguments also accepts the kind as the first word, as in "kubectl get svc web db".
func serviceArguments(args []string) (out []argument) {
	if len(args) > 1 && slices.Contains(serviceKind, strings.ToLower(args[0])) {
		args = args[1:]
	}
	for _, arg := range args {
		out = append(out, argument(arg))
	}
	return out
}

func testServices(ctx context.Context, a *app, o testOptions, args []argument) error {
	switch {
	case o.all == (len(args) > 0):
		return errors.New("either name the Services to test, or pass --all")
	case o.watch && len(args) != 1:
		return errors.New("--watch: name exactly one Service")
	case o.interval < minInterval:
		return fmt.Errorf("--interval: %s is less than %s", o.interval, minInterval)
	}
	inputs, err := a.testInputs(ctx, args)
	if err != nil {
		return err
	}
	results := make([]reach.Result, len(inputs))
	var tests errgroup.Group
	tests.SetLimit(parallelTests)
	for i, in := range inputs {
		pods := podReader{a.flags}.forwardsIn(in.Service.Namespace)
		tests.Go(func() error {
			results[i] = reach.Test(in, func(targets []*reach.Target) { connect.All(ctx, targets, pods) })
			return ctx.Err()
		})
	}
	if err := tests.Wait(); err != nil {
		return err
	}
	err = printResults(a, results)
	if o.watch && len(results[0].Watchable()) > 0 {
		return errors.Join(err, watchOutages(ctx, a, inputs[0], results[0].Watchable(), o.interval))
	}
	return err
}

// testInputs reads the named Services, or all if there is no name.
func (a *app) testInputs(ctx context.Context, args []argument) (out []reach.Input, err error) {
	r, err := a.read(ctx)
	if err != nil {
		return nil, err
	}
	if len(args) == 0 {
		return a.allTestInputs(ctx, r)
	}
	for _, arg := range args {
		handler, svc, err := a.readService(ctx, r, arg)
		if err != nil {
			return nil, err
		}
		class, known := handler.Cluster.LoadBalancerClass()
		if why := clusterreader.WhyIgnored(svc, class, known); why != "" {
			out = append(out, reach.Input{Service: &corev1.Service{}, Why: diagnosis.Ignored(kube.Key(svc), why)})
			continue
		}
		d, err := diagnoseWith(ctx, handler, withDetailsOf(kube.Key(svc)))
		if err != nil {
			return nil, err
		}
		in, err := a.testInput(ctx, handler, d, svc)
		if err != nil {
			return nil, err
		}
		out = append(out, in)
	}
	return out, nil
}

func (a *app) allTestInputs(ctx context.Context, r *clusterreader.Reader) (out []reach.Input, err error) {
	d, err := diagnoseWith(ctx, r, withDetails)
	if err != nil {
		return nil, err
	}
	namespace := a.onlyNamespace()
	for i := range r.LoadBalancers {
		svc := &r.LoadBalancers[i]
		isSelected := namespace == "" || namespace == svc.Namespace
		if !isSelected || !hasService(r.Cluster, kube.Key(svc)) {
			continue
		}
		in, err := a.testInput(ctx, r, d, svc)
		if err != nil {
			return nil, err
		}
		out = append(out, in)
	}
	if len(out) == 0 {
		return nil, errors.New("found no Service of Herald to test")
	}
	return out, nil
}

func (a *app) testInput(
	ctx context.Context, r *clusterreader.Reader, d *diagnosis.Diagnosis, svc *corev1.Service,
) (reach.Input, error) {
	var list discoveryv1.EndpointSliceList
	ofService := client.MatchingLabels{discoveryv1.LabelServiceName: svc.Name}
	err := r.List(ctx, &list, client.InNamespace(svc.Namespace), ofService)
	return reach.Input{
		Cluster: r.Cluster, Service: svc, Slices: list.Items, Why: d.Why(clusterreader.Service(svc)),
		Dead: d.Survey.Dead, Losses: d.PacketLosses(), Own: a.addresses(), Source: connect.Source,
	}, err
}

// testAnswer has the same form for one Service and for several.
type testAnswer struct {
	Services []reach.Result `json:"services"`
}

func printResults(a *app, results []reach.Result) error {
	has := func(o reach.Outcome) bool {
		return slices.ContainsFunc(results, func(r reach.Result) bool { return r.Outcome == o })
	}
	err := printAnswer(a, testAnswer{results}, printTests, has(reach.Failed))
	if err == nil && has(reach.NoVerdict) {
		return errNoVerdict
	}
	return err
}

func printTests(p printer, answer testAnswer) {
	for i, r := range answer.Services {
		if i > 0 {
			fmt.Fprintln(p.out)
		}
		p.problem = r.Outcome != reach.Passed
		p.verdict(r.Verdict)
		p.advice(diagnosis.Problem{Remedy: r.Remedy}, "")
		p.table([]string{"PART", "NAME", "PORT", "EACH ANSWERED"}, targetRows(r.Targets))
		p.notes(r.Notes)
		p.unreadable(r.Unreadable)
	}
}

// targetRows gives targets with the same result one row.
func targetRows(targets []*reach.Target) (rows [][]string) {
	type cells struct{ kind, port, result string }
	var order []cells
	names := map[cells][]string{}
	for _, t := range targets {
		c := cells{kind: string(t.Kind), result: describeReplies(t)}
		if t.Kind == reach.Node && t.Address.Is6() {
			c.kind += " (IPv6)"
		}
		if t.Port != 0 {
			c.port = fmt.Sprintf("%d/%s", t.Port, t.Protocol)
		}
		if names[c] == nil {
			order = append(order, c)
		}
		names[c] = append(names[c], t.Name)
	}
	for _, c := range order {
		rows = append(rows, []string{c.kind, lb.JoinNames(lb.SortedSet(names[c])), c.port, c.result})
	}
	return rows
}

func describeReplies(t *reach.Target) string {
	if t.NotTried != "" {
		return "not tried: " + t.NotTried
	}
	text := fmt.Sprintf("%d of %d", t.Answered, t.Tried)
	if t.Refused > 0 {
		text += fmt.Sprintf(", %d refused", t.Refused)
	}
	if t.Stalled > 0 {
		text += fmt.Sprintf(", %d stalled", t.Stalled)
	}
	if t.Late > 0 {
		text += fmt.Sprintf(", %d late", t.Late)
	}
	return text
}
