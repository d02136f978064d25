package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/stats"
	"github.com/herald-lb/herald/e2e/lab"
)

// sampleTime is short, so that the two sides of a comparison see the same speed of the machine.
const sampleTime = time.Second

var forwardedPort = netip.AddrPortFrom(netip.MustParseAddr(pingAddress), 80)

// installForwarder creates a lab with pingObjects, whose Service also has port 80.
func (t *trial) installForwarder(ctx context.Context, nodes int, speakerFlags ...string) error {
	objects := strings.ReplaceAll(pingObjects, "ports: [", "ports: [{name: http, port: 80}, ")
	return steps(
		func() error { return t.install(ctx, lab.Options{Light: true, Nodes: nodes}, objects) },
		func() error { return t.addSpeakerFlags(ctx, speakerFlags) },
		func() error { return t.awaitRing(ctx) },
		t.stopKubernetesControllers,
	)
}

func (t *trial) addSpeakerFlags(ctx context.Context, flags []string) error {
	const patch = `[{"op":"add","path":"/spec/template/spec/containers/0/args/-","value":%q}]`
	for _, flag := range flags {
		line := "--namespace " + herald.Namespace + " patch daemonset/speaker --type json --patch "
		if err := t.kubectl(ctx, line+fmt.Sprintf(patch, flag)); err != nil {
			return err
		}
	}
	return herald.AwaitReady(ctx, t.cluster)
}

// unmoved measures whether the rules of the second chance cost connections that do not need them
// more than in the released commit. Each commit has a lab, and they take turns in changing order.
func unmoved(ctx context.Context, t *trial) (err error) {
	if err := lab.Down(ctx, t.lab); err != nil { // that of an earlier experiment
		return err
	}
	var turns []*trial
	for i, own := range t.turns {
		own.bench = &bench{options: t.options}
		own.lab = fmt.Sprint(t.lab, i)
		own.began = t.began
		defer func() { err = errors.Join(err, lab.Down(context.WithoutCancel(ctx), own.lab)) }()
		err := steps(
			func() error { return own.installForwarder(ctx, 3) },
			func() error { return own.cluster.Start(ctx, lab.Router, "iperf3", "iperf3", "--server") },
			func() error { return own.acceptConnections(ctx, lab.Router) },
		)
		if err != nil {
			return err
		}
		turns = append(turns, &own)
	}
	for _, load := range loads {
		options := fmt.Sprintf("%s --time %.0f", load.options, sampleTime.Seconds())
		iperf := func(own *trial) (float64, error) { return own.iperf(ctx, options) }
		if err := t.takeTurns(turns, load.name, "Mbit/s", iperf); err != nil {
			return err
		}
	}
	return t.takeTurns(turns, "new connections", "a second", (*trial).connectionRate)
}

// takeTurns records a figure for each commit, and the share of this commit in each pair of samples.
func (t *trial) takeTurns(turns []*trial, name, unit string, sample func(*trial) (float64, error)) error {
	samples := map[string][]float64{}
	for range t.runs {
		for _, own := range turns {
			value, err := sample(own)
			if err != nil {
				return err
			}
			samples[own.commit] = append(samples[own.commit], value)
		}
		slices.Reverse(turns)
	}
	for _, own := range turns {
		own.add(name, unit, samples[own.commit]...)
	}
	if released := samples[herald.Released]; released != nil {
		t.addSpread(name+", share", "%", medianInterval(shares(samples[thisCommit], released)))
	}
	return nil
}

// shares returns each part in percent of the whole with the same index.
func shares(parts, wholes []float64) []float64 {
	var percent []float64
	for i, part := range parts {
		percent = append(percent, 100*part/wholes[i])
	}
	return percent
}

// medianInterval returns the median between the ends of its 95 % confidence interval. It takes
// their ranks from the normal approximation of the binomial distribution.
func medianInterval(samples []float64) spread {
	s, n := slices.Sorted(slices.Values(samples)), len(samples)
	rank := float64(n)/2 - 0.98*math.Sqrt(float64(n))
	outside := max(0, int(math.Round(rank))-1)
	return spread{s[outside], (s[(n-1)/2] + s[n/2]) / 2, s[n-1-outside]}
}

// connectionRate opens one connection after the other, and waits until the server closes each.
func (t *trial) connectionRate() (float64, error) {
	opened := 0
	began := time.Now()
	err := t.cluster.Inside(lab.Client, func() error {
		for ; time.Since(began) < sampleTime; opened++ {
			conn, err := net.DialTimeout("tcp", forwardedPort.String(), hangLimit)
			if err != nil {
				return err
			}
			_, err = io.Copy(io.Discard, conn)
			if err := errors.Join(err, conn.Close()); err != nil {
				return err
			}
		}
		return nil
	})
	return float64(opened) / time.Since(began).Seconds(), err
}

// movedUpload compares an upload that passes two other nodes with the direct way.
func movedUpload(ctx context.Context, t *trial) error { return t.compareUploads(ctx) }

// tunnelUpload is like movedUpload, in the tunnel. The client's segments have the full size.
func tunnelUpload(ctx context.Context, t *trial) error {
	return t.compareUploads(ctx, "--second-chance-tunnel")
}

func (t *trial) compareUploads(ctx context.Context, speakerFlags ...string) error {
	buffer := make([]byte, 256<<10)
	upload := func(conn net.Conn) (float64, error) {
		sent := 0
		began := time.Now()
		for time.Since(began) < sampleTime {
			n, err := conn.Write(buffer)
			if err != nil {
				return 0, err
			}
			sent += n
		}
		return float64(8*sent) / 1e6 / time.Since(began).Seconds(), nil
	}
	discard := func(net.Conn, []byte) error { return nil }
	byEntry, err := t.sampleEachEntry(ctx, 3, discard, upload, speakerFlags...)
	if err != nil {
		return err
	}
	direct := byEntry[0]
	slowest := slices.MinFunc(byEntry[1:], compareMedians)
	t.add("direct", "Mbit/s", direct...)
	t.add("moved", "Mbit/s", slowest...)
	t.add("moved as a share of direct", "%", shares(slowest, direct)...)
	return nil
}

// lapDelay compares the round trip of a byte that passes 15 other nodes with the direct way.
func lapDelay(ctx context.Context, t *trial) error {
	roundTrip := func(conn net.Conn) (float64, error) {
		var microseconds []float64
		data := []byte{0}
		for range 200 {
			began := time.Now()
			if _, err := conn.Write(data); err != nil {
				return 0, err
			}
			if _, err := conn.Read(data); err != nil {
				return 0, err
			}
			microseconds = append(microseconds, 1000*milliseconds(time.Since(began)))
		}
		return stats.Summarize(microseconds).Median, nil
	}
	echo := func(conn net.Conn, data []byte) error {
		_, err := conn.Write(data)
		return err
	}
	byEntry, err := t.sampleEachEntry(ctx, 16, echo, roundTrip)
	if err != nil {
		return err
	}
	t.add("direct", "µs", byEntry[0]...)
	t.add("moved", "µs", slices.MaxFunc(byEntry[1:], compareMedians)...)
	return nil
}

func compareMedians(a, b []float64) int {
	return cmp.Compare(stats.Summarize(a).Median, stats.Summarize(b).Median)
}

// sampleEachEntry opens one connection through the first node. In each run, its segments enter at
// each node in turn. The result has the samples of each node. The server calls "answer" with
// what it reads.
func (t *trial) sampleEachEntry(
	ctx context.Context, nodes int, answer func(net.Conn, []byte) error, sample func(net.Conn) (float64, error),
	speakerFlags ...string,
) ([][]float64, error) {
	if err := t.installForwarder(ctx, nodes, speakerFlags...); err != nil {
		return nil, err
	}
	listener, err := t.cluster.Listen(ctx, lab.Router, "tcp4", ":80")
	if err != nil {
		return nil, err
	}
	defer listener.Close()
	go serveFirst(listener, answer)

	entries := t.cluster.NodeNames()
	if err := t.enterAt(ctx, entries[0], forwardedPort.Addr()); err != nil {
		return nil, err
	}
	var conn net.Conn
	err = herald.Await(ctx, "a connection", func(ctx context.Context) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		conn, err = t.cluster.Dial(ctx, lab.Client, "tcp", forwardedPort.String())
		return err
	})
	if err != nil {
		return nil, err
	}
	defer conn.Close()

	byEntry := make([][]float64, len(entries))
	for range t.runs {
		for i, node := range entries {
			err := errors.Join(t.enterAt(ctx, node, forwardedPort.Addr()), conn.SetDeadline(time.Now().Add(hangLimit)))
			if err != nil {
				return nil, err
			}
			value, err := sample(conn)
			if err != nil {
				return nil, fmt.Errorf("enter at %s: %w", node, err)
			}
			byEntry[i] = append(byEntry[i], value)
		}
	}
	return byEntry, nil
}

// serveFirst serves one connection until it fails. The client reports that.
func serveFirst(listener net.Listener, answer func(net.Conn, []byte) error) {
	conn, err := listener.Accept()
	if err != nil {
		return
	}
	defer conn.Close()
	buffer := make([]byte, 256<<10)
	for {
		n, err := conn.Read(buffer)
		if err != nil || answer(conn, buffer[:n]) != nil {
			return
		}
	}
}
