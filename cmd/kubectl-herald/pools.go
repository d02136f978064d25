package main

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"github.com/spf13/cobra"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func poolsCommand(a *app) *cobra.Command {
	command := &cobra.Command{
		Use: "pools [POOL|svc/SERVICE]", Short: "Show how full the pools are, and which Services may use them", Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return showPool(cmd.Context(), a, argumentOf(args))
			}
			d, err := a.diagnose(cmd.Context())
			if err != nil {
				return err
			}
			return printAnswer(a, d.IPAddressPools(), printPools, false)
		},
	}
	command.AddCommand(&cobra.Command{
		Use: "find ADDRESS", Short: "Show which pool an address is in, and which Service has it", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			addr, err := netip.ParseAddr(args[0])
			if err != nil {
				return fmt.Errorf("%q is not an IP address", args[0])
			}
			d, err := a.diagnose(cmd.Context())
			if err != nil {
				return err
			}
			found := d.Find(addr.Unmap())
			return printAnswer(a, found, func(p printer, f diagnosis.Found) {
				p.verdict(f.Verdict)
				p.unreadable(f.Unreadable)
			}, false)
		},
	})
	return command
}

// showPool prints the pool with the given name, or the pools of a Service.
func showPool(ctx context.Context, a *app, arg argument) error {
	r, err := a.readSilently(ctx)
	if err != nil {
		return err
	}
	name, _ := arg.nameOf(poolKind)
	names := []lb.PoolName{lb.PoolName(name)}
	if strings.Contains(name, "/") {
		var selected diagnosis.Selection
		r, selected, err = a.selectService(ctx, r, arg)
		if err != nil {
			return err
		}
		services := r.Cluster.Only(selected).Services
		if len(services) == 0 || services[0].Pool == "" {
			return fmt.Errorf("%s has no address from a pool. See also: kubectl herald why %s/%s", arg, selected.Namespace, selected.Name)
		}
		names = services[0].RecordedPools()
	} else {
		a.noteInstallations(r.Cluster)
	}
	pools, exists := diagnosis.New(r.Cluster).NamedPools(names)
	if !exists {
		return fmt.Errorf("there is no IPAddressPool %q in namespace %s", names[0], r.Cluster.Namespace)
	}
	return printAnswer(a, pools, printPools, false)
}

func printPools(p printer, all diagnosis.Pools) {
	p.verdict(all.Verdict)
	var rows [][]string
	for _, pool := range all.Pools {
		row := []string{
			string(pool.Name), diagnosis.InUse(pool.AssignedIPv4, pool.AvailableIPv4), diagnosis.InUse(pool.AssignedIPv6, pool.AvailableIPv6),
			unlessZero(int(pool.ReservedIPv4 + pool.ReservedIPv6)), pool.For, strings.Join(pool.Advertisements, ", "), "", pool.Invalid,
		}
		if pool.AdvertisementsUnknown {
			row[5] = "unknown"
		}
		if pool.External {
			row[5] = "(another program)"
		}
		if pool.OnNodes {
			row[1] = ""
			row[2] = ""
			row[5] = "(not needed)"
		}
		switch {
		case p.wide:
			row[6] = strings.Join(pool.Addresses, ", ")
		case pool.Source == "": // the others have their own table
			row[6] = lb.JoinNames(pool.Addresses)
		}
		rows = append(rows, row)
	}
	p.table([]string{"POOL", "IPV4 IN USE", "IPV6 IN USE", "RESERVED", "FOR", "ADVERTISED BY", "ADDRESSES", "INVALID"}, rows)
	printSources(p, all.Pools)
	var quarantined []diagnosis.Quarantined
	unlisted := 0
	for _, pool := range all.Pools {
		quarantined = append(quarantined, pool.Quarantined...)
		unlisted += int(pool.QuarantinedAddresses) - len(pool.Quarantined)
	}
	printQuarantine(p, quarantined)
	if unlisted > 0 {
		fmt.Fprintf(p.out, "… and %d more\n", unlisted)
	}
	p.unreadable(all.Unreadable)
}

// printSources shows where pools get their addresses from, and the ports that Services have on the
// addresses of nodes.
func printSources(p printer, all []diagnosis.Pool) {
	var sources, ports [][]string
	for _, pool := range all {
		if pool.Source != "" {
			sources = append(sources, []string{string(pool.Name), lb.JoinNames(pool.Addresses), pool.Source})
		}
		for _, use := range pool.Ports {
			ports = append(ports, []string{string(pool.Name), use.Port, use.Service})
		}
	}
	p.table([]string{"POOL", "ADDRESSES NOW", "SOURCE"}, sources)
	p.table([]string{"POOL", "PORT", "SERVICE"}, ports)
}

func printQuarantine(p printer, all []diagnosis.Quarantined) {
	var rows [][]string
	for _, q := range all {
		rows = append(rows, []string{q.Address, diagnosis.Machine(q), p.age(q.Since.Time), p.age(q.LastSeen.Time)})
	}
	p.table([]string{"QUARANTINED", "USED BY", "FIRST SEEN", "LAST SEEN"}, rows)
}
