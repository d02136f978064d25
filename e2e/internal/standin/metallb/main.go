// Command metallb stands in for MetalLB 0.16.2 in the tests. Towards the other speakers and the LAN
// it behaves like MetalLB's speaker in its default configuration: it uses the same gossip with the
// same key, chooses the same owner for each address, and answers ARP requests. It handles only IPv4
// and no BGP. As the controller, it only reports that it is healthy.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/herald-lb/herald/e2e/internal/arping"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	go reportHealth()
	if node := os.Getenv("METALLB_NODE_NAME"); node != "" {
		if err := announce(ctx, node); err != nil {
			log.Fatal(err)
		}
	}
	<-ctx.Done()
}

func reportHealth() {
	healthy := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	log.Fatal(http.ListenAndServe(":17472", healthy))
}

// speaker announces the addresses that its node owns.
type speaker struct {
	node     string
	members  *memberlist.Memberlist
	services corelisters.ServiceLister
	changed  chan struct{} // capacity 1; signals that the members or the Services have changed
	arp      *arping.Responder
	owned    atomic.Pointer[[]netip.Addr]
}

// announce runs a speaker until the context ends.
func announce(ctx context.Context, node string) error {
	s := &speaker{node: node, changed: make(chan struct{}, 1)}
	s.owned.Store(new([]netip.Addr))
	config, err := rest.InClusterConfig()
	if err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return err
	}
	if err := s.watchServices(ctx, client); err != nil {
		return err
	}
	if s.arp, err = arping.NewResponder("eth0"); err != nil {
		return err
	}
	answering := make(chan error, 1)
	go func() {
		answering <- s.arp.Run(ctx, func(a netip.Addr) bool { return slices.Contains(*s.owned.Load(), a) })
	}()
	if err := s.createMember(); err != nil {
		return err
	}
	for {
		if err := s.join(ctx, client); err != nil {
			log.Print(err)
		}
		select {
		case <-time.After(time.Second):
		case <-s.changed:
			s.update(ctx)
		case <-ctx.Done():
			return errors.Join(s.members.Leave(time.Second), s.members.Shutdown(), <-answering)
		}
	}
}

func (s *speaker) notify() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *speaker) watchServices(ctx context.Context, client kubernetes.Interface) error {
	factory := informers.NewSharedInformerFactory(client, 0)
	services := factory.Core().V1().Services()
	_, err := services.Informer().AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc: func(any) { s.notify() }, UpdateFunc: func(any, any) { s.notify() }, DeleteFunc: func(any) { s.notify() },
	})
	if err != nil {
		return err
	}
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	s.services = services.Lister()
	return nil
}

// createMember creates the gossip member, using memberlist's default LAN timing. The key is the
// SHA-256 sum of the secret.
func (s *speaker) createMember() error {
	secret, err := os.ReadFile(filepath.Join(os.Getenv("METALLB_ML_SECRET_KEY_PATH"), "secretkey"))
	if err != nil {
		return err
	}
	key := sha256.Sum256(secret)
	config := memberlist.DefaultLANConfig()
	config.Name = s.node
	config.SecretKey = key[:]
	config.Events = events{s}
	config.BindAddr, config.AdvertiseAddr = os.Getenv("METALLB_ML_BIND_ADDR"), os.Getenv("METALLB_ML_BIND_ADDR")
	s.members, err = memberlist.Create(config)
	return err
}

// join joins the speakers that are not members yet.
func (s *speaker) join(ctx context.Context, client kubernetes.Interface) error {
	pods, err := client.CoreV1().Pods("metallb-system").List(ctx, metav1.ListOptions{LabelSelector: os.Getenv("METALLB_ML_LABELS")})
	if err != nil {
		return fmt.Errorf("list the other speakers: %w", err)
	}
	for _, pod := range pods.Items {
		isMember := slices.ContainsFunc(s.members.Members(), func(n *memberlist.Node) bool { return n.Addr.String() == pod.Status.PodIP })
		if isMember || pod.Status.PodIP == "" || pod.DeletionTimestamp != nil {
			continue
		}
		if _, err := s.members.Join([]string{pod.Status.PodIP}); err != nil {
			log.Printf("join the speaker on %s: %v", pod.Spec.NodeName, err)
		}
	}
	return nil
}

// events notifies the speaker when members join or leave.
type events struct{ *speaker }

func (e events) NotifyJoin(*memberlist.Node)   { e.notify() }
func (e events) NotifyLeave(*memberlist.Node)  { e.notify() }
func (e events) NotifyUpdate(*memberlist.Node) { e.notify() }

// update chooses the owner of each address again, and announces the addresses that this node has
// gained.
func (s *speaker) update(ctx context.Context) {
	services, err := s.services.List(labels.Everything())
	if err != nil {
		log.Print(err)
		return
	}
	var owned []netip.Addr
	for _, address := range addresses(services) {
		if s.owner(address) == s.node {
			owned = append(owned, address)
		}
	}
	before := *s.owned.Swap(&owned)
	for _, address := range owned {
		if !slices.Contains(before, address) {
			go s.repeat(ctx, address)
		}
	}
}

// addresses returns the IPv4 addresses that the Services have on the LAN of the lab.
func addresses(services []*corev1.Service) (all []netip.Addr) {
	lan := netip.MustParsePrefix("192.168.10.0/24")
	for _, service := range services {
		for _, ingress := range service.Status.LoadBalancer.Ingress {
			if a, err := netip.ParseAddr(ingress.IP); err == nil && lan.Contains(a) {
				all = append(all, a)
			}
		}
	}
	return all
}

// owner returns the member with the lowest hash of member name and address.
func (s *speaker) owner(address netip.Addr) string {
	hash := func(n *memberlist.Node) []byte {
		sum := sha256.Sum256([]byte(n.Name + "#" + address.String()))
		return sum[:]
	}
	return slices.MinFunc(s.members.Members(), func(a, b *memberlist.Node) int { return bytes.Compare(hash(a), hash(b)) }).Name
}

// repeat sends gratuitous ARP packets for five seconds.
func (s *speaker) repeat(ctx context.Context, address netip.Addr) {
	for range 5 {
		if ctx.Err() != nil || !slices.Contains(*s.owned.Load(), address) {
			return
		}
		if err := s.arp.Announce(address); err != nil {
			log.Print(err)
		}
		time.Sleep(1100 * time.Millisecond)
	}
}
