package config_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

type object[T any] interface {
	*T
	metav1.Object
}

// store parses the objects and writes status.lastValid of each of them, like the controller.
func store(controller *config.Keeper, o config.Objects) config.Objects {
	o.Node = ""
	controller.Parse(o)
	texts := controller.LastValid(o)
	o.Pools = stored(texts, "IPAddressPool", o.Pools)
	o.L2Advertisements = stored(texts, "L2Advertisement", o.L2Advertisements)
	o.Peers = stored(texts, "BGPPeer", o.Peers)
	o.BGPAdvertisements = stored(texts, "BGPAdvertisement", o.BGPAdvertisements)
	o.BFDProfiles = stored(texts, "BFDProfile", o.BFDProfiles)
	o.Communities = stored(texts, "Community", o.Communities)
	return o
}

func stored[T any, P object[T]](texts map[lb.ObjectRef]string, kind string, items []T) []T {
	items = slices.Clone(items)
	for i := range items {
		o := P(&items[i])
		config.SetLastValid(o, texts[lb.ObjectRef{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}])
	}
	return items
}

// change returns the objects after a random change: some are created, some deleted, and some get a
// new spec.
func change(r *rand.Rand, before config.Objects) config.Objects {
	after := randomObjects(r)
	after.Pools = changed(r, before.Pools, after.Pools)
	after.L2Advertisements = changed(r, before.L2Advertisements, after.L2Advertisements)
	after.Peers = changed(r, before.Peers, after.Peers)
	after.BGPAdvertisements = changed(r, before.BGPAdvertisements, after.BGPAdvertisements)
	after.BFDProfiles = changed(r, before.BFDProfiles, after.BFDProfiles)
	after.Communities = changed(r, before.Communities, after.Communities)
	after.Secrets = before.Secrets
	return after
}

func changed[T any, P object[T]](r *rand.Rand, before, after []T) []T {
	for i := range after {
		now := P(&after[i])
		now.SetUID(types.UID(fmt.Sprint(r.Uint64())))
		now.SetGeneration(1)
		for j := range before {
			old := P(&before[j])
			switch {
			case old.GetName() != now.GetName() || r.IntN(10) == 0: // another object, or deleted and created again
			case r.IntN(2) == 0:
				after[i] = before[j]
			default:
				now.SetUID(old.GetUID())
				now.SetGeneration(old.GetGeneration() + 1)
				now.SetCreationTimestamp(old.GetCreationTimestamp())
				config.SetLastValid(now, lastValid(old))
			}
		}
	}
	return after
}

func lastValid(o metav1.Object) string {
	return reflect.ValueOf(o).Elem().FieldByName("Status").FieldByName("LastValid").String()
}

// onceValid removes the BGPAdvertisements that were never valid. Such advertisements can still be
// in use for some of their pools.
func onceValid(c lb.Config, o config.Objects) lb.Config {
	c.BGPAdvertisements = slices.DeleteFunc(slices.Clone(c.BGPAdvertisements), func(used lb.BGPAdvertisement) bool {
		return slices.ContainsFunc(o.BGPAdvertisements, func(ad v1beta1.BGPAdvertisement) bool {
			return ad.Name == used.Name && !strings.Contains(ad.Status.LastValid, `"spec"`)
		})
	})
	return c
}

// A process that has just started uses the same configuration as a process that has seen all
// changes. The comparison leaves out BGPAdvertisements that were never valid. Such an advertisement
// may select a deleted pool by its labels. A running process remembers these labels. A restarted
// process reads them from status.lastValid, where they are stored only for advertisements that have
// been valid.
func TestRestartedProcessDecidesLikeOthers(t *testing.T) {
	replaced := 0
	runs := rounds
	if testing.Short() {
		runs /= 10
	}
	for seed := range uint64(runs) {
		r := rand.New(rand.NewPCG(seed, 5))
		var controller, running config.Keeper
		o := randomObjects(r)
		o.Secrets = []config.Secret{{Name: "secret-0", Type: "kubernetes.io/basic-auth", Password: "a"}}
		node := pick[lb.NodeName](r, "", "node-0")
		for step := range 12 {
			o = change(r, o)
			o.Node, o.RecordedPools = node, []string{"pool-0", "pool-1", "pool-2", "pool-3"}
			running.Parse(o) // before the controller has stored anything
			o = store(&controller, o)
			o.Node = node
			want, wantProblems := running.Parse(o)
			var restarted config.Keeper
			got, problems := restarted.Parse(o)
			if diff := cmp.Diff(parts(onceValid(want, o)), parts(onceValid(got, o)), byValue); diff != "" {
				t.Fatalf("seed %d, step %d: configuration (-running +restarted):\n%s", seed, step, diff)
			}
			if diff := cmp.Diff(wantProblems, problems); diff != "" {
				t.Fatalf("seed %d, step %d: problems (-running +restarted):\n%s", seed, step, diff)
			}
			if current, _ := config.Parse(o); !got.Equal(current) {
				replaced++
			}
		}
	}
	if replaced < runs {
		t.Errorf("last valid versions were in use only %d times", replaced)
	}
}

func TestRestartWithInvalidObjects(t *testing.T) {
	var controller config.Keeper
	o := store(&controller, bgpObjects())
	o.L2Advertisements = []v1beta1.L2Advertisement{l2("lan", v1beta1.L2AdvertisementSpec{})}
	o = store(&controller, o)
	o.Pools[0].Spec.Addresses = []string{"nonsense"}
	o.L2Advertisements[0].Spec.NodeSelectors = invalidSelector()
	o.Peers[0].Spec.PeerAddress = "nonsense"
	o.BGPAdvertisements[0].Spec.NodeSelectors = invalidSelector()
	o.BFDProfiles, o.Communities = nil, nil
	for name, objects := range map[string]config.Objects{"before the controller has seen the mistakes": o, "after it has seen the mistakes": store(&controller, o)} {
		var restarted config.Keeper
		c, problems := restarted.Parse(objects)
		if len(c.Pools) != 1 || len(c.L2Advertisements) != 1 || len(c.Peers) != 1 || len(c.BGPAdvertisements) != 1 || c.PoolsIncomplete {
			t.Fatalf("%s: in use %+v; problems %v", name, c, problems)
		}
		if c.Peers[0].BFD == nil || c.Peers[0].Password != "hunter2" || c.BGPAdvertisements[0].Attributes.Communities[0] != 64512<<16|100 {
			t.Errorf("%s: references are missing: %+v %+v", name, c.Peers[0], c.BGPAdvertisements[0])
		}
	}
}

// A process may miss a short-lived valid version that the controller saw, or the other way round.
// In both cases, the stored version wins.
func TestStoredVersionReplacesMemory(t *testing.T) {
	var running config.Keeper
	blue := pool("blue", "192.0.2.0/24")
	blue.Generation = 1
	running.Parse(config.Objects{Pools: []v1beta1.IPAddressPool{blue}})
	blue.Generation, blue.Spec.Addresses = 3, []string{"nonsense"}
	for _, tc := range []struct{ text, want string }{
		{"", "192.0.2.0"},
		{`{"generation":2,"spec":{"addresses":["198.51.100.0/24"]}}`, "192.0.2.0"},
		{`{"generation":3,"spec":{"addresses":["198.51.100.0/24"]}}`, "198.51.100.0"},
		{`{"generation":3}`, ""},
	} {
		blue.Status.LastValid = tc.text
		c, _ := running.Parse(config.Objects{Pools: []v1beta1.IPAddressPool{blue}})
		var got string
		if len(c.Pools) > 0 {
			got = c.Pools[0].Ranges[0].First.String()
		}
		if got != tc.want {
			t.Errorf("status.lastValid %q: the pool starts at %q, want %q", tc.text, got, tc.want)
		}
	}
}

// The controller does not read Secrets, so it stores a version as valid even if its Secret is
// missing. A running speaker must then keep using the previous version, which it still has in memory.
func TestSessionSurvivesChangeToMissingSecret(t *testing.T) {
	var controller, running config.Keeper
	o := store(&controller, bgpObjects())
	running.Parse(o)
	o.Peers[0].Spec.PasswordSecret.Name = "missing"
	o.Peers[0].Generation++
	withSecret := o
	withSecret.Secrets = append(slices.Clone(o.Secrets), config.Secret{Name: "missing", Type: "kubernetes.io/basic-auth", Password: "unknown"})
	o.Peers = store(&controller, withSecret).Peers
	for range 2 {
		if c, problems := running.Parse(o); len(c.Peers) != 1 || c.Peers[0].Password != "hunter2" || len(problems) != 1 {
			t.Errorf("peers in use: %+v; problems: %v", c.Peers, problems)
		}
	}
}

// An invalid change of a BGPPeer may also change passwordSecret or select other nodes. The last
// valid version still needs the original Secret.
func TestSessionWithSecretSurvivesRestart(t *testing.T) {
	for name, change := range map[string]func(*v1beta2.BGPPeerSpec){
		"the same Secret": func(*v1beta2.BGPPeerSpec) {},
		"no Secret":       func(s *v1beta2.BGPPeerSpec) { s.PasswordSecret.Name = "" },
		"another Secret":  func(s *v1beta2.BGPPeerSpec) { s.PasswordSecret.Name = "other" },
		"other nodes": func(s *v1beta2.BGPPeerSpec) {
			s.NodeSelectors = []v1beta1.LabelSelector{{MatchLabels: map[string]string{"zone": "z2"}}}
		},
	} {
		var controller, restartedController, restartedSpeaker config.Keeper
		o := store(&controller, bgpObjects().WithPlaceholderSecrets())
		o.Peers[0].Spec.PeerAddress = "nonsense"
		o.Peers[0].Generation++
		change(&o.Peers[0].Spec)
		o = store(&controller, o.WithPlaceholderSecrets())

		if c, _ := restartedController.Parse(o.WithPlaceholderSecrets()); len(c.Peers) != 1 {
			t.Errorf("%s: the controller uses the peers %+v", name, c.Peers)
		}
		o.Node = "a"
		o.Secrets = slices.DeleteFunc(bgpObjects().Secrets, func(s config.Secret) bool { return !slices.Contains(o.OwnPasswordSecrets(), s.Name) })
		if c, _ := restartedSpeaker.Parse(o); len(c.Peers) != 1 || c.Peers[0].Password != "hunter2" {
			t.Errorf("%s: the speaker uses the peers %+v", name, c.Peers)
		}
	}
}

func TestOnlyAValidChangeMovesAnObjectToOtherNodes(t *testing.T) {
	elsewhere := []v1beta1.LabelSelector{{MatchLabels: map[string]string{"zone": "z2"}}}
	for name, tc := range map[string]struct {
		address, community string
		localPref          uint32
		want               int // of each kind
	}{"valid": {"192.0.2.1", "web", 100, 0}, "invalid": {"nonsense", "unknown", 100, 1}, "conflicting": {"192.0.2.2", "web", 200, 1}} {
		var controller, running, restarted config.Keeper
		o := bgpObjects()
		o.Nodes = append(o.Nodes, node("b", "zone=z2"))
		o.Peers = append(o.Peers, peer("there", "192.0.2.2", spec(func(s *v1beta2.BGPPeerSpec) { s.NodeSelectors = elsewhere })))
		o.BGPAdvertisements = append(o.BGPAdvertisements, bgp("there", v1beta1.BGPAdvertisementSpec{NodeSelectors: elsewhere, LocalPref: 100}))
		o.BGPAdvertisements[0].Spec.LocalPref = 100
		o = store(&controller, o)
		o.Node = "a"
		running.Parse(o)
		peer, ad := &o.Peers[0], &o.BGPAdvertisements[0]
		peer.Generation, peer.Spec.NodeSelectors, peer.Spec.PeerAddress = peer.Generation+1, elsewhere, tc.address
		peer.Spec.PasswordSecret.Name = "of-the-other-nodes"
		ad.Generation, ad.Spec.NodeSelectors, ad.Spec.Communities = ad.Generation+1, elsewhere, []string{tc.community}
		ad.Spec.LocalPref = tc.localPref
		check := func(when string, k *config.Keeper, o config.Objects) {
			o.Node, o.Secrets = "a", bgpObjects().Secrets
			c, problems := k.Parse(o)
			problems = k.OwnProblems(o, problems)
			c.Peers = slices.DeleteFunc(c.Peers, func(p lb.Peer) bool { return !slices.Contains(p.Nodes, "a") })
			c.BGPAdvertisements = slices.DeleteFunc(c.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool {
				return !slices.Contains(ad.Nodes, "a")
			})
			if len(c.Peers) != tc.want || len(c.BGPAdvertisements) != tc.want || len(problems) != 2*tc.want {
				t.Errorf("%s change, %s: peers %+v, advertisements %+v, problems %v", name, when, c.Peers, c.BGPAdvertisements, problems)
			}
		}
		check("before the controller has seen it", &running, o)
		o = store(&controller, o.WithPlaceholderSecrets())
		check("after the controller has seen it", &running, o)
		check("after a restart", &restarted, o)
	}
}

func TestChanged(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1beta1.IPAddressPool)
		want   bool
	}{
		"the spec":               {func(p *v1beta1.IPAddressPool) { p.Generation++ }, true},
		"only the spec":          {func(p *v1beta1.IPAddressPool) { p.Spec.Addresses = []string{"192.0.2.0/25"} }, true},
		"the UID":                {func(p *v1beta1.IPAddressPool) { p.UID = "recreated" }, true},
		"the labels":             {func(p *v1beta1.IPAddressPool) { p.Labels = map[string]string{"a": "b"} }, true},
		"the annotation routed":  {func(p *v1beta1.IPAddressPool) { p.Annotations = map[string]string{config.RoutedAnnotation: "true"} }, true},
		"the last valid version": {func(p *v1beta1.IPAddressPool) { p.Status.LastValid = "{}" }, true},
		"the rest of the status": {func(p *v1beta1.IPAddressPool) { p.Status.AssignedIPv4++ }, false},
	} {
		before, after := pool("blue", "192.0.2.0/24"), pool("blue", "192.0.2.0/24")
		tc.change(&after)
		if got := config.Changed(&before, &after, nil); got != tc.want {
			t.Errorf("after a change of %s, Changed returns %t, want %t", name, got, tc.want)
		}
	}
	if config.Changed(&corev1.Namespace{}, &corev1.Namespace{}, nil) || config.Changed(&corev1.Secret{}, &corev1.Secret{}, nil) {
		t.Error("Changed returns true for objects without status.lastValid")
	}
	if blue := pool("blue", "192.0.2.0/24"); !config.Changed(nil, &blue, nil) || !config.Changed(&blue, nil, nil) {
		t.Error("a new or deleted object does not count as changed")
	}
}

func TestPasswordsAreNotStored(t *testing.T) {
	withPassword := spec(func(s *v1beta2.BGPPeerSpec) { s.Password = "hunter3" })
	o := bgpObjects()
	o.Peers = append(o.Peers, peer("spine", "192.0.2.2", withPassword))
	var controller config.Keeper
	o = store(&controller, o)
	for _, p := range o.Peers {
		if strings.Contains(p.Status.LastValid, "hunter") {
			t.Errorf("%s: the password is stored: %s", p.Name, p.Status.LastValid)
		}
	}
	o.Peers[1].Spec.PeerAddress, o.Peers[1].Spec.Password = "nonsense", "hunter4"
	var restarted config.Keeper
	for name, tc := range map[string]struct {
		keeper *config.Keeper
		want   lb.Secret
	}{"a running process remembers the password": {&controller, "hunter3"}, "a restarted process uses the current password": {&restarted, "hunter4"}} {
		c, _ := tc.keeper.Parse(o)
		if len(c.Peers) != 2 || c.Peers[0].Password != tc.want {
			t.Errorf("%s: peers %+v", name, c.Peers)
		}
	}
}

// FuzzLastValid puts arbitrary text into status.lastValid of valid and invalid objects.
func FuzzLastValid(f *testing.F) {
	for _, seed := range []string{
		"", "{}", "nonsense", `{"generation":"1"}`, `{"generation":1,"spec":[]}`, `{"spec":{"addresses":["192.0.2.0/33"]}}`,
		`{"spec":{"bfdProfile":"fast","password":"x"},"bfdProfiles":{"fast":null}}`, `{"spec":{"communities":["web"]},"communities":{"web":""}}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		o := bgpObjects()
		want, _ := config.Parse(o)
		o.Pools[0].Status.LastValid, o.Peers[0].Status.LastValid, o.BGPAdvertisements[0].Status.LastValid = text, text, text
		o.BFDProfiles[0].Status.LastValid, o.Communities[0].Status.LastValid = text, text
		var keeper config.Keeper
		if got, problems := keeper.Parse(o); len(problems) > 0 || !got.Equal(want) {
			t.Errorf("with valid objects: %s%v", cmp.Diff(parts(onceValid(want, o)), parts(onceValid(got, o)), byValue), problems)
		}
		o.Pools[0].Spec.Addresses, o.Peers[0].Spec.PeerAddress = nil, ""
		o.BGPAdvertisements[0].Spec.Communities, o.BFDProfiles, o.Communities = []string{"gone"}, nil, nil
		var restarted config.Keeper
		restarted.Parse(o)
	})
}
