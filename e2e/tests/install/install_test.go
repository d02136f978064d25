//go:build e2e

package install

import (
	"context"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestInstallation(t *testing.T) {
	ctx := herald.Begin(t, cluster)

	t.Run("two controllers and one speaker per node run without restarts", func(t *testing.T) {
		if installed == nil {
			t.Skip("Herald was installed by an earlier run")
		}
		if want := 2 + len(cluster.NodeNames()); len(installed) != want {
			t.Errorf("got %d pods, want %d", len(installed), want)
		}
		for _, p := range installed {
			checkHealthy(t, p)
		}
	})

	t.Run("the controller runs as an unprivileged user without capabilities", func(t *testing.T) {
		pod := must.Get(herald.LeadingController(ctx, cluster))(t)
		checkProcess(ctx, t, pod, "controller", map[string]string{
			"Uid": "65534", "Gid": "65534", "CapEff": "0000000000000000", "CapBnd": "0000000000000000", "NoNewPrivs": "1", "Seccomp": "2",
		})
	})

	t.Run("speakers have only the capabilities NET_RAW and SYS_NICE", func(t *testing.T) {
		for _, node := range cluster.NodeNames() {
			// Bits 13 and 23 of capabilities(7).
			pod := must.Get(herald.Speaker(ctx, cluster, node))(t)
			checkProcess(ctx, t, pod, "speaker", map[string]string{
				"CapPrm": "0000000000802000", "CapEff": "0000000000802000", "CapBnd": "0000000000802000", "CapAmb": "0000000000000000",
				"NoNewPrivs": "1", "Seccomp": "2",
			})
		}
	})

	t.Run("filters have only the capabilities NET_ADMIN and NET_RAW, no token and no port", func(t *testing.T) {
		for _, node := range cluster.NodeNames() {
			// Bits 12 and 13 of capabilities(7).
			pod := must.Get(herald.Speaker(ctx, cluster, node))(t)
			checkProcess(ctx, t, pod, herald.Filter, map[string]string{
				"CapPrm": "0000000000003000", "CapEff": "0000000000003000", "CapBnd": "0000000000003000",
				"CapAmb": "0000000000000000", "NoNewPrivs": "1", "Seccomp": "2",
			})
			for container, want := range map[string]bool{"speaker": true, herald.Filter: false} {
				token, port := tokenAndPort(ctx, t, pod, container)
				if token != want || port != want {
					t.Errorf("%s on %s: token %v, port %v; want %v", container, node, token, port, want)
				}
			}
		}
	})

	t.Run("kubectl logs shows the speaker without a notice", func(t *testing.T) {
		pod := must.Get(herald.Speaker(ctx, cluster, "node1"))(t)
		output := must.Get(cluster.Kubectl(ctx, "logs", "--namespace", herald.Namespace, pod.Name).CombinedOutput())(t)
		own := must.Get(cluster.Kubectl(ctx, "logs", "--namespace", herald.Namespace, pod.Name, "speaker").Output())(t)
		if len(output) == 0 || !strings.HasPrefix(string(own), string(output)) {
			t.Errorf("kubectl logs begins with\n%.300s\nand the speaker's log with\n%.300s", output, own)
		}
	})

	t.Run("the controller created the gossip key", func(t *testing.T) {
		secret, err := cluster.Client().CoreV1().Secrets(herald.Namespace).Get(ctx, "memberlist", metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if len(secret.Data["secretkey"]) != 22 {
			t.Errorf("the key has %d bytes, want 22", len(secret.Data["secretkey"]))
		}
		if len(secret.OwnerReferences) > 0 {
			t.Errorf("the Secret has the owners %v and would be deleted together with them", secret.OwnerReferences)
		}
	})

	t.Run("applying the manifest again changes no object and restarts no pod", func(t *testing.T) {
		before := fingerprint(ctx, t)
		kubectl(ctx, t, "apply", "-f", herald.Manifest(root))
		if diff := cmp.Diff(before, fingerprint(ctx, t)); diff != "" {
			t.Errorf("(-before +after):\n%s", diff)
		}
	})
}

func checkHealthy(t *testing.T, p corev1.Pod) {
	t.Helper()
	for _, c := range p.Status.ContainerStatuses {
		if !c.Ready || c.RestartCount != 0 {
			t.Errorf("pod %s: ready %v, restarts %d", p.Name, c.Ready, c.RestartCount)
		}
	}
}

// checkProcess checks fields of /proc/PID/status, and that the root file system is read-only.
func checkProcess(ctx context.Context, t *testing.T, p *corev1.Pod, container string, want map[string]string) {
	t.Helper()
	status := must.Get(herald.ReadContainerProcFile(ctx, cluster, p, container, "status"))(t)
	for line := range strings.Lines(status) {
		key, values, _ := strings.Cut(line, ":")
		if w, ok := want[key]; ok && strings.Fields(values)[0] != w {
			t.Errorf("pod %s: %s is %s, want %s", p.Name, key, strings.TrimSpace(values), w)
		}
		delete(want, key)
	}
	if len(want) > 0 {
		t.Errorf("pod %s: fields not found in /proc/PID/status: %v", p.Name, want)
	}
	mounts := must.Get(herald.ReadContainerProcFile(ctx, cluster, p, container, "mounts"))(t)
	root := strings.Fields(mounts)
	if root[1] != "/" || !strings.HasPrefix(root[3], "ro,") {
		t.Errorf("pod %s: the root file system has the options %s, want ro", p.Name, root[3])
	}
}

// tokenAndPort reports whether a container can read a token, and whether it listens on TCP or UDP.
func tokenAndPort(ctx context.Context, t *testing.T, p *corev1.Pod, container string) (token, port bool) {
	t.Helper()
	node := lab.Host(p.Spec.NodeName)
	pid := must.Get(herald.ContainerPID(ctx, cluster, p, container))(t)
	files := must.Get(cluster.Exec(ctx, node, "ls", "/proc/"+pid+"/root/var/run/secrets/kubernetes.io/serviceaccount"))(t)
	sockets := must.Get(cluster.Exec(ctx, node, "ss", "--listening", "--tcp", "--udp", "--numeric", "--processes"))(t)
	return strings.Contains(files, "token"), strings.Contains(sockets, "pid="+pid+",")
}

// fingerprint returns all objects of the manifest, and the name and restart count of each Herald
// pod. It omits the statuses of the objects, because statuses change by themselves.
func fingerprint(ctx context.Context, t *testing.T) string {
	t.Helper()
	var list unstructured.UnstructuredList
	if err := list.UnmarshalJSON(must.Get(cluster.Kubectl(ctx, "get", "-f", herald.Manifest(root), "--output=json").Output())(t)); err != nil {
		t.Fatal(err)
	}
	for _, object := range list.Items {
		delete(object.Object, "status")
		object.SetManagedFields(nil)
		object.SetResourceVersion("")
	}
	return string(must.Get(yaml.Marshal(list.Items))(t)) +
		kubectl(ctx, t, "get", "pods", "--namespace", herald.Namespace, "--no-headers", "--output=custom-columns=N:.metadata.name,R:.status.containerStatuses[*].restartCount")
}

func TestHealth(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	for _, path := range []string{"/healthz", "/readyz"} {
		t.Run("the controller serves "+path, func(t *testing.T) {
			address := "http://" + must.Get(herald.LeadingController(ctx, cluster))(t).Status.PodIP + ":17472" + path
			must.Get(cluster.Exec(ctx, lab.Control, "curl", "--silent", "--show-error", "--fail", address))(t)
		})
		t.Run("each speaker serves "+path+" only on the loopback address of its node", func(t *testing.T) {
			for _, node := range cluster.NodeNames() {
				must.Get(cluster.Exec(ctx, node, "curl", "--silent", "--show-error", "--fail", "http://127.0.0.1:17472"+path))(t)
				lan := "http://" + lab.AddressesOf(node).V4.String() + ":17472" + path
				if answer, err := cluster.Exec(ctx, lab.Client, "curl", "--silent", "--max-time", "5", lan); err == nil {
					t.Errorf("%s is reachable from the LAN: got %q", lan, answer)
				}
			}
		})
	}
}
