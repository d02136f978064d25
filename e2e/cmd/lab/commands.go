package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/binaries"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// command is a subcommand of lab.
type command struct {
	name, args, help string
	run              func(context.Context, invocation) error
}

type invocation struct {
	command
	lab  string
	args []string
	out  io.Writer
}

// commands lists the subcommands of lab.
var commands []command

func init() {
	commands = []command{
		{
			"up", "[--nodes N] [--far-nodes N] [--networks 2] [--fabric uplink|loopback] [--families IPv6] [--proxy-mode " +
				"nftables|iptables|ipvs] [--kubernetes VERSION] [--light] [--routed-pods] [--network-only]",
			"start the lab; removes an earlier lab with the same name", up,
		},
		{"down", "", "stop the lab and remove everything that it created", down},
		{"purge", "", "stop all labs, and remove their files and the cache of programs", purge},
		{"status", "", "list the hosts and their state", status},
		{"kill", "NODE|LEAF|RACK", "simulate a power cut: disconnect the cables and kill all processes", kill},
		{"poweroff", "NODE", "shut a node down", onNode((*lab.Lab).PowerOff)},
		{"poweron", "NODE|LEAF|RACK", "connect the cables, start it, and wait until it is ready", powerOn},
		{"cable", "HOST in|out|isolated [eth1]", "connect or disconnect the network cable of a host, or let the switch drop its packets", cable},
		{"busy", "NODE [--mbit N] [--queue DURATION] [--bursts]", "fill a queue on the switch port of a node with TCP until Ctrl-C, then print the delay", busy},
		{
			"pod-network", "NODE start|stop|fail|late DURATION",
			"control the agent of the pod network; with stop and late, the node misses it after the next boot", podNetwork,
		},
		{"proxy", "NODE start|stop", "start kube-proxy, or keep it stopped", proxy},
		{"calico", "NODE start|stop", "with up --like-calico routed|vxlan: imitate the start or the end of calico-node", calico},
		{"vpn", "NODE start|stop", "with up --vpn: start or kill the daemon of the VPN", vpn},
		{"kubectl", "ARGUMENT...", "run kubectl as administrator of the cluster", kubectl},
		{"exec", "HOST COMMAND...", "run a command on a host, for example: lab exec client curl 192.168.10.200", execute},
		{"probe", "HOST ADDRESS:PORT", "open a connection every 10 ms until Ctrl-C, then print the outage", probeFrom},
		{"routers", "[--asn N] [--nodes-asn N]", "start FRR on router and BIRD on router2, with BGP and BFD for each node", routers},
		{"load", "IMAGE.tar...", "load image archives on all nodes", load},
	}
}

func usage(out io.Writer) {
	fmt.Fprint(out, "lab runs a real Kubernetes cluster in network namespaces of this machine.\n\n"+
		"usage: lab [--name NAME] COMMAND\n\n")
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, c := range commands {
		fmt.Fprintf(w, "  %s %s\t%s\n", c.name, c.args, c.help)
	}
	w.Flush()
	fmt.Fprintf(out, "\nHosts: control, client, router, far (behind router), router2, far2 (behind router2), node1, node2, ..., node101, ... (behind router)\n"+
		"With --fabric: router is the spine; rack1 has leaf1a, leaf1b, node211 and node212; rack2 and rack3 are alike\n"+
		"Free addresses for pools: %s, %s\n"+
		"Labs with different names can run side by side. The default name is $HERALD_LAB or %s.\n", lab.PoolV4, lab.PoolV6, lab.DefaultName)
}

func defaultName() string { return cmp.Or(os.Getenv("HERALD_LAB"), lab.DefaultName) }

// requireArgs checks the number of arguments.
func (i invocation) requireArgs(count int) error {
	if len(i.args) != count {
		return i.usageError()
	}
	return nil
}

func (i invocation) requireMinArgs(count int) error {
	if len(i.args) < count {
		return i.usageError()
	}
	return nil
}

func (i invocation) usageError() error { return fmt.Errorf("usage: lab %s %s", i.name, i.command.args) }

func (i invocation) open(ctx context.Context) (*lab.Lab, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New("using a lab requires root, because its hosts are network namespaces")
	}
	l, err := lab.Open(ctx, i.lab)
	if errors.Is(err, lab.ErrDown) {
		err = fmt.Errorf("%w; start it with: lab --name %s up", err, i.lab)
	}
	return l, err
}

func up(ctx context.Context, i invocation) error {
	flags := flag.NewFlagSet("up", flag.ContinueOnError)
	options := lab.Options{Name: i.lab, Progress: i.out}
	flags.IntVar(&options.Nodes, "nodes", 0, "number of nodes (default 3, or 2 with ipvs)")
	flags.IntVar(&options.FarNodes, "far-nodes", 0, "number of nodes behind router")
	flags.IntVar(&options.Networks, "networks", 1, "number of LANs: with 2, the nodes and client have a second link")
	flags.StringVar((*string)(&options.Fabric), "fabric", "",
		"three racks with two light nodes and two routers each; the InternalIPs are on: uplink or loopback")
	flags.StringVar(&options.ProxyMode, "proxy-mode", "nftables", "mode of kube-proxy: nftables, iptables, or ipvs with --light")
	flags.StringVar(&options.Kubernetes, "kubernetes", "", "version of Kubernetes: 1.31, 1.34 or 1.37 (default: the one that is quickest to get)")
	flags.BoolVar(&options.NetworkOnly, "network-only", false, "create the network and its hosts, but no cluster")
	flags.BoolVar(&options.Light, "light", false, "use light nodes (no kubelet, no containers) to run many nodes")
	flags.BoolVar(&options.RoutedPods, "routed-pods", false, "route the traffic of pods over the LAN, without a bridge and without VXLAN")
	flags.StringVar((*string)(&options.LikeCalico), "like-calico", "", "imitate Calico: routed or vxlan")
	flags.BoolVar(&options.VPN, "vpn", false, "put the InternalIPs on a WireGuard mesh")
	flags.BoolVar(&options.WithoutRBAC, "without-rbac", false, "let the API server permit every request, as in MicroK8s")
	flags.BoolVar(&options.OwnerPermissions, "owner-permissions", false, "enforce permissions for owner references, as in OpenShift")
	flags.BoolVar(&options.Stacked, "stacked", false, "run etcd and the control plane on each node")
	flags.StringVar((*string)(&options.Families), "families", string(lab.IPv4First),
		"IP families of the cluster, the primary one first: IPv4,IPv6 or IPv6,IPv4 or IPv4 or IPv6")
	if err := flags.Parse(i.args); err != nil {
		return err
	}
	i.args = flags.Args()
	if err := i.requireArgs(0); err != nil {
		return err
	}
	if options.Light || options.Fabric != "" {
		options.Programs = heraldPrograms()
	}
	if _, err := lab.Up(ctx, options); err != nil {
		return err
	}
	fmt.Fprintf(i.out, "try: %[1]s kubectl get nodes   %[1]s exec client ip address   %[1]s down\n", filepath.Base(os.Args[0]))
	return nil
}

// heraldPrograms returns Herald's programs for light nodes. "make build" writes them to build/bin,
// next to this program.
func heraldPrograms() map[string]string {
	self, err := os.Executable()
	if err != nil {
		return nil
	}
	return herald.Programs(filepath.Join(filepath.Dir(self), "..", ".."))
}

func down(ctx context.Context, i invocation) error {
	if err := i.requireArgs(0); err != nil {
		return err
	}
	return lab.Down(ctx, i.lab)
}

func purge(ctx context.Context, i invocation) error {
	if err := i.requireArgs(0); err != nil {
		return err
	}
	return lab.Purge(ctx)
}

func status(ctx context.Context, i invocation) error {
	if err := i.requireArgs(0); err != nil {
		return err
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	hosts, err := l.Status(ctx)
	if err != nil {
		return err
	}
	w := tabwriter.NewWriter(i.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "HOST\tADDRESSES\tPOWER\tCABLE\tREADY")
	for _, h := range hosts {
		ready := "-"
		if h.Host.IsNode() {
			ready = word(h.Ready, "yes", "no")
		}
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", h.Host, strings.Join(h.Addresses, " "), word(h.On, "on", "off"), cables(h), ready)
	}
	return w.Flush()
}

// cables returns the states of a host's cables, starting with eth0.
func cables(h lab.HostStatus) string {
	var states []string
	for _, in := range h.Cables {
		states = append(states, word(in, "in", "out"))
	}
	return strings.Join(states, ",")
}

func word(yes bool, ifYes, ifNo string) string {
	if yes {
		return ifYes
	}
	return ifNo
}

type nodeAction func(*lab.Lab, context.Context, lab.Host) error

func onNode(do nodeAction) func(context.Context, invocation) error {
	return func(ctx context.Context, i invocation) error {
		if err := i.requireArgs(1); err != nil {
			return err
		}
		l, err := i.open(ctx)
		if err != nil {
			return err
		}
		return do(l, ctx, lab.Host(i.args[0]))
	}
}

var (
	kill    = onPowered((*lab.Lab).Kill, (*lab.Lab).KillLeaf, (*lab.Lab).KillRack)
	powerOn = onPowered((*lab.Lab).PowerOn, (*lab.Lab).PowerOnLeaf, (*lab.Lab).PowerOnRack)
)

type rackAction func(*lab.Lab, context.Context, lab.Rack) error

// onPowered returns a command whose argument is a node, a leaf or a rack.
func onPowered(node, leaf nodeAction, rack rackAction) func(context.Context, invocation) error {
	return onNode(func(l *lab.Lab, ctx context.Context, target lab.Host) error {
		if number, isRack := parseRack(target); isRack {
			return rack(l, ctx, number)
		}
		if target.IsLeaf() {
			return leaf(l, ctx, target)
		}
		return node(l, ctx, target)
	})
}

// parseRack reads a name like rack1.
func parseRack(name lab.Host) (lab.Rack, bool) {
	digits, isRack := strings.CutPrefix(string(name), "rack")
	number, err := strconv.Atoi(digits)
	return lab.Rack(number), isRack && err == nil
}

func cable(ctx context.Context, i invocation) error {
	eth1 := len(i.args) == 3 && i.args[2] == lab.LAN2.Link()
	if eth1 {
		i.args = i.args[:2]
	}
	if err := i.requireArgs(2); err != nil {
		return err
	}
	if !slices.Contains([]string{"in", "out", "isolated"}, i.args[1]) {
		return fmt.Errorf("invalid argument %q: want in, out or isolated", i.args[1])
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	host := lab.Host(i.args[0])
	network := lab.Home(host)
	if eth1 {
		network = lab.LAN2
	}
	if eth1 && lab.UplinkB.Has(host) {
		network = lab.UplinkB
	}
	switch i.args[1] {
	case "out":
		return l.Unplug(ctx, network, host)
	case "isolated":
		return l.Isolate(ctx, network, host)
	default:
		return errors.Join(l.Unisolate(ctx, network, host), l.PlugIn(ctx, network, host))
	}
}

func busy(ctx context.Context, i invocation) error {
	if len(i.args) == 0 || strings.HasPrefix(i.args[0], "-") {
		return i.usageError()
	}
	node := lab.Host(i.args[0])
	var traffic lab.Load
	flags := flag.NewFlagSet("busy", flag.ContinueOnError)
	flags.IntVar(&traffic.Megabits, "mbit", lab.DefaultMegabits, "rate of the port in Mbit/s")
	flags.DurationVar(&traffic.Queue, "queue", lab.DefaultQueue, "delay of the full queue")
	flags.BoolVar(&traffic.Bursts, "bursts", false, "send a burst about once a second")
	if err := flags.Parse(i.args[1:]); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return i.usageError()
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	link, err := l.LoadLink(ctx, node, traffic)
	if err != nil {
		return err
	}
	fmt.Fprintf(i.out, "the queue of %s is filled; Ctrl-C removes it\n", node)
	<-ctx.Done()
	delays, err := link.Stop()
	fmt.Fprintln(i.out, delays)
	return err
}

func podNetwork(ctx context.Context, i invocation) error {
	if len(i.args) == 3 && i.args[1] == "late" {
		delay, err := time.ParseDuration(i.args[2])
		if err != nil || delay < 0 {
			return fmt.Errorf("invalid delay %q: want a duration like 25s", i.args[2])
		}
		i.args = i.args[:1]
		return onNode(func(l *lab.Lab, _ context.Context, node lab.Host) error { return l.DelayPodNetwork(node, delay) })(ctx, i)
	}
	return i.chooseAction(ctx, map[string]nodeAction{
		"start": (*lab.Lab).StartPodNetwork,
		"stop":  func(l *lab.Lab, _ context.Context, node lab.Host) error { return l.StopPodNetwork(node) },
		"fail":  (*lab.Lab).FailPodNetwork,
	})
}

func proxy(ctx context.Context, i invocation) error {
	return i.chooseAction(ctx, map[string]nodeAction{
		"start": func(l *lab.Lab, _ context.Context, node lab.Host) error { return l.StartProxy(node) },
		"stop":  (*lab.Lab).StopProxy,
	})
}

func calico(ctx context.Context, i invocation) error {
	return i.chooseAction(ctx, map[string]nodeAction{
		"start": (*lab.Lab).StartCalico,
		"stop":  (*lab.Lab).StopCalico,
	})
}

func vpn(ctx context.Context, i invocation) error {
	return i.chooseAction(ctx, map[string]nodeAction{
		"start": (*lab.Lab).StartVPN,
		"stop":  func(l *lab.Lab, _ context.Context, node lab.Host) error { return l.StopVPN(node) },
	})
}

// chooseAction runs a command with the arguments NODE ACTION.
func (i invocation) chooseAction(ctx context.Context, actions map[string]nodeAction) error {
	if len(i.args) != 2 || actions[i.args[1]] == nil {
		return i.usageError()
	}
	action := actions[i.args[1]]
	i.args = i.args[:1]
	return onNode(action)(ctx, i)
}

func kubectl(ctx context.Context, i invocation) error {
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	return attach(l.Kubectl(ctx, i.args...))
}

func execute(ctx context.Context, i invocation) error {
	if err := i.requireMinArgs(2); err != nil {
		return err
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	command, err := l.Command(ctx, lab.Host(i.args[0]), i.args[1:]...)
	if err != nil {
		return err
	}
	return attach(command)
}

// attach runs a command with the stdin, stdout and stderr of this program. On Ctrl-C the terminal
// signals the command directly. This program must not kill the command on Ctrl-C, because the
// command may be a shell, which ignores the signal.
func attach(command *exec.Cmd) error {
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	command.Stdin = os.Stdin
	command.Stdout = os.Stdout
	command.Stderr = os.Stderr
	err := command.Run()
	if ended := new(exec.ExitError); errors.As(err, &ended) && ended.ExitCode() > 0 {
		return &commandFailed{ended.ExitCode()}
	}
	return err
}

// commandFailed is the exit status of a command on a host. The command has already printed its error.
type commandFailed struct{ code int }

func (c *commandFailed) Error() string { return fmt.Sprintf("exit status %d", c.code) }

func probeFrom(ctx context.Context, i invocation) error {
	if err := i.requireArgs(2); err != nil {
		return err
	}
	address, err := netip.ParseAddrPort(i.args[1])
	if err != nil {
		return fmt.Errorf("probe %s: %w", i.args[1], err)
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	if _, err := l.Command(ctx, lab.Host(i.args[0]), "true"); err != nil {
		return err
	}
	p := probe.Start(probe.Options{Dial: l.DialFrom(lab.Host(i.args[0])), Address: address})
	<-ctx.Done()
	fmt.Fprintln(i.out, p.Stop())
	return nil
}

func routers(ctx context.Context, i invocation) error {
	flags := flag.NewFlagSet("routers", flag.ContinueOnError)
	asn := flags.Uint("asn", 64513, "AS number of the routers")
	nodes := flags.Uint("nodes-asn", 64512, "AS number of the nodes")
	if err := flags.Parse(i.args); err != nil {
		return err
	}
	i.args = flags.Args()
	if err := i.requireArgs(0); err != nil {
		return err
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(l.Hosts(), lab.Host.IsLeaf) {
		return errors.New("the routers of the fabric run already")
	}
	if err := binaries.EnsurePackages(ctx, "bird:bird2"); err != nil { // the demo runs without it
		return err
	}
	// Passive BFD stays silent towards a node whose BGPPeer has no profile.
	bfd := &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 5, Passive: true}
	node := router.Neighbour{ASN: uint32(*nodes), DualStack: true, BFD: bfd}
	config := router.Config{ASN: uint32(*asn), Neighbours: router.NodeNeighbours(l, node)}
	frr, bird := router.NewFRR(l, lab.Router), router.NewBIRD(l, lab.Router2)
	if err := errors.Join(frr.Kill(), bird.Kill()); err != nil {
		return err
	}
	if err := errors.Join(frr.Start(ctx, config), bird.Start(ctx, config)); err != nil {
		return err
	}
	own, other := lab.AddressesOf(lab.Router), lab.AddressesOf(lab.Router2)
	fmt.Fprintf(i.out, "FRR at %s and BIRD at %s (AS %d) accept BGP and BFD sessions from the nodes (AS %d)\n", own.V4, other.V4, *asn, *nodes)
	fmt.Fprintf(i.out, "try: %[1]s exec router vtysh -c 'show bgp summary'   %[1]s exec router2 birdc show protocols\n", filepath.Base(os.Args[0]))
	return nil
}

func load(ctx context.Context, i invocation) error {
	if err := i.requireMinArgs(1); err != nil {
		return err
	}
	l, err := i.open(ctx)
	if err != nil {
		return err
	}
	for _, archive := range i.args {
		if err := l.LoadImage(ctx, archive); err != nil {
			return err
		}
	}
	return nil
}
