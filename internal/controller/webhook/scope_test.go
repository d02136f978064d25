package webhook

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestTheScopeHidesNoFinding(t *testing.T) {
	histories, narrowed := 300, 0
	if testing.Short() {
		histories = 30
	}
	for seed := range uint64(histories) {
		random := rand.New(rand.NewPCG(seed, 0))
		var c cluster
		var history []string
		c.objects.Nodes = []lb.Node{{Name: "a"}}
		c.objects.NodeNetworks = map[lb.NodeName][]lb.Network{
			"a": {{Link: "eth0", Addr: netip.MustParsePrefix("10.0.0.0/22")}},
		}
		for range 40 {
			text := pick(random, "update ", "update ", "update ", "delete ") + randomManifest(random)
			r, req := c.request(t, "metallb-system", text)
			labels := pick(random, `"labels":{"team":"a"},`, "")
			req.Object.Raw = bytes.Replace(req.Object.Raw, []byte(`"name"`), []byte(labels+`"name"`), 1)
			want, err := r.respond(t.Context(), req, true)
			if diff := cmp.Diff(want, r.Handle(t.Context(), req)); diff != "" || err != nil {
				t.Fatalf("%s\nthen %s: error %v (-full +scope):\n%s", strings.Join(history, "\n"), text, err, diff)
			}
			next := change{kind: r.kind, name: req.Name}
			if req.Object.Raw != nil {
				next.object, _ = r.kind.decode(req.Object.Raw)
			}
			if len(next.scope(c.objects).Pools) < len(c.objects.Pools) {
				narrowed++
			}
			bypassesWebhook := random.IntN(5) == 0
			if want.Allowed || bypassesWebhook {
				history = append(history, text)
				c.store(next)
			}
		}
	}
	if narrowed < 5*histories {
		t.Errorf("only %d changes had a smaller scope", narrowed)
	}
}

func TestTheScopeHasOnlyWhatAChangeCanAffect(t *testing.T) {
	c := withPools(t, 20, advertisementsOfOnePool["BGP"]).with(t, allL2)
	c.objects.Pools[19].Status.AssignedIPv4 = 1
	for manifest, want := range map[string]string{
		"IPAddressPool new: {addresses: [192.0.2.0/24]}": "p19 all",
		"IPAddressPool p1: {addresses: [10.0.2.0/24]}":   "p1 p2 p19 all p1",
		"BGPAdvertisement p3: {ipAddressPools: [p4]}":    "p3 p4 p19 all p3 p4",
	} {
		k, raw := parse(t, manifest)
		object, _ := k.decode(raw)
		var names []string
		for ref := range (change{k, object.GetName(), object}).scope(c.objects).All() {
			names = append(names, ref.Name)
		}
		if got := strings.Join(names, " "); got != want {
			t.Errorf("%s: got %q, want %q", manifest, got, want)
		}
	}
}

// An invalid object counts with its last valid version, which can name other pools and ranges.
func TestAnInvalidObjectNeedsAFullReview(t *testing.T) {
	c := withPools(t, 5, advertisementsOfOnePool["BGP"])
	k, raw := parse(t, "IPAddressPool new: {addresses: [192.0.2.0/24]}")
	object, _ := k.decode(raw)
	next := change{k, object.GetName(), object}
	for ref, other := range c.objects.All() {
		conditions := kube.ConditionsOf(other)
		*conditions = []metav1.Condition{{Type: kube.ConditionValid, Status: metav1.ConditionFalse}}
		if got := len(next.scope(c.objects).Pools); got != 5 {
			t.Errorf("%v is invalid, and the review has %d of 5 pools", ref, got)
		}
		*conditions = nil
	}
	if got := len(next.scope(c.objects).Pools); got != 0 {
		t.Errorf("all objects are valid, and the review has %d pools", got)
	}
}

// store applies a change, and writes the statuses as the controller would.
func (c *cluster) store(next change) {
	var keeper config.Keeper
	keeper.Parse(c.objects)
	c.objects = next.kind.replace(c.objects, next.name, next.object)
	_, problems := keeper.Parse(c.objects)
	texts := keeper.LastValid(c.objects)
	for ref, object := range c.objects.All() {
		valid := metav1.Condition{Type: kube.ConditionValid, Status: metav1.ConditionTrue}
		if len(lb.DetailsOf(problems, ref)) > 0 {
			valid.Status = metav1.ConditionFalse
		}
		*kube.ConditionsOf(object) = []metav1.Condition{valid}
		config.SetLastValid(object, texts[ref])
	}
}

func randomManifest(r *rand.Rand) string {
	name := func() string { return fmt.Sprint("n", r.IntN(5)) }
	addresses := func() string {
		return fmt.Sprintf(pick(r, "10.0.%d.0/24", "10.0.%d.16/28", "'fd00:%d::/120'"), r.IntN(8))
	}
	pools := "ipAddressPools: [" + pick(r, name(), name(), name(), name()+", "+name(), "") + "]" +
		pick(r, "", "", "", "", ", ipAddressPoolSelectors: [{matchLabels: {team: a}}]")
	switch kind := r.IntN(60); {
	case kind == 0:
		return "IPAddressPool " + name() + ": {followNetwork: [{hosts: [0.0.0.20-0.0.0.30]}]}"
	case kind == 1:
		return peer
	case kind < 30:
		return "IPAddressPool " + name() + ": {addresses: [" + addresses() + pick(r, "", ", "+addresses()) + "]}"
	case kind < 42:
		return "L2Advertisement " + name() + ": {" + pools + pick(r, "", "", ", interfaces: [eth1]") + "}"
	}
	fields := pick(r, "", "", ", localPref: 1", ", aggregationLength: 24", ", peers: [tor]")
	return "BGPAdvertisement " + name() + ": {" + pools + fields + "}"
}

func pick(r *rand.Rand, texts ...string) string { return texts[r.IntN(len(texts))] }
