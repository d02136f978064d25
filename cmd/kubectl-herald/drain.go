package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/diagnosis/prediction"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

func drainCommand(a *app) *cobra.Command {
	var wait, undo, force bool
	var timeout time.Duration
	command := &cobra.Command{
		Use:   "drain NODE",
		Short: "Show where the addresses of a node would move; with --wait, move them",
		Long: "Show where the addresses of a node would move. With --wait, the command moves them: it sets the label " + corev1.LabelNodeExcludeBalancers + ",\n" +
			"waits until the node announces nothing any more, and says when you can power it off.\n" +
			"It also says whether open TCP connections survive the move. They end when you power off the node at which they entered.\n" +
			"The pods of the node stay: to evict them, use kubectl drain afterwards.",
		Example: "  kubectl herald drain node2\n  kubectl herald drain node2 --wait\n  kubectl herald drain node2 --undo",
		Args:    cobra.ExactArgs(1), ValidArgsFunction: completeNodes(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			name, _ := argument(args[0]).nameOf(nodeKind)
			node := lb.NodeName(name)
			if undo {
				return undrain(cmd.Context(), a, node)
			}
			r, err := a.readAll(cmd.Context())
			if err != nil {
				return err
			}
			predicted, err := predictDrain(r.Cluster, node)
			if err != nil {
				return err
			}
			err = printAnswer(a, predicted, printPrediction, predicted.Lost)
			switch harmful := errors.Is(err, errProblem); {
			case harmful && wait && force:
				err = nil
			case harmful && wait:
				fmt.Fprintf(a.ErrOut, "\n%s was not drained, because this would harm Services.\nTo drain it anyway: kubectl herald drain %[1]s --wait --force\n", node)
			}
			if err != nil || !wait {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), timeout)
			defer cancel()
			wayBack, err := exclude(ctx, r.WithWatch, node)
			if err != nil {
				return err
			}
			if err := awaitDrained(ctx, r, node); err != nil {
				return err
			}
			// The node may still serve open connections for addresses that moved away earlier. The
			// events show when the addresses moved.
			d, err := diagnoseWith(ctx, r, withMoveEvents)
			if err != nil {
				return err
			}
			if len(r.Cluster.Listing(node)) > 0 {
				fmt.Fprintf(a.ErrOut, "\nServices no longer list the addresses of %s. Change DNS records and port forwardings that name them.", node)
			}
			fmt.Fprintf(a.ErrOut, "\n%s announces nothing any more. %s\n%s\n",
				node, whenSafe(a.now(), d, node), wayBack)
			return nil
		},
	}
	command.Flags().BoolVar(&wait, "wait", false, "move the addresses, and wait until the node announces nothing")
	command.Flags().BoolVar(&force, "force", false, "with --wait, move the addresses even if no other node can announce some of them")
	command.Flags().BoolVar(&undo, "undo", false, "remove the exclude label if it has the value true, which --wait sets")
	command.Flags().DurationVar(&timeout, "timeout", 2*time.Minute, "how long to wait")
	command.MarkFlagsMutuallyExclusive("wait", "undo")
	return command
}

// whenSafe returns the message that tells the user when it is safe to power off the node.
func whenSafe(now time.Time, d *diagnosis.Diagnosis, node lb.NodeName) string {
	drainTime := d.DrainTime(node, now)
	end := now.Add(drainTime).Format("15:04:05")
	if !d.KeepsConnections(node) {
		if drainTime == 0 {
			return "You can power it off now."
		}
		return "Open connections can stay on the node until " + end + ": power it off after that."
	}
	kept := "\nTCP connections that entered at the node stay while it runs. "
	if d.ResetsSilentClients(node) {
		kept += fmt.Sprintf("They get a reset within %.0f s after it is off.", d.ResetTime().Seconds())
	} else {
		kept += "Once it is off, clients that only receive can wait for ever."
	}
	if drainTime == 0 {
		return "You can power it off now." + kept
	}
	return "Clients can still use the node until " + end + ": power it off after that." + kept
}

// predictDrain returns what happens when a node gets the exclude label.
func predictDrain(c diagnosis.Cluster, node lb.NodeName) (prediction.Prediction, error) {
	if err := prediction.CheckPredictable(c); err != nil {
		return prediction.Prediction{}, err
	}
	i := slices.IndexFunc(c.Objects.Nodes, func(n lb.Node) bool { return n.Name == node })
	if i < 0 {
		return prediction.Prediction{}, fmt.Errorf("node %s does not exist, or you have no permission to read it", node)
	}
	if c.IgnoresExcludeLabel() {
		return prediction.Prediction{}, fmt.Errorf("the speakers run with --ignore-exclude-lb, so the label %s has no effect", corev1.LabelNodeExcludeBalancers)
	}
	after := c
	after.Objects.Nodes = slices.Clone(c.Objects.Nodes)
	after.Objects.Nodes[i].Excluded = true
	predicted := prediction.Predict(c, after)
	predicted.Summarize()
	return predicted, nil
}

// exclude sets the exclude label on a node, unless it has one. It returns how to end the exclusion.
func exclude(ctx context.Context, c client.Client, node lb.NodeName) (wayBack string, err error) {
	foreign, err := hasForeignLabel(ctx, c, node)
	if err != nil {
		return "", err
	}
	if foreign {
		return staysExcluded(node), nil
	}
	wayBack = fmt.Sprintf("To let the node announce again: kubectl herald drain %s --undo", node)
	return wayBack, setExcluded(ctx, c, node, strconv.Quote(drainedValue))
}

// drainedValue is the value that all versions of the plugin give the exclude label. On
// control-plane nodes of kubeadm and Talos, the value is empty.
const drainedValue = "true"

// hasForeignLabel reports whether a node has an exclude label that cannot come from a drain.
func hasForeignLabel(ctx context.Context, c client.Reader, node lb.NodeName) (bool, error) {
	var o corev1.Node
	if err := c.Get(ctx, types.NamespacedName{Name: string(node)}, &o); err != nil {
		return false, fmt.Errorf("read node %s: %w", node, err)
	}
	value, excluded := o.Labels[corev1.LabelNodeExcludeBalancers]
	return excluded && value != drainedValue, nil
}

func staysExcluded(node lb.NodeName) string {
	return fmt.Sprintf("%s keeps its exclude label, which kubectl herald drain has not set.\n"+
		"To remove it anyway: kubectl label node %[1]s %s-", node, corev1.LabelNodeExcludeBalancers)
}

// awaitDrained waits until a node no longer announces any Service.
func awaitDrained(ctx context.Context, r *clusterreader.Reader, node lb.NodeName) error {
	for {
		left, err := countAnnounced(ctx, r.WithWatch, r.Cluster.Namespace, node)
		if err == nil && left == 0 {
			left, err = countListing(ctx, r, node)
		}
		if err != nil || left == 0 {
			return err
		}
		if !wake.Pause(ctx, time.Second) {
			services := diagnosis.Count(left, "Service", "Services")
			return fmt.Errorf("%s still announces %s; the node keeps the exclude label, which --undo removes", node, services)
		}
	}
}

func undrain(ctx context.Context, a *app, node lb.NodeName) error {
	c, err := a.connect()
	if err != nil {
		return err
	}
	foreign, err := hasForeignLabel(ctx, c, node)
	if err != nil {
		return err
	}
	if foreign {
		fmt.Fprintln(a.Out, staysExcluded(node))
		return nil
	}
	if err := setExcluded(ctx, c, node, "null"); err != nil {
		return err
	}
	fmt.Fprintf(a.Out, "%s may announce addresses again.\n", node)
	return nil
}

// setExcluded sets the exclude label of a node to a JSON value; null removes the label.
func setExcluded(ctx context.Context, c client.Client, node lb.NodeName, value string) error {
	o := &corev1.Node{}
	o.Name = string(node)
	patch := fmt.Sprintf(`{"metadata":{"labels":{%q:%s}}}`, corev1.LabelNodeExcludeBalancers, value)
	if err := c.Patch(ctx, o, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		return fmt.Errorf("label node %s: %w", node, err)
	}
	return nil
}

// countListing counts the Services that still list the addresses of a node.
func countListing(ctx context.Context, r *clusterreader.Reader, node lb.NodeName) (int, error) {
	now := r.Cluster
	now.Services = nil
	for _, key := range r.Cluster.Listing(node) {
		var svc corev1.Service
		if err := r.Get(ctx, types.NamespacedName(key), &svc); client.IgnoreNotFound(err) != nil {
			return 0, err
		}
		now.Services = append(now.Services, clusterreader.Service(&svc))
	}
	return len(now.Listing(node)), nil
}

// countAnnounced counts the Services that a node announces.
func countAnnounced(ctx context.Context, c client.Reader, herald string, node lb.NodeName) (int, error) {
	options := []client.ListOption{client.InNamespace(herald), client.MatchingLabels(kube.StatusLabelsOfNode(node))}
	var layer2 v1beta1.ServiceL2StatusList
	if err := c.List(ctx, &layer2, options...); err != nil {
		return 0, err
	}
	var bgp v1beta1.ServiceBGPStatusList
	err := c.List(ctx, &bgp, options...)
	services := map[lb.ServiceKey]bool{}
	for _, s := range layer2.Items {
		services[lb.ServiceKey{Namespace: s.Status.ServiceNamespace, Name: s.Status.ServiceName}] = true
	}
	for _, s := range bgp.Items {
		services[lb.ServiceKey{Namespace: s.Status.ServiceNamespace, Name: s.Status.ServiceName}] = true
	}
	return len(services), err
}
