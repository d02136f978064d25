package lab

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
)

// Control plane components, for KillComponent and StartComponent.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
)

func (l *Lab) apiServerAddress() string { return l.families.addresses(AddressesOf(Control))[0] }

func (l *Lab) pki(file string) string        { return filepath.Join(l.dir(), "pki", file) }
func (l *Lab) kubeconfig(user string) string { return filepath.Join(l.dir(), user+".kubeconfig") }
func (l *Lab) log(program string) string     { return filepath.Join(l.dir(), "logs", program+".log") }

// writeCredentials creates certificates, tokens and kubeconfig files for the control plane and the nodes.
func (l *Lab) writeCredentials() error {
	ca, err := newAuthority(l.pki(""))
	if err != nil {
		return err
	}
	if err := l.issueCertificates(ca); err != nil {
		return err
	}
	users := []user{adminUser, controllerManagerUser, schedulerUser, proxyUser}
	for _, node := range l.NodeNames() {
		users = append(users, nodeUser(node))
	}
	users = withTokens(users)
	server := "https://" + net.JoinHostPort(l.apiServerAddress(), "6443")
	if err := os.WriteFile(l.pki("tokens.csv"), tokenFile(users), 0o600); err != nil {
		return err
	}
	for i, name := range append([]string{"admin", ControllerManager, Scheduler, "kube-proxy"}, nodeStrings(l.NodeNames())...) {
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

func (l *Lab) issueCertificates(ca *authority) error {
	names := []string{"kubernetes", "kubernetes.default", "kubernetes.default.svc", "localhost"}
	if err := ca.issue(APIServer, APIServer, nil, names, AddressesOf(Control), firstServiceAddresses()); err != nil {
		return err
	}
	if err := ca.issue("kubelet-client", "kubelet-client", []string{"system:masters"}, nil); err != nil {
		return err
	}
	if err := ca.issue("service-accounts", "service-accounts", nil, nil); err != nil {
		return err
	}
	for _, node := range l.NodeNames() {
		if err := ca.issue(string(node), nodeUser(node).name, nil, []string{string(node)}, AddressesOf(node)); err != nil {
			return err
		}
	}
	return nil
}

// componentArgs returns the arguments of a control plane component, or nil if there is no such component.
func (l *Lab) componentArgs(component string) []string {
	switch component {
	case Etcd:
		return []string{
			"--data-dir=" + filepath.Join(l.dir(), "etcd"), "--unsafe-no-fsync", "--log-level=warn",
			"--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
			"--listen-peer-urls=http://127.0.0.1:2380",
		}
	case APIServer:
		return []string{
			"--etcd-servers=http://127.0.0.1:2379", "--advertise-address=" + l.apiServerAddress(), "--bind-address=::",
			"--service-cluster-ip-range=" + l.families.list(ServicesV4, ServicesV6),
			"--tls-cert-file=" + l.pki(APIServer+".crt"), "--tls-private-key-file=" + l.pki(APIServer+".key"),
			"--client-ca-file=" + l.pki("ca.crt"), "--token-auth-file=" + l.pki("tokens.csv"),
			"--kubelet-client-certificate=" + l.pki("kubelet-client.crt"), "--kubelet-client-key=" + l.pki("kubelet-client.key"),
			"--service-account-issuer=https://kubernetes.default.svc",
			"--service-account-key-file=" + l.pki("service-accounts.crt"), "--service-account-signing-key-file=" + l.pki("service-accounts.key"),
			"--authorization-mode=Node,RBAC", "--enable-admission-plugins=NodeRestriction",
			"--kubelet-preferred-address-types=InternalIP",
			"--enable-aggregator-routing=true", // call webhooks by pod IP, because this host has no kube-proxy
			"--allow-privileged=true",
		}
	case ControllerManager:
		return []string{
			"--kubeconfig=" + l.kubeconfig(component), "--leader-elect=false",
			"--controllers=*,-node-ipam-controller,-cloud-node-lifecycle-controller,-service-lb-controller,-node-route-controller",
			"--root-ca-file=" + l.pki("ca.crt"), "--service-account-private-key-file=" + l.pki("service-accounts.key"),
			"--cluster-signing-cert-file=" + l.pki("ca.crt"), "--cluster-signing-key-file=" + l.pki("ca.key"),
		}
	case Scheduler:
		return []string{"--kubeconfig=" + l.kubeconfig(component), "--leader-elect=false"}
	}
	return nil
}

// startControlPlane starts etcd and the API server. It starts the controller manager and the scheduler only when the API server is ready,
// because they exit if they have to wait too long.
func (l *Lab) startControlPlane(ctx context.Context) error {
	for _, component := range []string{Etcd, APIServer} {
		if err := l.StartComponent(ctx, component); err != nil {
			return err
		}
	}
	if err := l.awaitAPIServer(ctx); err != nil {
		return err
	}
	for _, component := range []string{ControllerManager, Scheduler} {
		if err := l.StartComponent(ctx, component); err != nil {
			return err
		}
	}
	return nil
}

// awaitAPIServer waits until /readyz returns 200.
func (l *Lab) awaitAPIServer(ctx context.Context) error {
	client := l.Client()
	err := poll(ctx, func(ctx context.Context) (bool, error) {
		var status int
		client.Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).StatusCode(&status)
		if process, _ := l.program(Control, APIServer); status != http.StatusOK && !process.Alive() {
			return false, fmt.Errorf("it has exited, see %s", l.LogFile(Control, APIServer))
		}
		return status == http.StatusOK, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the API server: %w", err)
	}
	return nil
}

// KillComponent kills a control plane component with SIGKILL.
func (l *Lab) KillComponent(component string) error {
	if l.componentArgs(component) == nil {
		return fmt.Errorf("kill %s: not a control plane component", component)
	}
	return l.Stop(Control, component, syscall.SIGKILL)
}

// StartComponent starts a control plane component unless it is running.
func (l *Lab) StartComponent(ctx context.Context, component string) error {
	args := l.componentArgs(component)
	if args == nil {
		return fmt.Errorf("start %s: not a control plane component", component)
	}
	if process, err := l.program(Control, component); err != nil || process.Alive() {
		return err
	}
	return l.Start(ctx, Control, component, append([]string{l.binaries.LookPath(component)}, args...)...)
}
