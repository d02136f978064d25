package main

import (
	"errors"
	"net/netip"

	"github.com/herald-lb/herald/internal/process"
)

// completeInputs replaces the variables that the pod's spec has, but that are empty. The kubelet
// leaves status.podIP and status.hostIP empty while it knows no address of its Node. If nothing can
// replace a variable, the speaker exits: the kubelet fills the variables in again at each start.
func (o *options) completeInputs() error {
	if o.host == "" && process.IsSetButEmpty("METALLB_HOST") {
		bound, err := netip.ParseAddr(o.gossip.bindAddr)
		if err != nil || bound.IsUnspecified() {
			return errors.New("METALLB_HOST is empty: the Node has no address yet")
		}
		o.host = o.gossip.bindAddr
	}
	if o.gossip.labels == "" {
		return nil
	}
	if o.gossip.bindAddr == "" && process.IsSetButEmpty("METALLB_ML_BIND_ADDR") {
		if o.host == "" {
			return errors.New("METALLB_ML_BIND_ADDR is empty, and --host is not set; to turn gossip off, remove the variable")
		}
		o.gossip.bindAddr = o.host
	}
	lacksKey := o.gossip.secretKeyPath == "" && process.IsSetButEmpty("METALLB_ML_SECRET_KEY_PATH")
	if o.gossip.bindAddr != "" && lacksKey {
		return errors.New("METALLB_ML_SECRET_KEY_PATH is empty; for gossip without encryption, remove the variable")
	}
	return nil
}
