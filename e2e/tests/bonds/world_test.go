//go:build e2e

package bonds

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// begin returns the context of a test, with a generous timeout. If the test fails, the last lines
// of the logs are printed.
func begin(t *testing.T) context.Context {
	t.Helper()
	if skipReason != "" {
		t.Skip(skipReason)
	}
	return herald.BeginWith(t, func(ctx context.Context) {
		logs, _ := cluster.Exec(ctx, lab.Control, "sh", "-c", "tail -n 30 "+guestFile("*.log")+" "+cluster.LogFile(lab.Control, "guest"))
		t.Log(logs)
	})
}

// rankedAs returns the first address, counting up from start, for which the nodes rank in the given
// order, best first.
func rankedAs(start string, nodes []lab.Host) netip.Addr {
	for address := netip.MustParseAddr(start); ; address = address.Next() {
		if slices.Equal(herald.Ranking(address, nodes), nodes) {
			return address
		}
	}
}

// service creates a Service with an IPv4 and an IPv6 address in a network. It picks the first
// addresses, counting up from start, for which the nodes rank in the given order. The Service is
// deleted after the test.
func service(ctx context.Context, t *testing.T, network, start int, nodes ...lab.Host) []netip.Addr {
	t.Helper()
	v4, v6 := rankedAs(fmt.Sprintf("192.168.%d.%d", network, start), nodes), rankedAs(fmt.Sprintf("fd00:%d::%d", network, start), nodes)
	svc := herald.WebService("", v4, v6)
	svc.GenerateName = "web-"
	services := cluster.Client().CoreV1().Services("default")
	svc, err := services.Create(ctx, svc, metav1.CreateOptions{})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), svc.Name, metav1.DeleteOptions{})) })
	addresses, err := herald.AwaitAddresses(ctx, cluster, "default", svc.Name, 2)
	must.Succeed(t, err)
	return addresses
}

// inject runs the fault command in the guest. The returned function runs the repair command. If
// nobody calls it, the test's cleanup does.
func inject(ctx context.Context, t *testing.T, fault, repair string) func() {
	t.Helper()
	once := sync.OnceValue(func() error { _, err := inGuest(context.Background(), repair); return err })
	t.Cleanup(func() { must.Succeed(t, once()) })
	_, err := inGuest(ctx, fault)
	must.Succeed(t, err)
	return func() { t.Helper(); must.Succeed(t, once()) }
}

// unplug disables switch ports, so that the links of a node lose their carrier. The returned
// function enables the ports again.
func unplug(ctx context.Context, t *testing.T, node lab.Host, links ...string) func() {
	t.Helper()
	loop := fmt.Sprintf("for link in %s; do ip link set %s-$link", strings.Join(links, " "), node)
	return inject(ctx, t, loop+" down; done", loop+" up; done")
}

// claim is an ARP packet or a neighbor advertisement that the client has received for an address.
type claim struct {
	link       string // the client's link, for example eth1.100 for a frame on eth1 with the tag 100
	mac        string
	gratuitous bool
}

// macOf returns the MAC address of a link of a node. A VLAN interface has the MAC address of its
// parent.
func macOf(node lab.Host, link string) string {
	return "02:00:00:00:" + map[string]string{"bond0": "00", "br0": "01", "eth3": "03"}[link] + ":0" + strings.TrimPrefix(string(node), "node")
}

var (
	claimed    = regexp.MustCompile(`(?:Reply|tell|advertisement, length \d+, tgt is) ([0-9a-f.:]+)`)
	vlanTag    = regexp.MustCompile(`vlan (\d+)`)
	macAddress = regexp.MustCompile(`\b(?:[0-9a-f]{2}:){5}[0-9a-f]{2}\b`)
)

// recording is a position in the output of tcpdump, for each physical link of the client.
type recording map[string]int

// record returns a recording that starts now.
func record(t *testing.T) recording {
	t.Helper()
	return recording{"eth1": len(frames(t, "eth1")), "eth2": len(frames(t, "eth2"))}
}

// frames returns what tcpdump has printed for each frame on a link of the client.
func frames(t *testing.T, link string) []string {
	t.Helper()
	text, err := os.ReadFile(guestFile(link + ".frames"))
	must.Succeed(t, err)
	lines := strings.Split(strings.ReplaceAll(string(text), "\n\t", " "), "\n")
	return lines[:len(lines)-1] // the last line is incomplete or empty
}

// claims returns the claims for an address since the start of the recording.
func (r recording) claims(t *testing.T, address netip.Addr) (claims []claim) {
	t.Helper()
	for link, start := range r {
		for _, frame := range frames(t, link)[start:] {
			if m := claimed.FindStringSubmatch(frame); m == nil || m[1] != address.String() {
				continue
			}
			macs := macAddress.FindAllString(frame, -1) // source, destination, and the MAC addresses in the payload
			c := claim{link: link, mac: macs[len(macs)-1]}
			if strings.HasPrefix(macs[1], "ff:") || strings.HasPrefix(macs[1], "33:33:") {
				c.mac, c.gratuitous = macs[0], true
			}
			if m := vlanTag.FindStringSubmatch(frame); m != nil {
				c.link += "." + m[1]
			}
			claims = append(claims, c)
		}
	}
	return claims
}

// answerTime is how long the function "ask" waits for further answers.
const answerTime = 500 * time.Millisecond

// ask sends one request for each address from a link of the client. For each address, the client
// must receive exactly the wanted answers, counted over all its links.
func ask(ctx context.Context, t *testing.T, link string, addresses []netip.Addr, wanted ...claim) error {
	t.Helper()
	r := record(t)
	var all errgroup.Group
	for _, a := range addresses {
		request := fmt.Sprintf("arping -b -c 1 -w 1 -I %s %s", link, a)
		if a.Is6() {
			request = fmt.Sprintf("ndisc6 -1 -r 1 -w 1 %s %s", a, link)
		}
		all.Go(func() error {
			// arping and ndisc6 fail if there is no answer. Ignore that failure: some tests expect
			// no answer.
			output, err := inGuest(ctx, "exec nsenter --net=/run/netns/client "+request)
			if strings.Contains(output, "Sent 1 probes") || strings.Contains(output, "No response") {
				return nil
			}
			return err
		})
	}
	if err := all.Wait(); err != nil {
		return err
	}
	time.Sleep(answerTime)
	for _, a := range addresses {
		if answers := slices.DeleteFunc(r.claims(t, a), func(c claim) bool { return c.gratuitous }); !slices.Equal(answers, wanted) {
			return fmt.Errorf("a request for %s on %s got the answers %+v, want %+v", a, link, answers, wanted)
		}
	}
	return nil
}

// awaitAnswer waits until a request on a link of the client gets exactly one answer: on the same
// link, with this MAC address.
func awaitAnswer(ctx context.Context, t *testing.T, link string, addresses []netip.Addr, mac string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "one answer", func(ctx context.Context) error { return ask(ctx, t, link, addresses, claim{link: link, mac: mac}) }))
}

// awaitGratuitous waits until the recording has a gratuitous frame for each address, on this link
// and from this MAC address.
func (r recording) awaitGratuitous(ctx context.Context, t *testing.T, link string, addresses []netip.Addr, mac string) {
	t.Helper()
	for _, a := range addresses {
		must.Succeed(t, herald.Await(ctx, fmt.Sprintf("a gratuitous frame for %s from %s on %s", a, mac, link), func(context.Context) error {
			if claims := r.claims(t, a); !slices.Contains(claims, claim{link, mac, true}) {
				return fmt.Errorf("the client has received %+v", claims)
			}
			return nil
		}))
	}
}

// check returns an error if the function "permitted" rejects any recorded claim for these addresses.
func (r recording) check(t *testing.T, addresses []netip.Addr, permitted func(claim) bool) error {
	t.Helper()
	for _, a := range addresses {
		if others := slices.DeleteFunc(r.claims(t, a), permitted); len(others) > 0 {
			return fmt.Errorf("the client has received unexpected frames for %s: %+v", a, others)
		}
	}
	return nil
}
