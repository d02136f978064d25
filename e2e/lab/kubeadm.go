package lab

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// With Options.Kubeadm, the nodes are machines with a container runtime and the images of the
// control plane, but without a cluster. [Lab.RunKubeadm] creates the cluster. node.sh starts the
// kubelet as the systemd unit of kubeadm's packages does.

// kubeadmCommon is in the InitConfiguration and in the JoinConfiguration. No check of the machine
// is fatal, because all nodes share it.
const kubeadmCommon = `
apiVersion: kubeadm.k8s.io/v1beta4
nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock", imagePullPolicy: Never, ignorePreflightErrors: [all], taints: []}
`

// kubeadmInit leaves out CoreDNS and the pods of kube-proxy: the lab has no images of them, and
// runs kube-proxy itself.
var kubeadmInit = template.Must(template.New("").Parse(kubeadmCommon + `kind: InitConfiguration
bootstrapTokens: [{token: {{.Token}}}]
certificateKey: "{{.CertificateKey}}"
skipPhases: [addon]
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
controlPlaneEndpoint: "{{.Endpoint}}"
kubernetesVersion: {{.Version}}
imageRepository: ` + binaries.ImageRepository + `
networking: {serviceSubnet: "{{.Services}}"}
etcd:
  local:
    imageTag: ` + binaries.EtcdTag + `
    extraArgs: [{name: unsafe-no-fsync, value: "true"}]
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
` + kubeletOnSharedMachine))

var kubeadmJoin = template.Must(template.New("").Parse(kubeadmCommon + `kind: JoinConfiguration
controlPlane: {certificateKey: "{{.CertificateKey}}"}
discovery:
  bootstrapToken: {token: {{.Token}}, apiServerEndpoint: "{{.Endpoint}}", unsafeSkipCAVerification: true}
`))

// startBareNodes starts the nodes, and waits until they have the images of the control plane.
func (l *Lab) startBareNodes(ctx context.Context) error {
	if err := l.writePrograms(nil); err != nil {
		return err
	}
	for _, node := range l.NodeNames() {
		if err := l.prepareNode(node); err != nil {
			return fmt.Errorf("prepare %s: %w", node, err)
		}
		// kubeadm and the kubelet look up the name of the node. With this resolv.conf, that fails
		// at once.
		if err := errors.Join(copyFile(l.NodeFile(node, "/etc/kubernetes/resolv.conf"), l.NodeFile(node, "/etc/resolv.conf"), 0o644),
			os.MkdirAll(l.NodeFile(node, "/etc/kubernetes/manifests"), 0o755)); err != nil {
			return err
		}
		if err := l.startNode(ctx, node); err != nil {
			return err
		}
	}
	for _, node := range l.NodeNames() {
		if err := poll(ctx, func(ctx context.Context) (bool, error) {
			_, running := l.firstProcess(node)
			return running && l.command(ctx, node, "test", "-S", "/run/containerd/containerd.sock", "-a", "-d", "/run/lab/node").Run() == nil, nil
		}); err != nil {
			return fmt.Errorf("wait for containerd on %s: %w", node, err)
		}
	}
	for _, image := range l.kubeadm.Images {
		if err := l.LoadImage(ctx, image); err != nil {
			return err
		}
	}
	return nil
}

// NodeFile returns the path on this machine of a file below /etc or /var of a node. To change a
// file in /etc of a running node, use [Lab.WriteFile].
func (l *Lab) NodeFile(node Host, path string) string { return filepath.Join(l.nodeDir(node), path) }

// WriteFile replaces a file of a running node in one step.
func (l *Lab) WriteFile(ctx context.Context, node Host, path, content string) error {
	command := l.command(ctx, node, "sh", "-c", `new="${1%/*}/.new"; cat >"$new" && mv "$new" "$1"`, "sh", path)
	command.Stdin = strings.NewReader(content)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("write %s on %s: %w: %s", path, node, err, output)
	}
	return nil
}

// RunKubeadm runs "kubeadm init" on the first node, and "kubeadm join --control-plane" on the
// others. The caller must have arranged that the endpoint leads to an API server. All kubelets and
// the clients of the lab then use that endpoint.
func (l *Lab) RunKubeadm(ctx context.Context, endpoint netip.AddrPort) error {
	secret := make([]byte, 43)
	rand.Read(secret)
	values := map[string]any{
		"Endpoint": endpoint, "Version": l.kubeadm.Version, "Services": l.families.list(ServicesV4, ServicesV6),
		"CertificateKey": hex.EncodeToString(secret[:32]), "Token": fmt.Sprintf(`"%x.%x"`, secret[32:35], secret[35:]),
	}
	const file = "/etc/kubernetes/kubeadm.yaml"
	for i, node := range l.NodeNames() {
		config, args := kubeadmJoin, []string{"kubeadm", "join", "--config", file}
		if i == 0 {
			config, args = kubeadmInit, []string{"kubeadm", "init", "--config", file, "--upload-certs"}
		}
		var text strings.Builder
		if err := config.Execute(&text, values); err != nil {
			return err
		}
		if err := l.WriteFile(ctx, node, file, text.String()); err != nil {
			return err
		}
		output, err := l.Exec(ctx, node, args...)
		if err := os.WriteFile(l.LogFile(node, "kubeadm"), []byte(output), 0o600); err != nil {
			return err
		}
		if err != nil {
			return err
		}
	}
	if err := copyFile(l.NodeFile(l.nodes[0], "/etc/kubernetes/super-admin.conf"), l.Kubeconfig(), 0o600); err != nil {
		return err
	}
	if err := l.connect(); err != nil {
		return err
	}
	return l.AwaitNodesReady(ctx)
}
