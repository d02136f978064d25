package rounds

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/report"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
)

// Each speaker, the controller and the plugin parse the objects for themselves. What the speakers
// together announce, and with which preference, is what the other two say.
func TestAllProgramsDecideFromTheSameFacts(t *testing.T) {
	worlds := uint64(1000)
	if testing.Short() {
		worlds = 150
	}
	marked := 0
	for seed := range worlds {
		w := drawWorld(seed)
		speakers := w.runSpeakers()
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w.checkController(t, speakers)
			if w.age == 0 { // the plugin sees one moment, and cannot know how long a sign has lasted
				w.checkPlugin(t, speakers)
			}
		})
		if t.Failed() {
			return
		}
		for _, s := range w.services {
			marked += len(speakers.lastChoices(s))
		}
	}
	if marked < int(worlds)/10 {
		t.Errorf("only %d nodes were the last choice for a Service", marked)
	}
}

// A node that is unfit for one Service marks the route of all Services with the same address.
func TestThePluginKnowsTheRoutesOfSharedAddresses(t *testing.T) {
	for seed := range uint64(50) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := drawWorld(seed)
			w.age = 0
			first := w.services[0].Service
			for i := range w.services {
				s := &w.services[i]
				s.Service.Request.HasSharingKey = true
				s.Service.Addresses = first.Addresses
				s.Service.LocalTraffic = false
				for j := range s.Endpoints {
					s.Endpoints[j].IPv6 = first.Addresses[0].Is6()
				}
			}
			w.checkPlugin(t, w.runSpeakers())
		})
	}
}

// world is a cluster whose nodes were all fit until they showed their signs.
type world struct {
	*rand.Rand
	objects  config.Objects
	services []plan.ServiceEndpoints
	reports  map[lb.NodeName]report.Node
	ready    map[lb.NodeName]bool
	// age is how long the signs have lasted.
	age time.Duration
}

// signsBegin is the time at which the nodes show their signs.
const signsBegin = time.Hour

func oneOf[T any](w *world, choices ...T) T { return choices[w.IntN(len(choices))] }

func drawWorld(seed uint64) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 6))}
	w.age = oneOf(w, 0, 0, fitness.NetworkGrace)
	w.drawNodes()
	w.objects.Pools = []v1beta1.IPAddressPool{{
		ObjectMeta: ours("blue"),
		Spec:       v1beta1.IPAddressPoolSpec{Addresses: []string{"192.0.2.0/24", "2001:db8:1::/64"}},
	}}
	for i := range 1 + w.IntN(2) {
		w.drawPeers(i)
		w.drawBGPAdvertisements(i)
	}
	if w.IntN(2) == 0 {
		for i, nodes := range w.drawGroups() {
			ad := v1beta1.L2Advertisement{ObjectMeta: ours(fmt.Sprint("lan-", i))}
			ad.Spec.NodeSelectors = nodes
			w.objects.L2Advertisements = append(w.objects.L2Advertisements, ad)
		}
	}
	for i := range 3 {
		w.drawService(i + 1)
	}
	return w
}

func (w *world) drawNodes() {
	w.reports = map[lb.NodeName]report.Node{}
	w.ready = map[lb.NodeName]bool{}
	evidence := func() fitness.Evidence {
		const works = fitness.Works
		return oneOf(w, works, works, works, works, fitness.Failed, fitness.Failed, fitness.LacksPodRoutes)
	}
	for i := range 2 + w.IntN(4) {
		name := lb.NodeName(fmt.Sprint("node-", i))
		w.objects.Nodes = append(w.objects.Nodes, lb.Node{
			Name:               name,
			Labels:             map[string]string{"name": string(name), "rack": fmt.Sprint(w.IntN(2))},
			Excluded:           w.IntN(10) == 0,
			NetworkUnavailable: w.IntN(6) == 0,
		})
		w.ready[name] = true
		w.reports[name] = report.Node{Signs: fitness.Signs{
			Proxy:      evidence().WithoutRoutes(),
			API:        fitness.Works,
			PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: evidence(), IPv6: evidence()},
		}}
	}
}

// drawGroups returns the nodeSelectors of some objects: one for all nodes, or one for each rack or
// node. Some racks or nodes may lack theirs.
func (w *world) drawGroups() (out [][]v1beta1.LabelSelector) {
	label := oneOf(w, "", "rack", "name")
	if label == "" {
		return [][]v1beta1.LabelSelector{nil}
	}
	var values []string
	for _, n := range w.objects.Nodes {
		values = append(values, n.Labels[label])
	}
	for _, value := range lb.SortedSet(values) {
		if w.IntN(6) > 0 {
			out = append(out, []v1beta1.LabelSelector{{MatchLabels: map[string]string{label: value}}})
		}
	}
	return out
}

// drawPeers adds peers with one router. Those of another call may be duplicates on some nodes.
func (w *world) drawPeers(set int) {
	gateway := &v1beta1.DefaultGateway{Within: []string{"198.51.100.0/24"}}
	spec := oneOf(w,
		v1beta2.BGPPeerSpec{PeerAddress: "198.51.100.1"},
		v1beta2.BGPPeerSpec{PeerAddress: "198.51.100.1", DualStackAddressFamily: true},
		v1beta2.BGPPeerSpec{PeerAddress: "2001:db8::1"},
		v1beta2.BGPPeerSpec{Interface: "eth1"},
		v1beta2.BGPPeerSpec{DefaultGateway: gateway},
	)
	spec.MyASN = 64512
	spec.PeerASN = 64513
	for i, nodes := range w.drawGroups() {
		peer := v1beta2.BGPPeer{ObjectMeta: ours(fmt.Sprintf("tor-%d-%d", set, i)), Spec: spec}
		peer.Spec.NodeSelectors = nodes
		peer.Spec.PasswordSecret.Name = oneOf(w, "", peer.Name)
		peer.Spec.BFDProfile = oneOf(w, "", "", "", "", "", "", "", "", "", "missing")
		w.objects.Peers = append(w.objects.Peers, peer)
	}
}

// drawBGPAdvertisements adds advertisements. They may contradict those of another call.
func (w *world) drawBGPAdvertisements(set int) {
	for i, nodes := range w.drawGroups() {
		w.objects.BGPAdvertisements = append(w.objects.BGPAdvertisements, v1beta1.BGPAdvertisement{
			ObjectMeta: ours(fmt.Sprintf("wan-%d-%d", set, i)),
			Spec: v1beta1.BGPAdvertisementSpec{
				NodeSelectors: nodes,
				LocalPref:     oneOf[uint32](w, 100, 100, 200),
				Peers:         oneOf(w, nil, nil, nil, []string{fmt.Sprintf("tor-%d-%d", set, i)}),
			},
		})
	}
}

func (w *world) drawService(i int) {
	address := netip.MustParseAddr(fmt.Sprint(oneOf(w, "192.0.2.", "192.0.2.", "2001:db8:1::"), i))
	s := plan.ServiceEndpoints{Service: lb.Service{
		Key:          lb.ServiceKey{Namespace: "default", Name: fmt.Sprint("svc-", i)},
		Addresses:    []netip.Addr{address},
		Pool:         "blue",
		LocalTraffic: w.IntN(3) == 0,
	}}
	for _, n := range w.objects.Nodes {
		if w.IntN(2) == 0 {
			s.Endpoints = append(s.Endpoints, lb.Endpoint{Node: n.Name, IPv6: address.Is6(), Serving: true})
		}
	}
	w.services = append(w.services, s)
}

// survey returns what an observer knows that has seen the signs from their beginning.
func (w *world) survey() outlook.Survey {
	var observer outlook.Observer
	in := outlook.Input{Nodes: w.objects.Nodes, Ready: w.ready, Reports: w.reports}
	observer.Observe(in, signsBegin)
	return observer.Observe(in, signsBegin+w.age)
}

// allSpeakers holds the decisions of each node.
type allSpeakers map[lb.NodeName]*decisions

func (w *world) runSpeakers() allSpeakers {
	out := allSpeakers{}
	for _, n := range w.objects.Nodes {
		out[n.Name] = w.runSpeaker(n.Name)
	}
	return out
}

// runSpeaker decides twice: before the signs, and with them.
func (w *world) runSpeaker(node lb.NodeName) *decisions {
	o := w.objects
	o.Node = node
	for _, name := range o.OwnPasswordSecrets() {
		secret := config.Secret{Name: name, Type: string(corev1.SecretTypeBasicAuth), Password: "hunter2"}
		o.Secrets = append(o.Secrets, secret)
	}
	c, _ := new(config.Keeper).Parse(o)
	view := plan.NewView(c, o.Nodes, nil)
	view.Node = node
	services := servicestore.Services{}
	for i, s := range w.services {
		services[s.Service.Key] = &w.services[i]
	}
	d := newDecisions(func(lb.ServiceKey, time.Duration) {}, func(lb.ServiceKey) bool { return false })

	available := view
	available.Nodes = slices.Clone(view.Nodes)
	for i := range available.Nodes {
		available.Nodes[i].NetworkUnavailable = false
	}
	d.history.record(services, time.Second)
	d.setView(available)
	d.decide(services)

	d.history.record(services, signsBegin+w.age)
	d.setView(view)
	d.setGrades(ownership.Grades{Grades: grading.Grades{Nodes: w.survey().Known, Gossips: true}})
	d.decide(services)
	return d
}

// owners returns the nodes that take themselves for the owner of a Service over layer 2.
func (all allSpeakers) owners(s plan.ServiceEndpoints) (out []lb.NodeName) {
	for _, node := range slices.Sorted(maps.Keys(all)) {
		if ownerOf(all[node].planner, s) == node {
			out = append(out, node)
		}
	}
	return out
}

func ownerOf(p *plan.Planner, s plan.ServiceEndpoints) lb.NodeName {
	return p.Layer2([]plan.ServiceEndpoints{s})[0].Owner(s.Service.Addresses[0])
}

// announcers returns what the speakers report about a Service.
func (all allSpeakers) announcers(s plan.ServiceEndpoints) (out []outlook.Announcer) {
	for _, node := range all.owners(s) {
		out = append(out, outlook.Announcer{Node: node})
	}
	for _, node := range slices.Sorted(maps.Keys(all)) {
		verdict := all[node].verdicts[s.Service.Key]
		if verdict.Advertises() {
			out = append(out, outlook.Announcer{Node: node, Peers: verdict.Peers()})
		}
	}
	return out
}

// lastChoices returns the nodes that have marked their routes for a Service.
func (all allSpeakers) lastChoices(s plan.ServiceEndpoints) (out []lb.NodeName) {
	for _, node := range slices.Sorted(maps.Keys(all)) {
		routes := all[node].verdicts[s.Service.Key].Routes
		if len(routes) > 0 && routes[0].Terminating {
			out = append(out, node)
		}
	}
	return out
}

func sameAs[T any](t *testing.T, what string, speakers, other T) {
	t.Helper()
	if diff := gocmp.Diff(speakers, other, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s (-speakers +other program):\n%s", what, diff)
	}
}

// checkPlanners compares the speakers with the view of another program.
func (w *world) checkPlanners(t *testing.T, speakers allSpeakers, view plan.View) {
	t.Helper()
	for _, s := range w.services {
		var owners []lb.NodeName
		for _, n := range view.Nodes {
			if ownerOf(diagnosis.PlannerOf(n.Name, view), s) == n.Name {
				owners = append(owners, n.Name)
			}
		}
		sameAs(t, fmt.Sprint("owners of ", s.Service.Key), speakers.owners(s), owners)
	}
}

func (w *world) checkController(t *testing.T, speakers allSpeakers) {
	t.Helper()
	c, _ := new(config.Keeper).Parse(w.objects.WithPlaceholderSecrets())
	survey := w.survey()
	view := survey.AddTo(plan.NewView(c, w.objects.Nodes, w.reports))
	w.checkPlanners(t, speakers, view)
	cluster := outlook.Cluster{Survey: survey, Config: c, Ready: w.ready, Planner: plan.New(view)}
	for _, s := range w.services {
		message := cluster.Judge(s, nil, speakers.announcers(s)).Message
		_, clause, _ := strings.Cut(message, "only the last choice: ")
		var named []lb.NodeName
		for _, n := range view.Nodes {
			if strings.Contains(clause, string(n.Name)) {
				named = append(named, n.Name)
			}
		}
		// The owner gets clients over layer 2, whatever its routes say.
		owners := speakers.owners(s)
		isOwner := func(node lb.NodeName) bool { return slices.Contains(owners, node) }
		marked := slices.DeleteFunc(speakers.lastChoices(s), isOwner)
		sameAs(t, fmt.Sprintf("last choices in the condition %q", message), marked, named)
	}
}

func (w *world) checkPlugin(t *testing.T, speakers allSpeakers) {
	t.Helper()
	cluster := diagnosis.Cluster{
		Objects: w.objects, Ready: w.ready, States: w.reports,
		Endpoints:  map[lb.ServiceKey][]lb.Endpoint{},
		Unreadable: []diagnosis.Unreadable{{Kind: "Pod"}, {Kind: "BGPSessionState"}},
	}
	for _, s := range w.services {
		cluster.Services = append(cluster.Services, diagnosis.Service{Service: s.Service})
		cluster.Endpoints[s.Service.Key] = s.Endpoints
	}
	d := diagnosis.New(cluster)
	w.checkPlanners(t, speakers, d.View)

	const format = "%s sends %s to %s with localPref %d, as the last choice: %t"
	var sent, listed []string
	for node, speaker := range speakers {
		for _, session := range speaker.routes.Sessions(speaker.planner.Peers()) {
			for _, r := range session.Routes {
				sent = append(sent, fmt.Sprintf(format, node, r.Prefix, session.Peer.Name, r.LocalPref, r.Terminating))
			}
		}
	}
	for _, r := range d.Routes().Routes {
		localPref := 100
		if strings.Contains(r.Attributes, "localPref 200") {
			localPref = 200
		}
		isLast := strings.Contains(r.Attributes, "last choice")
		for _, node := range r.Nodes {
			listed = append(listed, fmt.Sprintf(format, node, r.Prefix, r.Peer, localPref, isLast))
		}
	}
	sameAs(t, "routes", lb.SortedSet(sent), lb.SortedSet(listed))

	for i, s := range w.services {
		var named []lb.NodeName
		for _, n := range d.Why(cluster.Services[i]).Nodes {
			if strings.Contains(n.BGP, "last choice") {
				named = append(named, n.Node)
			}
		}
		sameAs(t, fmt.Sprint("last choices in why ", s.Service.Key), speakers.lastChoices(s), named)
	}
}
