package lab

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// surroundings has the fields of [Options] that make the lab resemble other kinds of cluster.
type surroundings struct {
	LikeCalico       CalicoMode `json:"likeCalico,omitempty"`
	VPN              bool       `json:"vpn,omitempty"`
	WithoutRBAC      bool       `json:"withoutRBAC,omitempty"`
	OwnerPermissions bool       `json:"ownerPermissions,omitempty"`
}

func (o *Options) surroundings() surroundings {
	return surroundings{o.LikeCalico, o.VPN, o.WithoutRBAC, o.OwnerPermissions}
}

func (o *Options) checkSurroundings() error {
	startsNoCluster := o.Kubeadm || o.NetworkOnly
	switch {
	case !slices.Contains([]CalicoMode{"", CalicoRouted, CalicoVXLAN}, o.LikeCalico):
		return fmt.Errorf("like Calico %q: want %s or %s", o.LikeCalico, CalicoRouted, CalicoVXLAN)
	case o.LikeCalico != "" && (o.RoutedPods || o.FarNodes > 0):
		return errors.New("the imitation of Calico has its own routes, and needs all nodes on the LAN")
	case startsNoCluster && o.surroundings() != surroundings{}:
		return errors.New("options for Calico, a VPN or the API server need the lab's own control plane")
	}
	return nil
}

func (s surroundings) ensurePackages(ctx context.Context) error {
	var packages []string
	if s.LikeCalico != "" {
		packages = append(packages, "bird:bird2")
	}
	if s.VPN {
		packages = append(packages, wireGuard+":wireguard-go")
	}
	if packages == nil {
		return nil
	}
	return binaries.EnsurePackages(ctx, packages...)
}

func (s surroundings) authorizationMode() string {
	if s.WithoutRBAC {
		return "AlwaysAllow"
	}
	return "Node,RBAC"
}

func (s surroundings) admissionPlugins() string {
	if s.OwnerPermissions {
		return "NodeRestriction,OwnerReferencesPermissionEnforcement"
	}
	return "NodeRestriction"
}

// startDaemons starts the programs that the surroundings add to a host.
func (l *Lab) startDaemons(ctx context.Context, host Host) error {
	if l.surroundings.VPN {
		if err := l.StartVPN(ctx, host); err != nil {
			return err
		}
	}
	if l.surroundings.LikeCalico != "" && host.IsNode() {
		return l.startMesh(ctx, host)
	}
	return nil
}

func (l *Lab) stopDaemons(host Host) error {
	return errors.Join(
		l.Stop(host, vpnDaemon, syscall.SIGKILL),
		l.Stop(host, meshDaemon, syscall.SIGKILL))
}
