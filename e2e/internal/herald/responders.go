package herald

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/lab"
)

// Responders returns the hosts that answer ARP requests or neighbour solicitations for an address
// within a second. Normally only one host answers. The requests come from the client host in the
// same network as the address. They bypass that host's neighbour cache.
func Responders(ctx context.Context, l *lab.Lab, address netip.Addr) ([]lab.Host, error) {
	return ask(ctx, l, address, []string{"-c", "2"}, []string{"-m"})
}

// firstResponder returns the host that answers first. It does not wait for others.
func firstResponder(ctx context.Context, l *lab.Lab, address netip.Addr) ([]lab.Host, error) {
	return ask(ctx, l, address, []string{"-f"}, []string{"-1"})
}

// ask runs arping or ndisc6 with additional options, and returns the hosts that answer.
func ask(ctx context.Context, l *lab.Lab, address netip.Addr, arping, ndisc6 []string) ([]lab.Host, error) {
	network := lab.NetworkOf(address)
	link := network.Link()
	request := slices.Concat([]string{"arping", "-b", "-w", "1", "-I", link}, arping, []string{address.String()})
	if address.Is6() {
		request = slices.Concat([]string{"ndisc6", "-r", "1", "-w", "1000"}, ndisc6, []string{address.String(), link})
	}
	command, err := l.Command(ctx, network.Client(), request...)
	if err != nil {
		return nil, err
	}
	output, err := command.CombinedOutput()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	// arping and ndisc6 also exit with an error if no host answers.
	if err != nil && !isResult(string(output)) {
		return nil, fmt.Errorf("run %s: %w: %s", strings.Join(request, " "), err, output)
	}
	return respondersIn(string(output), l.Hosts()), nil
}

var macAddress = regexp.MustCompile(`(?i)\b([0-9a-f]{2}:){5}[0-9a-f]{2}\b`)

// isResult reports whether arping or ndisc6 printed a result, which can be "no answer", and not an
// error message.
func isResult(output string) bool {
	return macAddress.MatchString(output) || strings.Contains(output, "Received 0 response") || strings.Contains(output, "No response")
}

func respondersIn(output string, all []lab.Host) (responders []lab.Host) {
	for _, mac := range macAddress.FindAllString(output, -1) {
		responders = append(responders, hostWithMAC(mac, all))
	}
	slices.Sort(responders)
	return slices.Compact(responders)
}

// hostWithMAC finds a host by the last byte of its MAC address. In the lab, a host's IPv4 address
// ends with the same byte. If no host matches, hostWithMAC returns the MAC address itself.
func hostWithMAC(address string, all []lab.Host) lab.Host {
	mac, err := net.ParseMAC(address)
	if err != nil {
		return lab.Host(address)
	}
	for _, host := range all {
		if (host.OnLAN() || host.IsNode()) && lab.AddressesOf(host).V4.As4()[3] == mac[5] {
			return host
		}
	}
	return lab.Host(address)
}

// AwaitOwner waits until exactly one host answers for an address, and the filter "wanted" accepts
// that host. AwaitOwner returns the host.
func AwaitOwner(ctx context.Context, l *lab.Lab, address netip.Addr, wanted func(lab.Host) bool) (lab.Host, error) {
	var hosts []lab.Host
	err := Await(ctx, fmt.Sprintf("one owner of %s", address), func(ctx context.Context) (err error) {
		// Responders always takes a second, so try firstResponder first: it fails quickly if the
		// previous owner still answers.
		for _, find := range []func(context.Context, *lab.Lab, netip.Addr) ([]lab.Host, error){firstResponder, Responders} {
			hosts, err = find(ctx, l, address)
			if err == nil && (len(hosts) != 1 || !wanted(hosts[0])) {
				err = fmt.Errorf("the hosts that answer are %v", hosts)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	return hosts[0], nil
}

// AwaitOwners is AwaitOwner for several addresses at the same time. It returns the owner of each.
func AwaitOwners(ctx context.Context, l *lab.Lab, addresses []netip.Addr, wanted func(lab.Host) bool) ([]lab.Host, error) {
	owners := make([]lab.Host, len(addresses))
	var all errgroup.Group
	for i, a := range addresses {
		all.Go(func() (err error) {
			owners[i], err = AwaitOwner(ctx, l, a, wanted)
			return err
		})
	}
	return owners, all.Wait()
}

// AnyHost is a filter for AwaitOwner that accepts every host.
func AnyHost(lab.Host) bool { return true }

// OtherThan returns a filter for AwaitOwner that accepts every host except the given host.
func OtherThan(host lab.Host) func(lab.Host) bool {
	return func(h lab.Host) bool { return h != host }
}

// Only returns a filter for AwaitOwner that accepts only the given host.
func Only(host lab.Host) func(lab.Host) bool {
	return func(h lab.Host) bool { return h == host }
}

// NextAddressOf returns the first address after the given one for which a node wins the election.
func NextAddressOf(winner lab.Host, after netip.Addr, nodes []lab.Host) netip.Addr {
	address := after.Next()
	for Ranking(address, nodes)[0] != winner {
		address = address.Next()
	}
	return address
}

// Ranking returns the nodes in election order for an address, the winner first. Like MetalLB, it
// sorts by the SHA-256 of node#address.
func Ranking(address netip.Addr, nodes []lab.Host) []lab.Host {
	sum := func(h lab.Host) []byte { s := sha256.Sum256([]byte(string(h) + "#" + address.String())); return s[:] }
	return slices.SortedFunc(slices.Values(nodes), func(a, b lab.Host) int { return bytes.Compare(sum(a), sum(b)) })
}
