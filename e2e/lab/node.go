package lab

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"text/template"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

//go:embed node.sh
var nodeScript string

//go:embed nodeprograms.sh
var nodeProgramsScript string

// joinAndUnshare starts node.sh. The process first joins the node's control group, because a new
// cgroup namespace has the current group as its root. On cgroup v2 the process then moves to a leaf
// group, so that the kubelet can create sibling groups for pods.
const joinAndUnshare = `
for group in $GROUPS_OF_NODE; do echo $$ >$group/cgroup.procs; done
exec unshare --cgroup sh -c '
	for group in $GROUPS_OF_NODE; do
		if [ -d $group/` + leaf + ` ]; then echo $$ >$group/` + leaf + `/cgroup.procs; fi
	done
	exec ip netns exec "$NETNS" unshare --mount --uts --ipc --pid --fork --kill-child sh "$DIR/node.sh"
'`

func (l *Lab) nodeDir(node Host) string { return filepath.Join(l.dir(), "nodes", string(node)) }

// prepareNode creates the files of a node.
func (l *Lab) prepareNode(node Host) error {
	dir := l.nodeDir(node)
	for _, d := range []string{"var", "etc", "etc-work", "images", "etc/kubernetes", "etc/containerd", "etc/cni/net.d"} {
		if err := os.MkdirAll(filepath.Join(dir, d), 0o755); err != nil {
			return err
		}
	}
	scripts := map[string]string{"node.sh": nodeScript, "nodeprograms.sh": nodeProgramsScript}
	for name, script := range scripts {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(script), 0o644); err != nil {
			return err
		}
	}
	if err := errors.Join(l.writeNodeFiles(node), l.SetProxyHealthPort(node, ProxyHealthPort)); err != nil {
		return err
	}
	credentials := map[string]string{
		l.kubeconfig(string(node)): "kubelet.kubeconfig", l.kubeconfig("kube-proxy"): "kube-proxy.kubeconfig", l.kubeconfig("admin"): "admin.kubeconfig",
		l.pki("ca.crt"): "ca.crt", l.pki(string(node) + ".crt"): "kubelet.crt", l.pki(string(node) + ".key"): "kubelet.key",
	}
	if l.kubeadm.Version != "" { // kubeadm creates its own
		credentials = nil
	}
	for from, to := range credentials {
		if err := copyFile(from, filepath.Join(dir, "etc/kubernetes", to), 0o600); err != nil {
			return err
		}
	}
	for _, image := range l.binaries.Images {
		if err := os.Symlink(inNode(l.binaries.Cache, image), filepath.Join(dir, "images", filepath.Base(image))); err != nil {
			return err
		}
	}
	return nil
}

// inNode returns the path of a cached file inside a node.
func inNode(cache, file string) string {
	return strings.Replace(file, cache, "/run/lab/cache", 1)
}

func copyFile(from, to string, mode os.FileMode) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, data, mode)
}

// startNode starts the processes of a node.
func (l *Lab) startNode(ctx context.Context, node Host) error {
	st, err := l.store().load()
	if err != nil {
		return err
	}
	if err := l.startDaemons(ctx, node); err != nil {
		return err
	}
	groups, err := makeNodeGroup(st.Cgroups, node)
	if err != nil {
		return err
	}
	command := exec.CommandContext(context.WithoutCancel(ctx), "sh", "-c", joinAndUnshare)
	command.Env = append(l.nodeEnvironment(node, st), "GROUPS_OF_NODE="+strings.Join(groups, " "))
	process, err := start(command, filepath.Join(l.dir(), "logs", string(node)+".log"))
	if err != nil {
		return fmt.Errorf("start %s: %w", node, err)
	}
	return l.saveProcess(string(node), process)
}

func (l *Lab) nodeEnvironment(node Host, st state) []string {
	env := []string{
		"NODE=" + string(node),
		"NETNS=" + namespace(l.Name, node),
		"DIR=" + l.nodeDir(node),
		"CACHE=" + l.binaries.Cache,
		"PROGRAMS=" + l.programsDir(),
		"CNI=" + inNode(l.binaries.Cache, l.binaries.CNI),
		"PATH=" + l.nodePath(),
		"PROXY_MODE=" + st.ProxyMode,
		"POD_RANGES=" + l.families.list(PodsV4, PodsV6),
		"API_SERVICE=" + l.families.addresses(firstServiceAddresses())[0],
		"HOME=/root",
	}
	if st.Light {
		env = append(env, "LIGHT=1")
	}
	if st.Stacked {
		env = append(env, "PROXY_VERBOSITY=2") // logs each sync, for the trace of the benchmark
	}
	if st.Kubeadm {
		env = append(env, "KUBEADM=1")
	}
	return env
}

// nodePath returns PATH for processes inside a node.
func (l *Lab) nodePath() string {
	var dirs []string
	for _, dir := range l.binaries.Path {
		dirs = append(dirs, inNode(l.binaries.Cache, dir))
	}
	return strings.Join(append(dirs, "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"), ":")
}

// firstProcess finds the process that has PID 1 in the node, and returns its PID on the machine.
// That process is the only child of unshare. ok is false if the node is not running.
func (l *Lab) firstProcess(node Host) (pid int, ok bool) {
	st, err := l.store().load()
	if err != nil || !st.Processes[string(node)].Alive() {
		return 0, false
	}
	parent := st.Processes[string(node)].PID
	children, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", parent, parent))
	if err != nil {
		return 0, false
	}
	_, err = fmt.Sscan(string(children), &pid)
	return pid, err == nil
}

// register tells the node that its Node object exists, so that the node's programs can join the
// cluster.
func (l *Lab) register(node Host) error {
	return os.WriteFile(filepath.Join(l.nodeDir(node), "registered"), nil, 0o644)
}

// writeNodeFiles writes the configuration files of a node from the templates in nodeFiles.
func (l *Lab) writeNodeFiles(node Host) error {
	n, _ := node.nodeNumber()
	v4, v6 := podRangesOf(node)
	subnet := func(p netip.Prefix) string { return fmt.Sprintf(`[{"subnet": %q}]`, p) }
	values := map[string]any{
		"Node":          node,
		"MachineID":     fmt.Sprintf("%032x", n),
		"NodeIPs":       strings.Join(l.families.addresses(l.InternalIPsOf(node)), ","),
		"PodRanges":     l.families.list(subnet(v4), subnet(v6)),
		"DefaultRoutes": l.families.list(`{"dst": "0.0.0.0/0"}`, `{"dst": "::/0"}`),
		"Plugin":        l.cniPlugin(),
		"Router":        AddressesOf(Router).V4,
		"CNI":           inNode(l.binaries.Cache, l.binaries.CNI),
		"Pause":         binaries.PauseImage,
	}
	for file, text := range nodeFiles {
		t, err := template.New(file).Parse(text)
		if err != nil {
			return err
		}
		var out strings.Builder
		if err := t.Execute(&out, values); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(l.nodeDir(node), "etc", file), []byte(out.String()), 0o644); err != nil {
			return err
		}
	}
	return nil
}
