package lab

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"k8s.io/client-go/kubernetes"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// Control plane components, for KillComponent and StartComponent.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
)

func (l *Lab) pki(file string) string        { return filepath.Join(l.dir(), "pki", file) }
func (l *Lab) kubeconfig(user string) string { return filepath.Join(l.dir(), user+".kubeconfig") }
func (l *Lab) log(program string) string     { return filepath.Join(l.dir(), "logs", program+".log") }

// writeCredentials creates certificates, tokens and kubeconfig files for the control plane and the
// nodes. For the address, see [Options.APIAddress].
func (l *Lab) writeCredentials(shared netip.Addr) error {
	ca, err := newAuthority(l.pki(""))
	if err != nil {
		return err
	}
	if err := l.issueCertificates(ca, shared); err != nil {
		return err
	}
	users := []user{adminUser, controllerManagerUser, schedulerUser, proxyUser}
	for _, node := range l.NodeNames() {
		users = append(users, nodeUser(node))
	}
	users = withTokens(users)
	if err := os.WriteFile(l.pki("tokens.csv"), tokenFile(users), 0o600); err != nil {
		return err
	}
	for i, name := range append([]string{"admin", ControllerManager, Scheduler, "kube-proxy"}, nodeStrings(l.NodeNames())...) {
		server := l.serverFor(l.nodes[0])
		if name == "admin" || Host(name).IsNode() {
			server = l.serverFor(Host(name))
		}
		if name == "kube-proxy" && shared.IsValid() {
			server = "https://" + net.JoinHostPort(shared.String(), "6443")
		}
		if err := writeKubeconfig(l.kubeconfig(name), server, users[i], l.pki("ca.crt")); err != nil {
			return err
		}
	}
	return nil
}

func nodeStrings(nodes []Host) (names []string) {
	for _, n := range nodes {
		names = append(names, string(n))
	}
	return names
}

func (l *Lab) issueCertificates(ca *authority, shared netip.Addr) error {
	names := []string{"kubernetes", "kubernetes.default", "kubernetes.default.svc", "localhost"}
	addresses := []Addresses{firstServiceAddresses()}
	for _, host := range l.controlPlaneHosts() {
		addresses = append(addresses, AddressesOf(host))
	}
	if shared.IsValid() {
		addresses = append(addresses, Addresses{V4: shared, V6: netip.IPv6Loopback()})
	}
	if err := ca.issue(APIServer, APIServer, nil, names, addresses...); err != nil {
		return err
	}
	if err := ca.issue("kubelet-client", "kubelet-client", []string{"system:masters"}, nil); err != nil {
		return err
	}
	if err := ca.issue("service-accounts", "service-accounts", nil, nil); err != nil {
		return err
	}
	for _, node := range l.NodeNames() {
		if err := ca.issue(string(node), nodeUser(node).name, nil, []string{string(node)}, l.InternalIPsOf(node)); err != nil {
			return err
		}
	}
	return nil
}

// componentArgs returns the arguments of a control plane component, or nil if there is no such one.
func (l *Lab) componentArgs(host Host, component string) []string {
	elect := fmt.Sprint("--leader-elect=", l.stacked)
	switch component {
	case Etcd:
		return append(l.etcdArgs(host), "--unsafe-no-fsync",
			"--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379")
	case APIServer:
		return append(l.auditArgs(),
			"--etcd-servers=http://127.0.0.1:2379", "--advertise-address="+l.addressOf(host), "--bind-address=::",
			"--service-cluster-ip-range="+l.families.list(ServicesV4, ServicesV6),
			"--tls-cert-file="+l.pki(APIServer+".crt"), "--tls-private-key-file="+l.pki(APIServer+".key"),
			"--client-ca-file="+l.pki("ca.crt"), "--token-auth-file="+l.pki("tokens.csv"),
			"--kubelet-client-certificate="+l.pki("kubelet-client.crt"), "--kubelet-client-key="+l.pki("kubelet-client.key"),
			"--service-account-issuer=https://kubernetes.default.svc",
			"--service-account-key-file="+l.pki("service-accounts.crt"), "--service-account-signing-key-file="+l.pki("service-accounts.key"),
			"--authorization-mode="+l.surroundings.authorizationMode(),
			"--enable-admission-plugins="+l.surroundings.admissionPlugins(),
			"--kubelet-preferred-address-types=InternalIP",
			"--enable-aggregator-routing=true", // call webhooks by pod IP, because this host has no kube-proxy
			"--allow-privileged=true",
		)
	case ControllerManager:
		return []string{
			"--kubeconfig=" + l.kubeconfig(component), elect,
			"--controllers=*,-node-ipam-controller",
			"--root-ca-file=" + l.pki("ca.crt"), "--service-account-private-key-file=" + l.pki("service-accounts.key"),
			"--cluster-signing-cert-file=" + l.pki("ca.crt"), "--cluster-signing-key-file=" + l.pki("ca.key"),
		}
	case Scheduler:
		return []string{"--kubeconfig=" + l.kubeconfig(component), elect}
	}
	return nil
}

// startControlPlane starts etcd and the API server on some hosts. It starts the controller manager
// and the scheduler only when the API server is ready, because they exit if they have to wait too
// long.
func (l *Lab) startControlPlane(ctx context.Context, hosts ...Host) error {
	for _, component := range components {
		for _, host := range hosts {
			if component == ControllerManager {
				if err := l.awaitAPIServer(ctx, host); err != nil {
					return err
				}
			}
			if err := l.startComponent(ctx, host, component); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitAPIServer waits until /readyz returns 200.
func (l *Lab) awaitAPIServer(ctx context.Context, host Host) error {
	config := l.RESTConfig()
	config.Host, config.Dial = "https://"+net.JoinHostPort(l.addressOf(host), "6443"), l.DialFrom(Control)
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	err = poll(ctx, func(ctx context.Context) (bool, error) {
		var status int
		client.Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).StatusCode(&status)
		if process, _ := l.program(host, APIServer); status != http.StatusOK && !process.Alive() {
			return false, fmt.Errorf("it has exited, see %s", l.LogFile(host, APIServer))
		}
		return status == http.StatusOK, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the API server: %w", err)
	}
	return nil
}

// KillComponent kills a control plane component on the host "control" with SIGKILL.
func (l *Lab) KillComponent(component string) error {
	if !slices.Contains(components, component) {
		return fmt.Errorf("kill %s: not a control plane component", component)
	}
	return l.Stop(Control, component, syscall.SIGKILL)
}

// StartComponent starts a control plane component on the host "control", unless it is running.
func (l *Lab) StartComponent(ctx context.Context, component string) error {
	if !slices.Contains(components, component) || l.stacked {
		return fmt.Errorf("start %s: not a control plane component of the host %s", component, Control)
	}
	return l.startComponent(ctx, Control, component)
}

// startComponent runs a component in the network of a host, but with the files of this machine.
func (l *Lab) startComponent(ctx context.Context, host Host, component string) error {
	if process, err := l.program(host, component); err != nil || process.Alive() {
		return err
	}
	command := append([]string{l.binaries.LookPath(component)}, l.componentArgs(host, component)...)
	if l.manyServices && component != Etcd {
		version, err := l.binaries.Version(ctx)
		if err != nil {
			return err
		}
		command = slices.Concat([]string{"env", "GOGC=400"}, command, formerAllocatorArgs(version))
	}
	if err := l.NetnsOnly().Start(ctx, host, component, command...); err != nil {
		return err
	}
	return l.shareWeight(host, component)
}

// formerAllocatorArgs returns the flags for the allocator of cluster IPs that ended with Kubernetes
// 1.33. A version can emulate only the three before it.
func formerAllocatorArgs(version string) []string {
	if !strings.HasPrefix(version, "v"+binaries.Usual+".") {
		return nil
	}
	return []string{"--emulated-version=1.33", "--feature-gates=MultiCIDRServiceAllocator=false,DisableAllocatorDualWrite=false"}
}

// shareWeight gives a component its part of the CPU weight of the lab. All components together
// weigh as much as one node.
func (l *Lab) shareWeight(host Host, component string) error {
	st, err := l.store().load()
	if err != nil {
		return err
	}
	process, err := l.program(host, component)
	if err != nil {
		return err
	}
	groups, err := makeNodeGroup(st.Cgroups, Control)
	if err != nil {
		return err
	}
	return joinGroups(groups, process)
}
