//go:build e2e

package layer2

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// recording is the output of a tcpdump that records the ARP and NDP frames on the LAN.
type recording struct {
	command *exec.Cmd

	mu   sync.Mutex // guards file
	file bytes.Buffer
}

// Write receives the output.
func (r *recording) Write(text []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.file.Write(text)
}

// capture starts a recording. The caller must end the recording with its stop method.
func capture(ctx context.Context, t *testing.T) *recording {
	t.Helper()
	command, err := cluster.Command(ctx, lab.Client, "tcpdump", "--immediate-mode", "-i", "eth0", "-U", "-w", "-", "arp or icmp6")
	must.Succeed(t, err)
	r := &recording{command: command}
	var stderr bytes.Buffer
	started := make(chan struct{})
	command.Stdout, command.Stderr = r, &lineWatcher{buffer: &stderr, until: "listening on", seen: started}
	must.Succeed(t, command.Start())
	select {
	case <-started:
	case <-ctx.Done():
		t.Fatal("tcpdump does not start")
	}
	return r
}

// frames returns the frames that are recorded so far.
func (r *recording) frames() [][]byte {
	r.mu.Lock()
	defer r.mu.Unlock()
	return framesIn(slices.Clone(r.file.Bytes()))
}

// recordings is the number of recordings that have ended.
var recordings atomic.Int32

// stop ends the recording, and returns all frames sent so far. tcpdump records frames in order, so
// stop sends a request for an unused address, and waits until that request is recorded.
func (r *recording) stop(ctx context.Context, t *testing.T) [][]byte {
	t.Helper()
	last := netip.AddrFrom4([4]byte{192, 0, 2, byte(recordings.Add(1))})
	isLast := func(frame []byte) bool { return len(frame) >= 42 && slices.Equal(frame[38:42], last.AsSlice()) }
	await(ctx, t, "tcpdump to record the last frames", func(ctx context.Context) error {
		_, err := herald.Responders(ctx, cluster, last)
		if err == nil && !slices.ContainsFunc(r.frames(), isLast) {
			err = errors.New("they are missing")
		}
		return err
	})
	must.Succeed(t, r.command.Process.Signal(interrupt))
	must.Succeed(t, r.command.Wait())
	return r.frames()
}

// framesIn returns the complete frames in a capture file. The file has a header of 24 bytes. Each
// frame has a header of 16 bytes, with the length in the third word (pcap-savefile(5)).
func framesIn(file []byte) (frames [][]byte) {
	const fileHeader, frameHeader = 24, 16
	for rest := file[min(fileHeader, len(file)):]; len(rest) >= frameHeader; {
		end := frameHeader + int(binary.LittleEndian.Uint32(rest[8:]))
		if len(rest) < end {
			break
		}
		frames, rest = append(frames, rest[frameHeader:end]), rest[end:]
	}
	return frames
}

// describe returns the text form of an ARP or NDP frame about the address, or "" for other frames.
// The host's name replaces its MAC address.
func describe(frame []byte, address netip.Addr, host lab.Host) string {
	own := mac(host)
	sender := func(at int) string {
		if slices.Equal(frame[at:at+6], own) && slices.Equal(frame[6:12], own) {
			return string(host)
		}
		return net.HardwareAddr(frame[at : at+6]).String()
	}
	switch a := address.AsSlice(); {
	case len(frame) >= 42 && frame[12] == 0x08 && frame[13] == 0x06 && slices.Equal(frame[28:32], a):
		operation := map[byte]string{1: "request", 2: "reply"}[frame[21]]
		return fmt.Sprintf("ARP %s from %s to %s: sender %s, target %s %s", operation, sender(22), hardware(frame[0:6]), address, hardware(frame[32:38]), protocol(frame[38:42]))
	case len(frame) >= 86 && frame[12] == 0x86 && frame[20] == 58 && frame[54] == 136 && slices.Equal(frame[62:78], a):
		return fmt.Sprintf("advertisement from %s %s to %s %s: flags %02x, option %x %s", sender(80), protocol(frame[22:38]), hardware(frame[0:6]), protocol(frame[38:54]), frame[58], frame[78:80], sender(80))
	}
	return ""
}

func mac(host lab.Host) net.HardwareAddr {
	return net.HardwareAddr{2, 0x4c, 0x41, 0x42, 0, lab.AddressesOf(host).V4.As4()[3]}
}

func hardware(address []byte) string {
	if slices.Equal(address, mac(lab.Client)) {
		return string(lab.Client)
	}
	return net.HardwareAddr(address).String()
}

func protocol(address []byte) string {
	a, _ := netip.AddrFromSlice(address)
	return a.String()
}

// countFrames counts the frames about an address, grouped by the text that describe returns.
func countFrames(frames [][]byte, address netip.Addr, host lab.Host) map[string]int {
	counts := map[string]int{}
	for _, f := range frames {
		if words := describe(f, address, host); words != "" {
			counts[words]++
		}
	}
	return counts
}

// A node sends a burst of gratuitous frames only when it gains an address.
func TestBursts(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "burst", dualStack)
	owner := first(addresses[0], all()...)
	recorded, began := capture(ctx, t), time.Now()
	advertise(ctx, t, "burst")
	awaitOwner(ctx, t, addresses, owner)
	await(ctx, t, "the end of the burst", func(context.Context) error {
		if sent := countBurst(recorded.frames(), addresses, owner); slices.Min(sent[:]) < burstLength {
			return fmt.Errorf("%v frames of each kind are sent", sent)
		}
		return nil
	})
	// These changes make all speakers decide again, with the same result.
	advertise(ctx, t, "another")
	kubectl(ctx, t, "label", "service", "burst", "more=labels")
	kubectl(ctx, t, "label", "node", string(owner), "more=labels")
	t.Cleanup(func() { kubectl(context.Background(), t, "label", "node", string(owner), "more-") })
	time.Sleep(1500 * time.Millisecond) // no burst may follow
	frames := recorded.stop(ctx, t)

	// Each periodic refresh adds a gratuitous ARP request and an unsolicited NA. Its shortest
	// interval is 45 seconds: one minute minus 25 % jitter.
	refreshes := 1 + int(time.Since(began)/(45*time.Second))
	if sent := countBurst(frames, addresses, owner); sent[0] > burstLength+refreshes || sent[1] > burstLength || sent[2] > burstLength+refreshes {
		t.Errorf("%v frames of each kind are sent, want %d, plus up to %d from the periodic refresh", sent, burstLength, refreshes)
	}
	v4, v6 := addresses[0], addresses[1]
	request, reply, advertisement := gratuitous(addresses, owner)
	got4, got6 := countFrames(frames, v4, owner), countFrames(frames, v6, owner)
	for words, n := range got4 {
		toAll := strings.Contains(words, "to ff:ff:ff:ff:ff:ff")
		if words != request && words != reply && (toAll || !strings.HasPrefix(words, "ARP reply from "+string(owner)+" to client")) {
			t.Errorf("%d times %q", n, words)
		}
	}
	for words, n := range got6 {
		if words != advertisement && !strings.HasPrefix(words, "advertisement from "+string(owner)+" "+v6.String()+" to client") {
			t.Errorf("%d times %q", n, words)
		}
	}
}

// burstLength is the number of frames of each kind in a burst.
const burstLength = 6

// countBurst returns the number of gratuitous requests, replies and advertisements.
func countBurst(frames [][]byte, addresses []netip.Addr, owner lab.Host) [3]int {
	request, reply, advertisement := gratuitous(addresses, owner)
	got4, got6 := countFrames(frames, addresses[0], owner), countFrames(frames, addresses[1], owner)
	return [3]int{got4[request], got4[reply], got6[advertisement]}
}

// gratuitous returns the descriptions of the frames of a burst: two for the IPv4 address, one for
// the IPv6 address.
func gratuitous(addresses []netip.Addr, owner lab.Host) (request, reply, advertisement string) {
	v4, v6 := addresses[0], addresses[1]
	request = fmt.Sprintf("ARP request from %s to ff:ff:ff:ff:ff:ff: sender %s, target 00:00:00:00:00:00 %s", owner, v4, v4)
	reply = fmt.Sprintf("ARP reply from %s to ff:ff:ff:ff:ff:ff: sender %s, target %s %s", owner, v4, mac(owner), v4)
	advertisement = fmt.Sprintf("advertisement from %s %s to 33:33:00:00:00:01 ff02::1: flags 20, option 0201 %s", owner, v6, owner)
	return request, reply, advertisement
}

// When the original owner returns, it answers requests again, but sends no burst. So clients keep
// using the node that took over until they resolve the address again.
func TestNoBurstAfterTheCableIsBack(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "again", dualStack)
	advertise(ctx, t, "again")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), owner)) })
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() error {
		must.Succeed(t, cluster.CableOut(ctx, owner))
		awaitOwner(ctx, t, addresses, first(addresses[0], others(owner)...))
		recorded := capture(ctx, t)
		must.Succeed(t, cluster.CableIn(ctx, owner))
		awaitOwner(ctx, t, addresses, owner)
		frames := recorded.stop(ctx, t)
		got4 := countFrames(frames, addresses[0], owner)
		if sent := countBurst(frames, addresses, owner); sent != [3]int{} || len(got4) == 0 {
			return fmt.Errorf("%v gratuitous frames of each kind, want none; all frames about the IPv4 address: %v", sent, got4)
		}
		return nil
	}))
}

// arping, ndisc6 and the duplicate address detection of the kernel find that the addresses are in use.
func TestRealClients(t *testing.T) {
	t.Parallel()
	ctx := herald.Begin(t, cluster)
	addresses := service(ctx, t, "clients", dualStack)
	advertise(ctx, t, "clients")
	owner := first(addresses[0], all()...)
	awaitOwner(ctx, t, addresses, owner)
	v4, v6 := addresses[0], addresses[1]
	recorded := capture(ctx, t)

	t.Run("arping -D", func(t *testing.T) {
		command, err := cluster.Command(ctx, lab.Client, "arping", "-D", "-c", "10", "-I", "eth0", v4.String())
		must.Succeed(t, err)
		output, err := command.CombinedOutput()
		if err == nil || !strings.Contains(strings.ToLower(string(output)), mac(owner).String()) {
			t.Errorf("%v: %s", err, output)
		}
	})
	t.Run("ndisc6", func(t *testing.T) {
		awaitOwner(ctx, t, []netip.Addr{v6}, owner)
	})
	t.Run("duplicate address detection", func(t *testing.T) {
		t.Cleanup(func() {
			onNode(context.Background(), t, lab.Client, fmt.Sprintf("ip address delete %s/64 dev eth0; sysctl -qw net.ipv6.conf.eth0.accept_dad=0", v6))
		})
		onNode(ctx, t, lab.Client, fmt.Sprintf("sysctl -qw net.ipv6.conf.all.accept_dad=1 net.ipv6.conf.eth0.accept_dad=1 && ip address add %s/64 dev eth0", v6))
		await(ctx, t, "the kernel to find the duplicate "+v6.String(), func(ctx context.Context) error {
			output, err := cluster.Exec(ctx, lab.Client, "ip", "address", "show", "dev", "eth0", "to", v6.String())
			if err == nil && !strings.Contains(output, "dadfailed") {
				err = fmt.Errorf("the output is %s", output)
			}
			return err
		})
		onNode(ctx, t, lab.Client, "sysctl -qw net.ipv6.conf.all.accept_dad=0")
	})

	frames := recorded.stop(ctx, t)
	toClient := fmt.Sprintf("advertisement from %s %s to client %s: flags 60, option 0201 %s", owner, v6, lab.AddressesOf(lab.Client).V6, owner)
	toAll := fmt.Sprintf("advertisement from %s %s to 33:33:00:00:00:01 ff02::1: flags 20, option 0201 %s", owner, v6, owner)
	probed := fmt.Sprintf("ARP reply from %s to client: sender %s, target client 0.0.0.0", owner, v4)
	got := countFrames(frames, v6, owner)
	if got[toAll] == 0 || !slices.ContainsFunc(keys(got), func(words string) bool {
		return strings.Contains(words, "to client") && strings.Contains(words, "flags 60")
	}) {
		t.Errorf("want %q and frames such as %q, got %v", toAll, toClient, got)
	}
	if got := countFrames(frames, v4, owner); got[probed] == 0 {
		t.Errorf("want %q, got %v", probed, got)
	}
}

func keys(m map[string]int) (all []string) {
	for k := range m {
		all = append(all, k)
	}
	return all
}
