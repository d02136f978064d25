package ipam_test

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// cluster uses an Allocator like the controller does, and stores the decisions in the status of the
// Services.
type cluster struct {
	allocator  *ipam.Allocator
	pools      []lb.Pool
	incomplete bool
	services   map[lb.ServiceKey]lb.Service
	reuseDelay time.Duration
	// last holds the latest decision for each Service.
	last map[lb.ServiceKey]lb.Decision
}

func newCluster() *cluster {
	return &cluster{
		allocator: ipam.NewAllocator(),
		services:  map[lb.ServiceKey]lb.Service{},
		last:      map[lb.ServiceKey]lb.Decision{},
	}
}

// assign assigns a Service and writes its status.
func (c *cluster) assign(svc lb.Service) lb.Decision {
	d := c.allocator.Assign(svc)
	c.write(svc, d)
	return d
}

func (c *cluster) write(svc lb.Service, d lb.Decision) {
	c.services[svc.Key], c.last[svc.Key] = withDecision(svc, d), d
}

func withDecision(svc lb.Service, d lb.Decision) lb.Service {
	svc.Addresses, svc.Pool, svc.OtherPools = d.Addresses, d.Pool, d.OtherPools
	return svc
}

// assignNewly assigns the waiting Services that got addresses, and returns their keys.
func (c *cluster) assignNewly() []lb.ServiceKey {
	keys := c.allocator.NewlyAssigned()
	for _, key := range keys {
		c.assign(c.services[key])
	}
	return keys
}

func (c *cluster) release(key lb.ServiceKey) {
	delete(c.services, key)
	delete(c.last, key)
	c.allocator.Release(key)
}

func (c *cluster) setPools(incomplete bool, pools ...lb.Pool) {
	c.pools, c.incomplete = pools, incomplete
	c.allocator.SetPools(pools, incomplete)
}

// restart simulates a restart of the controller: only the statuses of the Services survive.
func (c *cluster) restart(order []lb.Service) {
	c.allocator = ipam.NewAllocator()
	c.allocator.SetReuseDelay(c.reuseDelay)
	c.allocator.SetPools(c.pools, c.incomplete)
	c.allocator.Restore(order)
}

// inUse returns the assigned addresses.
func (c *cluster) inUse() (all []netip.Addr) {
	for _, key := range c.allocator.Services() {
		all = append(all, c.allocator.Addresses(key)...)
	}
	return all
}

// reserved returns the addresses that are reserved for deleted Services.
func (c *cluster) reserved() (all []netip.Addr) {
	byPool, _ := c.allocator.Reservations()
	for _, reservations := range byPool {
		for _, r := range reservations {
			all = append(all, r.Address)
		}
	}
	return all
}

// inOrder returns the Services in the order of assignment: Services with addresses first, and older
// Services before newer ones.
func (c *cluster) inOrder() []lb.Service {
	var all []lb.Service
	for _, svc := range c.services {
		all = append(all, svc)
	}
	slices.SortFunc(all, func(a, b lb.Service) int {
		if (len(a.Addresses) > 0) != (len(b.Addresses) > 0) {
			return len(b.Addresses) - len(a.Addresses)
		}
		return older(a, b)
	})
	return all
}

func older(a, b lb.Service) int {
	if c := a.Created.Compare(b.Created); c != 0 {
		return c
	}
	return a.Key.Compare(b.Key)
}

// describe formats a decision as the short text that the test cases expect.
func describe(d lb.Decision) string {
	text := string(d.Reason) + ": " + d.Message
	if _, why, ok := strings.Cut(d.Message, "Failed to allocate IP for"); ok {
		_, why, _ = strings.Cut(why, ": ")
		text = "pending: " + why
	}
	has := lb.JoinAddresses(d.Addresses) + " from " + string(d.Pool)
	switch {
	case len(d.Addresses) == 0:
	case d.Reason == lb.IPAllocated:
		text = "gets " + has
	case d.Reason == lb.IPKept:
		text = "keeps " + has
	default:
		text = "keeps " + has + ", but " + text
	}
	if _, why, ok := strings.Cut(strings.TrimPrefix(d.ClearMessage, "released "), ": "); ok {
		text += "; lost its addresses: " + why
	}
	return text
}

// Options for Services and pools.

func addrs(texts ...string) []netip.Addr {
	var all []netip.Addr
	for _, text := range texts {
		all = append(all, netip.MustParseAddr(text))
	}
	return all
}

func key(name string) lb.ServiceKey {
	if namespace, name, ok := strings.Cut(name, "/"); ok {
		return lb.ServiceKey{Namespace: namespace, Name: name}
	}
	return lb.ServiceKey{Namespace: "default", Name: name}
}

type serviceOption func(*lb.Service)

// service returns a Service with an IPv4 cluster IP. Its namespace is "default", unless the name
// has the form "namespace/name".
func service(name string, options ...serviceOption) lb.Service {
	svc := lb.Service{
		Key:          key(name),
		UID:          "uid-" + name,
		ClusterIPs:   addrs("10.96.0.10"),
		FamilyPolicy: lb.SingleStack,
		Ports:        ports("TCP/80"),
	}
	for _, option := range options {
		option(&svc)
	}
	return svc
}

func ports(texts ...string) []lb.Port {
	var all []lb.Port
	for _, text := range texts {
		var p lb.Port
		protocol, number, _ := strings.Cut(text, "/")
		if _, err := fmt.Sscan(number, &p.Number); err != nil {
			panic(err)
		}
		p.Protocol = protocol
		all = append(all, p)
	}
	return all
}

func created(second int) serviceOption {
	return func(s *lb.Service) { s.Created = time.Unix(int64(second), 0) }
}

func uid(uid string) serviceOption { return func(s *lb.Service) { s.UID = uid } }

func clusterIPs(policy lb.FamilyPolicy, texts ...string) serviceOption {
	return func(s *lb.Service) { s.FamilyPolicy, s.ClusterIPs = policy, addrs(texts...) }
}

func ipv6() serviceOption { return clusterIPs(lb.SingleStack, "fd00::10") }

func dual(policy lb.FamilyPolicy) serviceOption { return clusterIPs(policy, "10.96.0.10", "fd00::10") }

func requests(texts ...string) serviceOption {
	return func(s *lb.Service) { s.Request.Addresses = addrs(texts...) }
}

func requestsPool(name lb.PoolName) serviceOption {
	return func(s *lb.Service) { s.Request.Pool = name }
}

func invalidRequest() serviceOption {
	return func(s *lb.Service) { s.Request.InvalidReason = "the request is invalid" }
}

func shares(sharingKey string, on ...string) serviceOption {
	return func(s *lb.Service) {
		s.Request.SharingKey, s.Request.HasSharingKey, s.Ports = sharingKey, true, ports(on...)
	}
}

func local(selector string) serviceOption {
	return func(s *lb.Service) { s.LocalTraffic, s.PodSelector = true, selector }
}

func pods(selector string) serviceOption {
	return func(s *lb.Service) { s.PodSelector = selector }
}

func tier(name string) serviceOption {
	return func(s *lb.Service) { s.Labels = map[string]string{"tier": name} }
}

func has(texts ...string) serviceOption {
	return func(s *lb.Service) { s.Addresses = addrs(texts...) }
}

// foreign marks the addresses in the status as written by another load balancer.
func foreign(s *lb.Service) { s.Foreign = true }

// hasLost gives a Service an address from a pool named "lost".
func hasLost(text string) serviceOption {
	return func(s *lb.Service) { s.Addresses, s.Pool = addrs(text), "lost" }
}

type poolOption func(*lb.Pool)

// pool returns a pool with ranges such as "192.0.2.1-192.0.2.9", or single addresses.
func pool(name lb.PoolName, ranges ...string) lb.Pool {
	p := lb.Pool{Name: name, AutoAssign: true}
	for _, text := range ranges {
		first, last, ok := strings.Cut(text, "-")
		if !ok {
			last = first
		}
		p.Ranges = append(p.Ranges, lb.Range{First: netip.MustParseAddr(first), Last: netip.MustParseAddr(last)})
	}
	return p
}

func with(p lb.Pool, options ...poolOption) lb.Pool {
	for _, option := range options {
		option(&p)
	}
	return p
}

func onRequestOnly(p *lb.Pool) { p.AutoAssign = false }

func avoidingBuggyIPs(p *lb.Pool) { p.AvoidBuggyIPs = true }

func reservedForAll(p *lb.Pool) {
	p.ServiceAllocation = &lb.ServiceAllocation{AnyNamespace: true}
}

func priority(n int) poolOption {
	return func(p *lb.Pool) { p.ServiceAllocation.Priority = n }
}

func reservedFor(namespaces ...string) poolOption {
	return func(p *lb.Pool) { p.ServiceAllocation = &lb.ServiceAllocation{Namespaces: namespaces} }
}

func reservedForLabel(selector string, namespaces ...string) poolOption {
	return func(p *lb.Pool) {
		p.ServiceAllocation = &lb.ServiceAllocation{
			AnyNamespace: len(namespaces) == 0, Namespaces: namespaces,
			ServiceSelectors: lb.Selectors{lb.NewSelector(mustSelect(selector))},
		}
	}
}

func mustSelect(text string) labels.Selector {
	s, err := labels.Parse(text)
	if err != nil {
		panic(err)
	}
	return s
}

// A step of a scenario changes the cluster and checks the result.
type step func(t *testing.T, c *cluster)

func pools(pools ...lb.Pool) step {
	return func(_ *testing.T, c *cluster) { c.setPools(false, pools...) }
}

// poolsBesideInvalid sets the valid pools, and tells the Allocator that another pool is invalid.
func poolsBesideInvalid(pools ...lb.Pool) step {
	return func(_ *testing.T, c *cluster) { c.setPools(true, pools...) }
}

// assign assigns a Service. Unless the test sets addresses, the Service has the status that was
// last written for it.
func assign(svc lb.Service, want string) step {
	return func(t *testing.T, c *cluster) {
		t.Helper()
		if before, ok := c.services[svc.Key]; ok && svc.Addresses == nil && before.UID == svc.UID {
			svc.Addresses, svc.Pool = before.Addresses, before.Pool
		}
		if got := describe(c.assign(svc)); got != want {
			t.Errorf("%s\n got %s\nwant %s", svc.Key, got, want)
		}
	}
}

// assignUnwritten assigns a Service without writing its status.
func assignUnwritten(svc lb.Service, want string) step {
	return func(t *testing.T, c *cluster) {
		t.Helper()
		if got := describe(c.allocator.Assign(svc)); got != want {
			t.Errorf("%s\n got %s\nwant %s", svc.Key, got, want)
		}
		c.services[svc.Key] = svc
	}
}

func release(name string) step {
	return func(_ *testing.T, c *cluster) { c.release(key(name)) }
}

// restart creates a new Allocator from the status of these Services.
func restart(services ...lb.Service) step {
	return func(_ *testing.T, c *cluster) { c.restart(services) }
}

// nowServed checks that exactly the named waiting Services got addresses, in the given order.
func nowServed(names ...string) step {
	return func(t *testing.T, c *cluster) {
		t.Helper()
		var got []string
		for _, k := range c.assignNewly() {
			got = append(got, strings.TrimPrefix(k.String(), "default/"))
		}
		if !slices.Equal(got, names) {
			t.Errorf("newly assigned: got %q, want %q", got, names)
		}
	}
}

// is returns a step that checks the latest decision for a Service.
func is(name, want string) step {
	return func(t *testing.T, c *cluster) {
		t.Helper()
		if got := describe(c.last[key(name)]); got != want {
			t.Errorf("%s\n got %s\nwant %s", name, got, want)
		}
	}
}

// scenario is a test case with several steps.
type scenario struct {
	name  string
	steps []step
}

func run(t *testing.T, scenarios []scenario) {
	t.Helper()
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			c := newCluster()
			for _, step := range s.steps {
				step(t, c)
			}
		})
	}
}
