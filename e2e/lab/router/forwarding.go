package router

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/process/wake"
)

// ForwardingOpenBGPD is an OpenBGPD whose best routes are copied into the kernel, as OpenBGPD
// itself does on OpenBSD.
type ForwardingOpenBGPD struct {
	*OpenBGPD
	stopCopying func() error
}

// NewForwardingOpenBGPD returns the instance on a host. The caller must call Start, and later Stop.
func NewForwardingOpenBGPD(l *lab.Lab, host lab.Host) *ForwardingOpenBGPD {
	return &ForwardingOpenBGPD{OpenBGPD: NewOpenBGPD(l, host), stopCopying: func() error { return nil }}
}

// Start starts OpenBGPD, and copies its routes until Stop is called.
func (o *ForwardingOpenBGPD) Start(ctx context.Context, c Config) error {
	if err := o.OpenBGPD.Start(ctx, c); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	result := make(chan error, 1)
	go func() {
		defer close(result)
		result <- o.copyRoutes(ctx)
	}()
	o.stopCopying = func() error {
		cancel()
		return <-result
	}
	return nil
}

// Stop removes the routes from the kernel, and stops OpenBGPD. It also returns the error that has
// ended the copying early.
func (o *ForwardingOpenBGPD) Stop(ctx context.Context) error {
	return errors.Join(o.stopCopying(), o.OpenBGPD.Stop(ctx))
}

// nextHops has the next hop for each prefix.
type nextHops map[netip.Prefix]netip.Addr

// copyRoutes keeps the kernel's routes up to date until stop ends, and then removes them.
func (o *ForwardingOpenBGPD) copyRoutes(stop context.Context) (err error) {
	const interval = 200 * time.Millisecond
	ctx := context.WithoutCancel(stop)
	installed := nextHops{}
	defer func() { err = errors.Join(err, o.install(ctx, installed, nil)) }()
	for wake.Pause(stop, interval) {
		routes, err := o.Routes(ctx)
		if err != nil {
			return err
		}
		best := nextHops{}
		for _, r := range routes {
			if r.Best {
				best[r.Prefix] = r.NextHops[0]
			}
		}
		if err := o.install(ctx, installed, best); err != nil {
			return err
		}
	}
	return nil
}

// install changes the kernel's routes from "installed" to "wanted", and updates "installed".
func (o *ForwardingOpenBGPD) install(ctx context.Context, installed, wanted nextHops) error {
	for prefix := range installed {
		if wanted[prefix].IsValid() {
			continue
		}
		if _, err := o.lab.Exec(ctx, o.host, "ip", "route", "delete", prefix.String()); err != nil {
			return fmt.Errorf("delete the route to %s: %w", prefix, err)
		}
		delete(installed, prefix)
	}
	for prefix, hop := range wanted {
		if installed[prefix] == hop {
			continue
		}
		if _, err := o.lab.Exec(ctx, o.host, "ip", "route", "replace", prefix.String(), "via", hop.String(), "proto", "bgp"); err != nil {
			return fmt.Errorf("add the route to %s: %w", prefix, err)
		}
	}
	maps.Copy(installed, wanted)
	return nil
}
