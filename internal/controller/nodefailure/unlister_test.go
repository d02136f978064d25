package nodefailure

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// All nodes are behind one router, whose address stays.
const allListed, withoutC = "203.0.113.1,192.0.2.1,192.0.2.2,192.0.2.3", "203.0.113.1,192.0.2.1,192.0.2.2"

// replica runs a Detector for threeNodes, with a further Service "nodes" that lists them. It needs
// a synctest bubble.
type replica struct {
	*threeNodes
	// readTime is how long a list of the reports takes, and writeTime how long a write to a Service
	// takes.
	readTime, writeTime atomic.Int64
	reads, writes       atomic.Int32
	cutOff, refuses     atomic.Bool
}

type noInformers struct{ cache.Informers }

func (noInformers) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	return muteInformer{}, nil
}

type muteInformer struct{ cache.Informer }

func (muteInformer) AddEventHandler(toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	return nil, nil
}

func startReplica(t *testing.T, change func(*Options)) *replica {
	t.Helper()
	r := &replica{threeNodes: newThreeNodes(t, "", "ReplicaSet")}
	listed := parseAddresses(allListed)
	for _, name := range []string{"nodes", "ordinary"} {
		svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "other", Name: name}, Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}}
		if name == "nodes" {
			kube.SetNodeAddresses(svc, listed, "nodes")
		} else {
			kube.SetAddresses(svc, listed[3:], "lan")
		}
		r.must(r.api.Create(t.Context(), svc))
	}
	o := r.options
	o.API = interceptor.NewClient(r.api, interceptor.Funcs{List: r.list, SubResourceUpdate: r.update, SubResourcePatch: r.patch})
	o.Informers = noInformers{}
	change(&o)
	r.Detector = NewDetector(o)
	s := &snapshot.Snapshot{Config: lb.Config{Pools: []lb.Pool{{Nodes: &lb.NodePool{}}}}, Ready: map[lb.NodeName]bool{}}
	for i, name := range []lb.NodeName{"a", "b", "c"} {
		s.Objects.Nodes = append(s.Objects.Nodes, lb.Node{Name: name, Addresses: listed[i+1 : i+2], ExternalAddresses: listed[:1]})
		s.Objects.Voters = append(s.Objects.Voters, name)
		s.Ready[name] = true
	}
	r.Observe(s)
	go func() { _ = r.Start(t.Context()) }()
	synctest.Wait()
	r.reads.Store(0)
	return r
}

func parseAddresses(text string) (out []netip.Addr) {
	for item := range strings.SplitSeq(text, ",") {
		out = append(out, netip.MustParseAddr(item))
	}
	return out
}

func withDefaults(*Options) {}

func (r *replica) list(ctx context.Context, api client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
	if _, reports := into.(*v1beta1.ConfigurationStateList); reports {
		r.reads.Add(1)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Duration(r.readTime.Load())):
		}
	}
	if r.cutOff.Load() {
		return errors.New("no route to the API server")
	}
	return api.List(ctx, into, options...)
}

func (r *replica) admit(o client.Object) error {
	if _, isService := o.(*corev1.Service); !isService {
		return nil
	}
	r.writes.Add(1)
	time.Sleep(time.Duration(r.writeTime.Load()))
	if r.refuses.Load() {
		return errors.New("denied by a webhook")
	}
	return nil
}

func (r *replica) update(ctx context.Context, api client.Client, _ string, o client.Object, _ ...client.SubResourceUpdateOption) error {
	if err := r.admit(o); err != nil {
		return err
	}
	return api.Status().Update(ctx, o)
}

func (r *replica) patch(ctx context.Context, api client.Client, _ string, o client.Object, p client.Patch, _ ...client.SubResourcePatchOption) error {
	if err := r.admit(o); err != nil {
		return err
	}
	return api.Status().Patch(ctx, o, p)
}

// informerShows lets the informer show a report, whether the API server has it or not.
func (r *replica) informerShows(message silences) {
	state := &v1beta1.ConfigurationState{}
	state.Status.Node = &v1beta1.NodeReport{Silences: message}
	r.stateChanged(nil, state)
}

// speakersSay lets a and b write a report, and the informer show it.
func (r *replica) speakersSay(message silences) {
	r.store(message, "a", "b")
	r.informerShows(message)
}

func (r *replica) wantListed(after time.Duration, want string) {
	r.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	for name, want := range map[string]string{"nodes": want, "ordinary": "192.0.2.3"} {
		var svc corev1.Service
		r.must(r.api.Get(r.t.Context(), client.ObjectKey{Namespace: "other", Name: name}, &svc))
		if got := lb.JoinAddresses(kube.Ingress(&svc)); got != want {
			r.t.Errorf("Service %s has %s, want %s", name, got, want)
		}
	}
}

func TestAStandbyUnlistsADeadNode(t *testing.T) {
	for name, tc := range map[string]struct {
		change   func(*Options)
		want     string
		podReady bool
	}{
		"a standby":                {withDefaults, withoutC, false},
		"the leader":               {func(o *Options) { o.Leads = func() bool { return true } }, allListed, false},
		"--remove-dead-pods=false": {func(o *Options) { o.Pods = nil }, withoutC, true},
		"without the role for pods": {func(o *Options) {
			o.API = interceptor.NewClient(o.API.(client.WithWatch), interceptor.Funcs{List: forbidPods})
		}, withoutC, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startReplica(t, tc.change)
				r.speakersSay(cIsSilent)
				r.wantListed(time.Second, allListed)
				if r.Troubles()["c"] != silent {
					t.Errorf("troubles %v, want c silent", r.Troubles())
				}
				r.wantListed(leaderFirst, tc.want)
				r.wantReady(tc.podReady)
			})
		})
	}
}

func forbidPods(ctx context.Context, api client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
	if _, pods := into.(*corev1.PodList); pods {
		return clustertest.ErrNoRole
	}
	return api.List(ctx, into, options...)
}

func TestAStandbyThatReplaysOldReportsUnlistsNoNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		past := newThreeNodes(t, "", "ReplicaSet")
		past.store(cIsSilent, "a", "b")
		r := startReplica(t, func(o *Options) {
			current := o.Cache
			o.Cache = interceptor.NewClient(past.api, interceptor.Funcs{
				List: func(ctx context.Context, past client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
					if _, reports := into.(*v1beta1.ConfigurationStateList); reports {
						return past.List(ctx, into, options...)
					}
					return current.List(ctx, into, options...)
				},
			})
		})
		r.informerShows(cIsSilent)
		r.wantListed(10*time.Second, allListed)
		if len(r.Troubles()) > 0 {
			t.Errorf("troubles %v", r.Troubles())
		}
	})
}

func TestAStandbyThatMissedTheReturnOfANodeLeavesItListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startReplica(t, withDefaults)
		r.speakersSay(cIsSilent)
		synctest.Wait()
		r.cutOff.Store(true)
		r.store(nil, "a", "b")
		time.Sleep(time.Minute)
		r.cutOff.Store(false)
		r.wantListed(time.Minute, allListed)
	})
}

func TestTheReportsOfStoppedSpeakersStopCountingForLists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startReplica(t, withDefaults)
		r.speakersSay(cIsSilent)
		time.Sleep(time.Second)
		r.takeOverTheMark()
		time.Sleep(2 * reportLife)
		if len(r.Troubles()) > 0 {
			t.Errorf("troubles %v", r.Troubles())
		}
		r.reads.Store(0)
		time.Sleep(time.Hour)
		if n := r.reads.Load(); n > 0 {
			t.Errorf("%d lists at rest", n)
		}
	})
}

func TestAStandbyGivesUpOnRefusedWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var output strings.Builder
		r := startReplica(t, func(o *Options) {
			o.Logger = log.NewLogfmtLogger(log.NewSyncWriter(&output))
		})
		r.refuses.Store(true)
		r.speakersSay(cIsSilent)
		r.wantListed(time.Minute, allListed)
		if r.writes.Load() != maxAttempts || strings.Count(output.String(), "left to the leader") != 1 {
			t.Errorf("%d writes, and the log:\n%s", r.writes.Load(), &output)
		}
	})
}

// A report reaches the pods after one list, whatever the other consumer does at that moment.
func TestPodsNeverWaitForLists(t *testing.T) {
	const readTime = 100 * time.Millisecond
	for name, reportAt := range map[string]time.Duration{
		"nothing else happens":   300 * time.Millisecond,
		"the lists read":         readTime + 950*time.Millisecond,
		"the lists write slowly": 2 * time.Second,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startReplica(t, withDefaults)
				r.readTime.Store(int64(readTime))
				r.writeTime.Store(int64(2 * time.Second))
				r.speakersSay(cIsSilent)
				r.wantListed(readTime, allListed)
				r.wantReady(false)
				time.Sleep(reportAt - readTime)
				r.speakersSay(cIsBack)
				r.wantListed(readTime, allListed)
				r.wantReady(true)
				time.Sleep(time.Minute)
			})
		})
	}
}

func TestAStandbyLeavesTheLastAddressOfAFamily(t *testing.T) {
	got := withoutDead(parseAddresses("192.0.2.1,192.0.2.2,2001:db8::1"), parseAddresses("192.0.2.1,2001:db8::1"))
	if want := parseAddresses("192.0.2.2,2001:db8::1"); !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
