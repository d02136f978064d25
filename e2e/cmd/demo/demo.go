package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

type demo struct {
	*output
	root, labName string

	lab       *lab.Lab
	addresses []netip.Addr // of the Service on the LAN
	owner     lab.Host     // the node that announces these addresses

	frr    *router.FRR
	routed []netip.Addr // of the Service with BGP routes

	overLayer2, overBGP outcome
}

// run runs the demo in a new cluster. It first removes the cluster of an earlier demo.
func (d *demo) run(ctx context.Context) error {
	for _, step := range []func(context.Context) error{
		d.startCluster, d.installHerald, d.configure, d.createService, d.connectFromLAN, d.findOwner, d.testService,
		d.cutOwner, d.startOwner,
		d.startRouter, d.createRoutedService, d.connectThroughRouter, d.cutNextHop,
		d.pullCable,
	} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	if err := d.summarize(); err != nil {
		return err
	}
	d.printHints()
	return nil
}

func (d *demo) startCluster(ctx context.Context) (err error) {
	d.step("A Kubernetes cluster: three nodes with real kubelets, containerd and kube-proxy")
	d.lab, err = lab.Up(ctx, lab.Options{Name: d.labName, BasicPackages: true, Progress: d.output})
	return err
}

func (d *demo) installHerald(ctx context.Context) error {
	d.step("Install Herald")
	d.command("kubectl apply -f config/manifests/herald.yaml")
	start := time.Now()
	if err := herald.Install(ctx, d.lab, d.root); err != nil {
		return err
	}
	d.printf("two controllers and one speaker per node are ready after %.1f s", time.Since(start).Seconds())
	return nil
}

func (d *demo) configure(ctx context.Context) error {
	d.step("A pool of addresses, announced on the LAN")
	d.command("kubectl apply -f e2e/internal/manifests/pool.yaml")
	d.quote(manifests.PoolWithPing)
	return d.lab.Apply(ctx, manifests.PoolWithPing)
}

func (d *demo) createService(ctx context.Context) error {
	d.step("Three pods, and a Service of type LoadBalancer")
	d.command("kubectl apply -f e2e/internal/manifests/web.yaml")
	if err := d.applyWeb(ctx); err != nil {
		return err
	}
	d.command("kubectl apply -f e2e/internal/manifests/service.yaml")
	d.quote(manifests.Service)
	took, addresses, err := d.createServiceAndWait(ctx, manifests.Service)
	if err != nil {
		return err
	}
	d.addresses = addresses
	d.result("%s were assigned within %s", join(d.addresses), milliseconds(took))
	return nil
}

// createServiceAndWait does not use kubectl, because kubectl takes longer to start than Herald
// takes to assign addresses.
func (d *demo) createServiceAndWait(ctx context.Context, manifest string) (time.Duration, []netip.Addr, error) {
	service := new(corev1.Service)
	if err := yaml.UnmarshalStrict([]byte(manifest), service); err != nil {
		return 0, nil, fmt.Errorf("parse the manifest of the Service: %w", err)
	}
	watch, err := herald.WatchAssignments(ctx, d.lab, "default")
	if err != nil {
		return 0, nil, err
	}
	defer watch.Stop()
	if err := watch.Create(ctx, service); err != nil {
		return 0, nil, err
	}
	assignments, err := watch.Await(ctx)
	if err != nil {
		return 0, nil, err
	}
	addresses, err := herald.AwaitAddresses(ctx, d.lab, "default", service.Name, 2)
	return assignments[0].Took(), addresses, err
}

func (d *demo) applyWeb(ctx context.Context) error {
	if err := d.lab.Apply(ctx, manifests.Web); err != nil {
		return err
	}
	return d.lab.AwaitRollout(ctx, "default", "deployment/web")
}

func (d *demo) connectFromLAN(ctx context.Context) error {
	d.step("Connect from a client on the LAN")
	return d.curlUntilTwoNodes(ctx, lab.Client, d.addresses)
}

// curlUntilTwoNodes repeats requests until pods on two nodes have answered, to show the load balancing.
func (d *demo) curlUntilTwoNodes(ctx context.Context, from lab.Host, addresses []netip.Addr) error {
	for _, address := range addresses {
		d.command("lab exec %s curl %s", from, url(address))
		nodes := map[string]bool{}
		if err := herald.Await(ctx, "answers from several nodes at "+url(address), func(ctx context.Context) error {
			return d.curlOnce(ctx, from, url(address), nodes)
		}); err != nil {
			return err
		}
	}
	d.result("pods on several nodes answer, over IPv4 and IPv6")
	return nil
}

// curlOnce sends one request. It prints only the first answer from each node, and returns an error
// until two nodes have answered.
func (d *demo) curlOnce(ctx context.Context, from lab.Host, url string, nodes map[string]bool) error {
	answer, err := d.lab.Exec(ctx, from, "curl", "--silent", "--show-error", "--max-time", "1", url)
	if err != nil {
		return err
	}
	_, node, _ := strings.Cut(strings.TrimSpace(answer), " on ")
	if !nodes[node] {
		d.printf("%s", strings.TrimSpace(answer))
	}
	nodes[node] = true
	if len(nodes) < 2 {
		return fmt.Errorf("only %s answered", node)
	}
	return nil
}

func url(address netip.Addr) string {
	if address.Is4() {
		return fmt.Sprintf("http://%s", address)
	}
	return fmt.Sprintf("http://[%s]", address)
}

func (d *demo) findOwner(ctx context.Context) (err error) {
	d.step("Find the node that announces the addresses")
	for _, address := range d.addresses {
		d.command("lab exec client %s", probeCommand(address))
		d.owner, err = herald.AwaitOwner(ctx, d.lab, address, herald.AnyHost)
		if err != nil {
			return err
		}
		d.printf("%s answers for %s", d.owner, address)
	}
	d.result("%s announces the Service", d.owner)
	return nil
}

func (d *demo) testService(ctx context.Context) error {
	d.step("Test each part between the client and the pods")
	d.command("lab exec client build/bin/kubectl-herald test web")
	return herald.Await(ctx, "the test to pass", func(ctx context.Context) error {
		output, err := d.lab.Exec(ctx, lab.Client, herald.Plugin(d.root), "test", "web")
		if err != nil { // a node may not have its rules yet
			return fmt.Errorf("%w\n%s", err, output)
		}
		d.quote(output)
		return nil
	})
}

func probeCommand(address netip.Addr) string {
	if address.Is4() {
		return fmt.Sprintf("arping -I eth0 %s", address)
	}
	return fmt.Sprintf("ndisc6 %s eth0", address)
}

func (d *demo) cutOwner(ctx context.Context) (err error) {
	d.overLayer2, err = d.cutPower(ctx, d.owner, lab.Client, d.addresses, longestSilence)
	return err
}

// cutPower cuts the power of a node with its pods, and shows the time line.
func (d *demo) cutPower(
	ctx context.Context, node, client lab.Host, addresses []netip.Addr, measure takeoverTime,
) (outcome, error) {
	d.step("Cut the power of %s, with its pod of the Service", node)
	d.printf("to time the takeover, host %s probes each address every 10 ms, and waits 250 ms", client)
	clients, err := herald.StartClients(ctx, d.lab, client, addresses)
	if err != nil {
		return outcome{}, err
	}
	waiting, err := d.startPatientClients(ctx, client, addresses)
	if err != nil {
		return outcome{}, err
	}

	d.command("lab kill %s", node)
	began := time.Now()
	if err := d.lab.Kill(ctx, node); err != nil {
		return outcome{}, err
	}
	dead := time.Now()
	if err := clients.AwaitSteady(ctx, dead); err != nil {
		return outcome{}, err
	}
	clients.Stop()
	if err := awaitNoneHangs(ctx, waiting.open, dead); err != nil {
		return outcome{}, err
	}
	waiting.stop()

	if err := d.showTimeLine(ctx, began); err != nil {
		return outcome{}, err
	}
	seen := d.showPatientClients(waiting, began)
	beforeCut := func(a probe.Attempt) bool { return a.Start.Before(began) }
	for i, address := range addresses {
		took, err := measure(address, slices.DeleteFunc(clients[i].Attempts(), beforeCut))
		if err != nil {
			return outcome{}, err
		}
		d.result("%s: the takeover took %s", address, seconds(took))
		seen.takeover = max(seen.takeover, took)
	}
	return seen, nil
}

// showTimeLine prints Herald's events about a failure. Each has the time since the last answer of
// the node.
func (d *demo) showTimeLine(ctx context.Context, since time.Time) error {
	d.command("kubectl get events")
	events, err := d.lab.Client().CoreV1().Events("default").List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.kind!=Pod"})
	if err != nil {
		return err
	}
	for _, reason := range []string{"tookOver", "podsTakenOut", "deadPodsFiltered"} {
		for _, e := range events.Items {
			if e.Reason == reason && !e.LastTimestamp.Time.Before(since.Truncate(time.Second)) {
				d.printf("%s %s: %s", e.InvolvedObject.Kind, e.InvolvedObject.Name, e.Message)
			}
		}
	}
	return nil
}

func (d *demo) startOwner(ctx context.Context) error {
	d.step("Start %s again", d.owner)
	clients, err := herald.StartClients(ctx, d.lab, lab.Client, d.addresses)
	if err != nil {
		return err
	}
	if err := d.powerOn(ctx, d.owner); err != nil {
		return err
	}
	if _, err := herald.AwaitOwner(ctx, d.lab, d.addresses[0], herald.Only(d.owner)); err != nil {
		return err
	}
	d.result("%s announces again", d.owner)
	if err := clients.AwaitSteady(ctx, time.Now()); err != nil {
		return err
	}
	for i, r := range clients.Stop() {
		d.result("%s: %s", d.addresses[i], r)
	}
	return nil
}

func (d *demo) powerOn(ctx context.Context, node lab.Host) error {
	d.command("lab poweron %s", node)
	if err := d.lab.PowerOn(ctx, node); err != nil {
		return err
	}
	return errors.Join(d.lab.AwaitRollout(ctx, "default", "deployment/web"), herald.AwaitReady(ctx, d.lab))
}

func (d *demo) printHints() {
	command, down := "build/bin/lab", "make demo-down"
	if d.labName != lab.DefaultName {
		command += " --name " + d.labName
		down = command + " down"
	}
	d.step("The cluster keeps running; try")
	d.command("%s kubectl describe service web", command)
	d.command("%s exec client curl %s", command, url(d.addresses[0]))
	d.command("%s exec router vtysh -c 'show bgp summary'", command)
	d.command("%s kubectl get --namespace metallb-system bgpsessionstates.metallb.io", command)
	d.command("%s kill %s", command, d.owner)
	d.command("%s poweron %s", command, d.owner)
	d.command("%s kubectl logs --namespace metallb-system daemonset/speaker", command)
	d.command("%s", down)
}

func join(addresses []netip.Addr) string {
	var words []string
	for _, a := range addresses {
		words = append(words, a.String())
	}
	return strings.Join(words, " and ")
}

func milliseconds(d time.Duration) string {
	ms := float64(d) / float64(time.Millisecond)
	if ms < 10 {
		return fmt.Sprintf("%.1f ms", ms)
	}
	return fmt.Sprintf("%.0f ms", ms)
}
