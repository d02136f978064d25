package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// linkLimit is what each node can send.
const linkLimit = "rate 100mbit burst 64kb latency 5ms"

const spreadPool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.209], maxAddressesPerService: 3}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: lan, namespace: metallb-system}
`

// spreadService returns a Service with a number of addresses. Its endpoints are programs on the three nodes.
func spreadService(name string, addresses int) string {
	return fmt.Sprintf(`---
apiVersion: v1
kind: Service
metadata: {name: %[1]s, annotations: {metallb.io/address-count: "%[2]d"}}
spec: {type: LoadBalancer, externalTrafficPolicy: Local, ports: [{port: 5201}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}}
addressType: IPv4
ports: [{name: "", port: 5201}]
endpoints:
- {addresses: [%[3]s], nodeName: node1, conditions: {ready: true}}
- {addresses: [%[4]s], nodeName: node2, conditions: {ready: true}}
- {addresses: [%[5]s], nodeName: node3, conditions: {ready: true}}
`, name, addresses, lab.AddressesOf("node1").V4, lab.AddressesOf("node2").V4, lab.AddressesOf("node3").V4)
}

// spreadThroughput measures what three connections download from a Service with one address, and from one with three.
func spreadThroughput(ctx context.Context, t *trial) error {
	if err := t.install(ctx, lab.Options{Light: true}, spreadPool+spreadService("one", 1)+spreadService("three", 3)); err != nil {
		return err
	}
	for _, node := range t.cluster.NodeNames() {
		if err := t.cluster.Start(ctx, node, "iperf3", "iperf3", "--server"); err != nil {
			return err
		}
		if _, err := t.cluster.Exec(ctx, node, "sh", "-c", "tc qdisc replace dev eth0 root tbf "+linkLimit); err != nil {
			return err
		}
	}
	one, err := herald.AwaitAddresses(ctx, t.cluster, "default", "one", 1)
	if err != nil {
		return err
	}
	three, err := herald.AwaitAddresses(ctx, t.cluster, "default", "three", 3)
	if err != nil {
		return err
	}
	if _, err := herald.AwaitOwners(ctx, t.cluster, slices.Concat(one, three), herald.AnyHost); err != nil {
		return err
	}
	var single, several, ratios []float64
	for range t.runs {
		low, err := t.download(ctx, one)
		if err != nil {
			return err
		}
		high, err := t.download(ctx, three)
		if err != nil {
			return err
		}
		single = append(single, low)
		several = append(several, high)
		ratios = append(ratios, high/low)
	}
	t.add("one address", "Mbit/s", single...)
	t.add("three addresses", "Mbit/s", several...)
	t.add("ratio", "×", ratios...)
	return nil
}

// download returns the Mbit/s of three connections that are divided among the addresses. It repeats all of them if one fails, because rates
// from different times must not be added.
func (t *trial) download(ctx context.Context, addresses []netip.Addr) (sum float64, err error) {
	rates := make([]float64, len(addresses))
	err = herald.Await(ctx, "a run of iperf3 for each address", func(ctx context.Context) error {
		var running errgroup.Group
		for i, a := range addresses {
			running.Go(func() (err error) {
				rates[i], err = t.iperfOnce(ctx, fmt.Sprintf("--client %s --reverse --parallel %d", a, 3/len(addresses)))
				return err
			})
		}
		return running.Wait()
	})
	for _, rate := range rates {
		sum += rate
	}
	return sum, err
}
