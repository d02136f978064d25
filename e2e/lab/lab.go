// Package lab runs real Kubernetes clusters on one machine, without Docker. Each host is a network
// namespace. Each node also has its own mount, UTS, IPC, PID and cgroup namespaces, in which
// kubelet, containerd and kube-proxy run as on a real machine.
//
//	              client   control (etcd, API server, controller manager, scheduler)
//	                 │        │
//	LAN ────┬────────┼────────┼───────┬────────┬───  192.168.10.0/24, fd00:10::/64
//	        │                         │        │
//	far ─ router                    node1 … nodeN
//	far2 ─ router2
//
// If Options.Networks is 2, the nodes on the LAN and the host "client" also have a link eth1 to a
// second LAN. Options.FarNodes adds nodes behind the host "router", in the network of the host "far".
// Options.Fabric puts all nodes into racks with top-of-rack routers.
//
// Everything that a lab creates on the machine carries the lab's name, so several labs can run side
// by side. The state of a lab is on disk: any program can use a lab and take it down, even if the
// program that created it has crashed.
package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/connrotation"

	"github.com/herald-lb/herald/e2e/lab/binaries"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

// Options configure a lab. The zero value is the default lab.
type Options struct {
	Name      string   // default: herald
	Nodes     int      // default: 3, or 2 with IPVS
	FarNodes  int      // more nodes, behind the host "router": node101 and so on
	Families  Families // default: IPv4First
	ProxyMode string   // of kube-proxy: nftables (default), iptables or [IPVS]

	// NoStrictARP leaves ipvs.strictARP of kube-proxy at its default, which does not suit layer 2.
	NoStrictARP bool

	// Kubernetes is one of binaries.Versions. Default: $HERALD_LAB_KUBERNETES, or else the version
	// that is quickest to get.
	Kubernetes string

	// Light nodes have no kubelet and no containers: package lightkubelet runs images as plain
	// processes. Light nodes allow labs with many nodes.
	Light    bool
	Programs map[string]string // for light nodes: image without tag, or IMAGE/COMMAND → program file

	Networks int // 1 (default), or 2: the nodes on the LAN and the host "client" also have a link to LAN2

	// Fabric replaces the nodes on the LAN with three racks of two light nodes and two routers each.
	Fabric FabricMode

	// RoutedPods gives the pods a network without a bridge and without a tunnel. The default is a
	// network like flannel's.
	RoutedPods bool

	// LikeCalico makes the pod network an imitation of Calico.
	LikeCalico CalicoMode

	// VPN puts the InternalIPs of the nodes on a WireGuard mesh.
	VPN bool

	// WithoutRBAC makes the API server permit every request, as in MicroK8s.
	WithoutRBAC bool

	// OwnerPermissions makes the API server enforce permissions for owner references, as in OpenShift.
	OwnerPermissions bool

	// Stacked runs etcd and the control plane on each node, and not on the host "control".
	Stacked bool

	// APIAddress is an IPv4 address at which kube-proxy reaches the API servers of a stacked
	// control plane, as in a cluster of kubeadm. The caller has to provide that address. Without
	// it, kube-proxy uses the API server of its node.
	APIAddress netip.Addr

	// Kubeadm starts the nodes without a cluster. [Lab.RunKubeadm] then creates one.
	Kubeadm bool

	// ManyServices makes the API server cheaper when there are thousands of Services. Kubernetes
	// 1.34 then emulates 1.33 with the former allocator of cluster IPs: the current one reads all
	// addresses for each new Service. It also uses more memory, and collects garbage less often.
	ManyServices bool

	// Audit names the users whose requests the API server writes into the file AuditLog. It does
	// not work with Stacked.
	Audit []string

	// NetworkOnly creates the network and its hosts, but no cluster.
	NetworkOnly bool

	// BasicPackages installs only the Debian packages of the cluster and of FRR, and not the other
	// routers and tools that the suites use.
	BasicPackages bool

	Progress io.Writer // receives each step and its duration; may be nil
}

// Lab is a running cluster.
type Lab struct {
	Name string

	nodes        []Host
	networks     int
	fabric       FabricMode
	families     Families
	light        bool
	stacked      bool
	routedPods   bool
	surroundings surroundings
	manyServices bool
	guests       bool // see IPVS
	netnsOnly    bool // see NetnsOnly
	binaries     binaries.Set
	kubeadm      binaries.Kubeadm // empty without Options.Kubeadm
	rest         *rest.Config
	client       kubernetes.Interface
	connections  *connrotation.Dialer
}

// ErrDown is returned for a lab that is not running.
var ErrDown = errors.New("the lab is not running")

// Up creates a lab and returns when all its nodes are Ready. It first removes any lab with the same
// name, including the remains of a crashed lab.
func Up(ctx context.Context, o Options) (*Lab, error) {
	if err := o.setDefaults(); err != nil {
		return nil, err
	}
	steps := newSteps(o.Progress)
	set, err := ensurePrograms(ctx, o, steps)
	if err != nil {
		return nil, err
	}
	if err := Down(ctx, o.Name); err != nil {
		return nil, err
	}
	if err := recordName(o.Name); err != nil {
		return nil, err
	}
	steps.done("programs are available")

	l := &Lab{
		Name: o.Name, networks: o.Networks,
		families: o.Families, light: o.Light, stacked: o.Stacked, routedPods: o.RoutedPods, binaries: set,
	}
	l.setNodes(o.Fabric, o.Nodes, o.FarNodes)
	l.surroundings = o.surroundings()
	l.guests = o.ProxyMode == IPVS
	if o.Kubeadm {
		if l.kubeadm, err = l.binaries.EnsureKubeadm(ctx, steps.printf); err != nil {
			return nil, err
		}
	}
	if err := l.start(ctx, o, steps); err != nil {
		return nil, fmt.Errorf("start lab %s: %w (it is kept for inspection; logs are in %s/logs)", o.Name, err, l.dir())
	}
	return l, nil
}

func (l *Lab) setNodes(fabric FabricMode, onLAN, far int) {
	l.fabric = fabric
	l.nodes = nodeNames(onLAN, far)
	if fabric != "" {
		l.nodes = fabricNodes()
	}
}

func ensurePrograms(ctx context.Context, o Options, steps *steps) (binaries.Set, error) {
	var packages []string
	if o.BasicPackages {
		packages = []string{binaries.BasicPackages}
	}
	if err := binaries.EnsurePackages(ctx, packages...); err != nil || o.NetworkOnly {
		return binaries.Set{}, err
	}
	if err := o.surroundings().ensurePackages(ctx); err != nil {
		return binaries.Set{}, err
	}
	set, err := binaries.Ensure(ctx, o.Kubernetes, steps.printf)
	if err == nil && o.Light {
		err = set.EnsureLightKubelet(ctx)
	}
	if err == nil && o.ProxyMode == IPVS {
		err = ensureGuestPackages(ctx)
	}
	return set, err
}

// setDefaults sets defaults and validates the options.
func (o *Options) setDefaults() error {
	if o.Name == "" {
		o.Name = DefaultName
	}
	if err := o.checkFabric(); err != nil {
		return err
	}
	if o.Fabric != "" {
		o.Light = true
	}
	if o.Nodes == 0 && o.ProxyMode == IPVS {
		o.Nodes = 2
	}
	if o.Nodes == 0 {
		o.Nodes = 3
	}
	if o.Networks == 0 {
		o.Networks = 1
	}
	o.ProxyMode = cmp.Or(o.ProxyMode, "nftables")
	o.Kubernetes = cmp.Or(o.Kubernetes, os.Getenv("HERALD_LAB_KUBERNETES"))
	o.Families = cmp.Or(o.Families, IPv4First)
	if err := checkName(o.Name); err != nil {
		return err
	}
	if o.Nodes < 1 || o.Nodes > MaxNodes {
		return fmt.Errorf("%d nodes: want 1 to %d", o.Nodes, MaxNodes)
	}
	if o.FarNodes < 0 || o.FarNodes > MaxFarNodes {
		return fmt.Errorf("%d nodes behind router: want 0 to %d", o.FarNodes, MaxFarNodes)
	}
	if o.Stacked && o.FarNodes > 0 {
		return errors.New("a stacked control plane needs all nodes on the LAN")
	}
	suitsAPIAddress := o.Stacked && o.APIAddress.Is4()
	if o.APIAddress.IsValid() && !suitsAPIAddress {
		return fmt.Errorf("address %s for the API servers: want an IPv4 address, and a stacked control plane", o.APIAddress)
	}
	suitsKubeadm := !o.Light && !o.Stacked && !o.NetworkOnly && o.FarNodes == 0
	if o.Kubeadm && !suitsKubeadm {
		return errors.New("kubeadm needs real kubelets on the LAN, and creates its own control plane")
	}
	if o.Networks < 1 || o.Networks > MaxNetworks {
		return fmt.Errorf("%d networks: want 1 to %d", o.Networks, MaxNetworks)
	}
	if !slices.Contains([]string{"nftables", "iptables", IPVS}, o.ProxyMode) {
		return fmt.Errorf("proxy mode %q: want nftables, iptables or ipvs", o.ProxyMode)
	}
	defaultNetworks := o.Networks == 1 && !o.RoutedPods && o.LikeCalico == "" && !o.VPN
	suitsGuests := o.Light && !o.Stacked && defaultNetworks
	if o.ProxyMode == IPVS && !suitsGuests {
		return errors.New("proxy mode ipvs needs light nodes, and the default networks and control plane")
	}
	if err := o.Families.check(); err != nil {
		return err
	}
	if err := o.checkSurroundings(); err != nil {
		return err
	}
	if os.Geteuid() != 0 {
		return errors.New("creating a lab requires root, because its hosts are network namespaces")
	}
	return nil
}

func (l *Lab) start(ctx context.Context, o Options, steps *steps) error {
	if err := l.saveInitialState(o); err != nil {
		return err
	}
	if err := l.createNetwork(ctx); err != nil {
		return err
	}
	if o.Fabric != "" {
		if err := l.createFabric(ctx); err != nil {
			return err
		}
		steps.done("the routers of the fabric have routes")
	}
	if !o.NetworkOnly {
		if err := l.createPodNetwork(ctx); err != nil {
			return err
		}
	}
	if o.Kubeadm {
		if err := l.startBareNodes(ctx); err != nil {
			return err
		}
	} else if !o.NetworkOnly {
		if err := l.startCluster(ctx, o, steps); err != nil {
			return err
		}
	}
	return l.store().change(func(st *state) { st.Ready = true })
}

func (l *Lab) startCluster(ctx context.Context, o Options, steps *steps) error {
	if err := l.writeCredentials(o.APIAddress); err != nil {
		return err
	}
	l.manyServices = o.ManyServices
	if err := l.writeAuditPolicy(o.Audit); err != nil {
		return err
	}
	if err := l.writePrograms(o.Programs); err != nil {
		return err
	}
	if err := l.connect(); err != nil {
		return err
	}
	if err := l.startDaemons(ctx, Control); err != nil {
		return err
	}
	steps.done("network and credentials are created")

	// Start the nodes first, so that their container runtimes start in parallel with the API server.
	for _, node := range l.NodeNames() {
		if err := l.prepareNode(node); err != nil {
			return fmt.Errorf("prepare %s: %w", node, err)
		}
		if l.isGuest(node) {
			if err := l.prepareGuest(ctx, node, !o.NoStrictARP); err != nil {
				return fmt.Errorf("prepare the guest of %s: %w", node, err)
			}
		}
		if err := l.startNode(ctx, node); err != nil {
			return err
		}
	}
	if err := l.startControlPlane(ctx, l.controlPlaneHosts()...); err != nil {
		return err
	}
	version, err := l.Client().Discovery().ServerVersion()
	if err != nil {
		return err
	}
	steps.done("control plane is ready: Kubernetes " + version.GitVersion)

	for _, node := range l.NodeNames() {
		if err := l.awaitGuest(ctx, node); err != nil {
			return err
		}
		if err := l.createNode(ctx, node); err != nil {
			return err
		}
		if err := l.register(node); err != nil {
			return err
		}
	}
	if err := l.AwaitNodesReady(ctx); err != nil {
		return err
	}
	if o.LikeCalico != "" {
		if err := l.installCalico(ctx); err != nil {
			return err
		}
	}
	steps.done(fmt.Sprintf("%d nodes are Ready", len(l.nodes)))
	return nil
}

// saveInitialState saves the names of everything that the lab is about to create.
func (l *Lab) saveInitialState(o Options) error {
	groups, err := labGroups(l.Name)
	if err != nil {
		return err
	}
	for _, ns := range l.namespaces() {
		if _, err := os.Stat(netnsFile(ns)); err == nil {
			return fmt.Errorf("network namespace %s exists but belongs to no lab: remove it (ip netns delete %s) or choose another lab name", ns, ns)
		}
	}
	return l.store().change(func(st *state) {
		*st = state{
			Name: o.Name, Nodes: o.Nodes, FarNodes: o.FarNodes, Families: o.Families,
			Networks: o.Networks, ProxyMode: o.ProxyMode, Light: o.Light, RoutedPods: o.RoutedPods,
			Stacked: o.Stacked, Kubeadm: o.Kubeadm, Kubernetes: o.Kubernetes,
			NetworkOnly: o.NetworkOnly, Programs: o.Programs, Boot: bootID(),
			Namespaces: l.namespaces(), Cgroups: groups, Processes: map[string]Process{},
			Surroundings: o.surroundings(), Fabric: o.Fabric,
		}
	})
}

// Open returns a running lab by its name.
func Open(ctx context.Context, name string) (*Lab, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	st, err := store{dirOf(name)}.load()
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("lab %s: %w", name, ErrDown)
	}
	if err != nil {
		return nil, err
	}
	if st.Boot != bootID() || !st.Ready {
		return nil, fmt.Errorf("lab %s: %w (its start failed, or the machine was restarted; \"lab down\" removes what is left)", name, ErrDown)
	}
	l := &Lab{
		Name: name, networks: st.Networks,
		families: st.Families, light: st.Light, stacked: st.Stacked, routedPods: st.RoutedPods,
	}
	l.setNodes(st.Fabric, st.Nodes, st.FarNodes)
	l.surroundings = st.Surroundings
	l.guests = st.ProxyMode == IPVS
	if st.NetworkOnly {
		return l, nil
	}
	if l.binaries, err = binaries.Ensure(ctx, st.Kubernetes, func(string, ...any) {}); err != nil {
		return nil, err
	}
	if st.Kubeadm {
		if l.kubeadm, err = l.binaries.EnsureKubeadm(ctx, func(string, ...any) {}); err != nil {
			return nil, err
		}
		if _, err := os.Stat(l.Kubeconfig()); err != nil { // kubeadm has not run yet
			return l, nil
		}
	}
	return l, l.connect()
}

// Down stops a lab and removes everything that it created. It succeeds if there is no such lab.
func Down(ctx context.Context, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	s := store{dirOf(name)}
	st, err := s.load()
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if st.Boot == bootID() {
		if err := st.cleanUp(ctx); err != nil {
			return fmt.Errorf("take lab %s down: %w", name, err)
		}
	}
	return errors.Join(os.RemoveAll(s.dir), os.Remove(s.dir+".lock"))
}

// cleanUp kills all processes and removes namespaces and control groups.
func (st state) cleanUp(ctx context.Context) error {
	if err := st.killAll(); err != nil {
		return err
	}
	for _, ns := range st.Namespaces {
		if _, err := os.Stat(netnsFile(ns)); err != nil {
			continue
		}
		if err := ip(ctx, "", []string{"netns delete " + ns}); err != nil {
			return err
		}
	}
	for _, group := range st.Cgroups {
		if err := removeGroup(group); err != nil {
			return err
		}
	}
	return nil
}

// killAll kills the recorded processes and everything else in the lab's namespaces and control
// groups, such as a shell that a user has opened, or a process that a crashed program had not
// recorded yet.
func (st state) killAll() error {
	var victims []Process
	for _, p := range st.Processes {
		victims = append(victims, p)
	}
	for _, ns := range st.Namespaces {
		found, err := members(netnsFile(ns))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		victims = append(victims, found...)
	}
	for _, group := range st.Cgroups {
		victims = append(victims, groupMembers(group)...)
	}
	for _, p := range victims {
		if err := p.Signal(syscall.SIGKILL); err != nil {
			return err
		}
	}
	for _, p := range victims {
		if err := p.wait(); err != nil {
			return err
		}
	}
	return nil
}

func dirOf(name string) string { return filepath.Join(stateRoot, name) }

func (l *Lab) dir() string  { return dirOf(l.Name) }
func (l *Lab) store() store { return store{l.dir()} }

// NodeNames lists the nodes, node1 first.
func (l *Lab) NodeNames() []Host { return slices.Clone(l.nodes) }

// Hosts lists all hosts.
func (l *Lab) Hosts() []Host { return hosts(l.nodes) }

func (l *Lab) saveProcess(name string, p Process) error {
	return l.store().change(func(st *state) { st.Processes[name] = p })
}

// NetnsOnly returns a copy of the Lab. With this copy, commands on a node enter only the node's
// network namespace. They see the file system and the processes of this machine, and run outside
// the PID namespace of the node.
func (l *Lab) NetnsOnly() *Lab {
	other := *l
	other.netnsOnly = true
	return &other
}

// Command prepares a command that runs in the network namespace of a host. On a running node, it
// enters all namespaces of the node. The programs of the lab are on the command's PATH, and kubectl
// uses this lab.
func (l *Lab) Command(ctx context.Context, host Host, args ...string) (*exec.Cmd, error) {
	if !slices.Contains(l.Hosts(), host) {
		return nil, fmt.Errorf("lab %s has no host %q; it has %s", l.Name, host, join(l.Hosts()))
	}
	return l.command(ctx, host, args...), nil
}

func (l *Lab) command(ctx context.Context, host Host, args ...string) *exec.Cmd {
	enter := []string{"ip", "netns", "exec", namespace(l.Name, host)}
	path := strings.Join(slices.Concat([]string{l.hostBin(host)}, l.binaries.Path, []string{os.Getenv("PATH")}), ":")
	kubeconfig := l.kubeconfig("admin")
	if pid, ok := l.firstProcess(host); ok && host.IsNode() && !l.netnsOnly {
		enter = []string{"nsenter", "--target", fmt.Sprint(pid), "--all", "--"}
		path, kubeconfig = l.nodePath(), "/etc/kubernetes/admin.kubeconfig"
		if l.isGuest(host) {
			args = inGuest(kubeconfig, args)
		}
	}
	env := []string{"env", "PATH=" + path, "KUBECONFIG=" + kubeconfig}
	env = append(env, "KUBECACHEDIR="+filepath.Join(l.dir(), "kubectl-cache"))
	all := slices.Concat(enter, env, args)
	return exec.CommandContext(ctx, all[0], all[1:]...)
}

// Exec runs a command on a host and returns its output. An error contains what the command wrote to
// stderr.
func (l *Lab) Exec(ctx context.Context, host Host, args ...string) (string, error) {
	if l.isGuest(host) {
		var cancel context.CancelFunc
		ctx, cancel = uml.LimitCommand(ctx)
		defer cancel()
	}
	command, err := l.Command(ctx, host, args...)
	if err != nil {
		return "", err
	}
	// The end of ctx kills nsenter, but its child lives on and keeps the pipes open.
	command.WaitDelay = 5 * time.Second
	output, err := command.Output()
	if failed := new(exec.ExitError); errors.As(err, &failed) {
		err = fmt.Errorf("%s: %s: %w: %s", host, strings.Join(args, " "), err, strings.TrimSpace(string(failed.Stderr)))
		err = errors.Join(err, context.Cause(ctx))
	}
	return string(output), err
}

func join(hosts []Host) string {
	var names []string
	for _, h := range hosts {
		names = append(names, string(h))
	}
	return strings.Join(names, ", ")
}
