package lab

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// FilterSources makes the switch of the LAN drop the packets of nodes that have a source address
// outside some ranges, as OpenStack and IP Source Guard do. A node may always use its own addresses.
func (l *Lab) FilterSources(ctx context.Context, allowedV4, allowedV6 string) error {
	const (
		table = "table bridge sources { chain ports { type filter hook prerouting priority 0\n%s}; }"
		rules = "iifname %[1]s ip saddr != { %[2]s, %[3]s } drop\n" +
			"iifname %[1]s ip6 saddr != { %[4]s, %[5]s, fe80::/10, :: } drop\n"
	)
	var ports strings.Builder
	for _, node := range l.NodeNames() {
		own := AddressesOf(node)
		fmt.Fprintf(&ports, rules, Home(node).port(node), own.V4, allowedV4, own.V6, allowedV6)
	}
	return l.nftOnSwitch(ctx, fmt.Sprintf(table, &ports))
}

// UnfilterSources reverts FilterSources.
func (l *Lab) UnfilterSources(ctx context.Context) error {
	return l.nftOnSwitch(ctx, "delete table bridge sources")
}

func (l *Lab) nftOnSwitch(ctx context.Context, commands string) error {
	nft := exec.CommandContext(ctx, "ip", "netns", "exec", lanNamespace(l.Name), "nft", commands)
	if output, err := nft.CombinedOutput(); err != nil {
		return fmt.Errorf("run nft on the switch: %w: %s", err, output)
	}
	return nil
}
