//go:build e2e

package upgrade

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the root directory of the repository.
const root = "../../.."

// The images of a release get other names, so that the upgrade replaces the pods.
const (
	currentImages  = "ghcr.io/herald-lb/"
	releasedImages = "released/"
)

var cluster *lab.Lab

func TestMain(m *testing.M) {
	programs := herald.Programs(root)
	maps.Copy(programs, asReleased(root))
	herald.Fixture{
		Lab: lab.Options{Name: "upgrade", Light: true, Programs: programs},
		SetUp: func(ctx context.Context, l *lab.Lab) error {
			return herald.DeployWeb(ctx, l, "")
		},
		BeforeTests: func(_ context.Context, l *lab.Lab) error {
			cluster = l
			return nil
		},
	}.Run(m)
}

func asReleased(dir string) map[string]string {
	programs := map[string]string{}
	for image, file := range herald.Programs(dir) {
		programs[strings.Replace(image, currentImages, releasedImages, 1)] = file
	}
	return programs
}

func TestADirectUpgradeKeepsObjectsAndAddresses(t *testing.T) {
	for _, release := range []struct {
		commit     string
		onlyRanges bool
	}{
		{commit: herald.FirstRelease, onlyRanges: true},
		{commit: herald.BeforePoolsOfNodes, onlyRanges: true},
		{commit: herald.BeforeTypedReports},
		{commit: herald.BeforeSignsByFamily},
		{commit: herald.BeforeSignOfRoutes},
		{commit: herald.BeforeFilter},
		{commit: herald.BeforeDefaultTolerance},
		{commit: herald.BeforeSecondChance},
		{commit: herald.Released},
	} {
		t.Run(release.commit, func(t *testing.T) {
			dir := must.Get(herald.BuildCommit(t.Context(), root, release.commit, "binaries"))(t)
			ctx := herald.Begin(t, cluster)
			install(ctx, t, dir)
			counts := map[string]int{"web": 2, "routed": 2}
			if !release.onlyRanges {
				must.Succeed(t, cluster.Apply(ctx, manifests.WithoutRanges))
				counts["followed"] = 1
				counts["on-nodes"] = len(cluster.NodeNames())
			}
			awaitServed(ctx, t, counts)
			before := stored(ctx, t)
			history := watchAddresses(ctx, t)

			upgrade(ctx, t)

			awaitFilters(ctx, t)
			awaitServed(ctx, t, counts)
			kubectl(ctx, t, "-n metallb-system wait configurationstates --all --timeout=2m "+
				"--for=jsonpath={.status.result}=Valid")
			lists := history()
			for name := range counts {
				kubectl(ctx, t, "wait --for=condition=metallb.io/Announced --timeout=2m service "+name)
				if len(lists[name]) != 1 {
					t.Errorf("Service %s had these addresses: %s", name, lists[name])
				}
			}
			if diff := cmp.Diff(before, stored(ctx, t)); diff != "" {
				t.Errorf("stored objects (-before +after):\n%s", diff)
			}
		})
	}
}

// install replaces what the previous test has left with a release, and an object of each kind.
func install(ctx context.Context, t *testing.T, dir string) {
	t.Helper()
	kubectl(ctx, t, "delete services --field-selector spec.type=LoadBalancer")
	kubectl(ctx, t, "delete --ignore-not-found -f "+herald.Manifest(root))
	must.Succeed(t, cluster.ReplacePrograms(asReleased(dir)))
	manifest := string(must.Get(os.ReadFile(herald.Manifest(dir)))(t))
	must.Succeed(t, cluster.Apply(ctx, strings.ReplaceAll(manifest, currentImages, releasedImages)))
	must.Succeed(t, herald.AwaitReady(ctx, cluster))

	// BFD waits for three seconds, because a busy machine can delay the router.
	overBGP := strings.Replace(manifests.BGP, "detectMultiplier: 5\n", "detectMultiplier: 30\n", 1)
	if !strings.Contains(manifest, "gracefulRestartTime:") { // format 1 lacks the field
		overBGP = strings.Replace(overBGP, "  gracefulRestartTime: 30s\n", "", 1)
	}
	bfd := &router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}
	nodes := router.NodeNeighbours(cluster, router.Neighbour{ASN: 64512, DualStack: true, BFD: bfd})
	frr := router.NewFRR(cluster, lab.Router)
	t.Cleanup(func() { must.Succeed(t, frr.Kill()) })
	must.Succeed(t, frr.Start(ctx, router.Config{ASN: 64513, Neighbours: nodes}))
	objects := []string{manifests.Pool, overBGP, manifests.Community, manifests.Service, manifests.ServiceBGP}
	must.Succeed(t, herald.Await(ctx, "the webhook", func(ctx context.Context) error {
		return cluster.Apply(ctx, strings.Join(objects, "---\n"))
	}))
}

// upgrade replaces the speakers last, so that the new controller has to decide with old reports.
func upgrade(ctx context.Context, t *testing.T) {
	t.Helper()
	objects := strings.Split(string(must.Get(os.ReadFile(herald.Manifest(root)))(t)), "\n---\n")
	isSpeaker := func(object string) bool { return strings.Contains(object, "\nkind: DaemonSet\n") }
	must.Succeed(t, cluster.Apply(ctx, strings.Join(slices.DeleteFunc(objects, isSpeaker), "\n---\n")))
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
	kubectl(ctx, t, "create service loadbalancer meanwhile --tcp=80")
	must.Get(herald.AwaitAddresses(ctx, cluster, "default", "meanwhile", 1))(t)
	must.Succeed(t, herald.InstallLight(ctx, cluster, root))
	kubectl(ctx, t, "delete service meanwhile")
}

// awaitFilters waits until each filter runs, and its speaker has the socket.
func awaitFilters(ctx context.Context, t *testing.T) {
	t.Helper()
	for _, node := range cluster.NodeNames() {
		pod := must.Get(herald.Speaker(ctx, cluster, node))(t)
		speaker := must.Get(herald.PID(ctx, cluster, pod))(t)
		filter := must.Get(herald.ContainerPID(ctx, cluster, pod, herald.Filter))(t)
		if speaker == filter {
			t.Errorf("speaker and filter on %s are both process %s", node, speaker)
		}
		must.Succeed(t, herald.Await(ctx, "the filter's socket", func(ctx context.Context) error {
			_, err := cluster.Exec(ctx, node, "test", "-S", "/proc/"+speaker+"/root/run/herald/filter.sock")
			return err
		}))
	}
}

// awaitServed waits until each Service answers on the given number of addresses.
func awaitServed(ctx context.Context, t *testing.T, counts map[string]int) {
	t.Helper()
	for name, count := range counts {
		client := lab.Client
		if name == "routed" {
			client = lab.Far
		}
		addresses := must.Get(herald.AwaitAddresses(ctx, cluster, "default", name, count))(t)
		must.Get(herald.StartSlowClients(ctx, cluster, client, addresses))(t).Stop()
	}
}

// watchAddresses records each list of addresses that a Service has, even for a moment.
func watchAddresses(ctx context.Context, t *testing.T) (stop func() map[string][]string) {
	t.Helper()
	w := must.Get(cluster.Client().CoreV1().Services("default").Watch(ctx, metav1.ListOptions{}))(t)
	result := make(chan map[string][]string, 1)
	go func() {
		lists := map[string][]string{}
		for event := range w.ResultChan() {
			if svc, ok := event.Object.(*corev1.Service); ok {
				addresses, _ := herald.AddressesOf(svc)
				lists[svc.Name] = slices.Compact(append(lists[svc.Name], fmt.Sprint(addresses)))
			}
		}
		result <- lists
	}()
	return func() map[string][]string {
		w.Stop()
		return <-result
	}
}

// stored returns the configuration, the gossip key, and the Services with their addresses.
func stored(ctx context.Context, t *testing.T) (objects []string) {
	t.Helper()
	const fields = " -o jsonpath={.items[*].metadata.uid}{.items[*].spec}{.items[*].data}" +
		"{.items[*].status.loadBalancer}"
	for _, kind := range []string{
		"ipaddresspools", "l2advertisements", "bgppeers", "bgpadvertisements", "bfdprofiles", "communities",
		"secrets --field-selector metadata.name=memberlist", "services --field-selector spec.type=LoadBalancer",
	} {
		found := kubectl(ctx, t, "get --all-namespaces "+kind+fields)
		if !strings.Contains(found, "{") {
			t.Fatalf("%s have no content: %q", kind, found)
		}
		objects = append(objects, found)
	}
	return objects
}

func kubectl(ctx context.Context, t *testing.T, arguments string) string {
	t.Helper()
	var stderr strings.Builder
	command := cluster.Kubectl(ctx, strings.Fields(arguments)...)
	command.Stderr = &stderr
	output, err := command.Output()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", arguments, err, &stderr)
	}
	return string(output)
}
