package lab

import (
	"bufio"
	"context"
	"crypto/ecdh"
	"crypto/sha256"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
)

// With Options.VPN, the nodes and the host "control" form a WireGuard mesh, and the InternalIPs
// are in it. Its daemon is wireguard-go, so the link exists only while the daemon runs. The API
// server and the pod network stay on the LAN.

const (
	wireGuard = "wireguard-go"
	vpnDaemon = "vpn"
	vpnLink   = "wg0"
	vpnPort   = 51820
)

// InternalIPsOf returns the addresses that the Node of a host has.
func (l *Lab) InternalIPsOf(host Host) Addresses {
	if l.fabric == FabricLoopback && host.IsNode() {
		return loopbackOf(host)
	}
	if !l.surroundings.VPN {
		return AddressesOf(host)
	}
	return Addresses{
		V4: netip.MustParseAddr(fmt.Sprintf("100.64.0.%d", numberOf(host))),
		V6: netip.MustParseAddr(fmt.Sprintf("fd00:64::%x", numberOf(host))),
	}
}

// StopVPN kills the VPN's daemon on a host. The link and its addresses go with it.
func (l *Lab) StopVPN(host Host) error {
	if err := l.checkVPN(host); err != nil {
		return err
	}
	return l.Stop(host, vpnDaemon, syscall.SIGKILL)
}

// StartVPN reverts StopVPN.
func (l *Lab) StartVPN(ctx context.Context, host Host) error {
	if err := l.checkVPN(host); err != nil {
		return err
	}
	if daemon, err := l.program(host, vpnDaemon); err != nil || daemon.Alive() {
		return err
	}
	// The path of the control socket is fixed, so each daemon gets its own /run. The priority keeps
	// a busy machine from delaying packets.
	err := l.NetnsOnly().Start(ctx, host, vpnDaemon, "unshare", "--mount", "sh", "-ec",
		`mount -t tmpfs run /run; ln -s wireguard/$2.sock /run/lab-vpn; exec nice -n -15 $1 -f $2`,
		"sh", wireGuard, vpnLink)
	if err != nil {
		return err
	}
	if err := l.configureVPN(ctx, host); err != nil {
		return fmt.Errorf("configure the VPN on %s: %w", host, err)
	}
	commands := l.families.commands(setUpLink(vpnLink, l.InternalIPsOf(host)))
	return ip(ctx, namespace(l.Name, host), commands)
}

func (l *Lab) vpnHosts() []Host { return append(l.NodeNames(), Control) }

func (l *Lab) checkVPN(host Host) error {
	if !l.surroundings.VPN || !slices.Contains(l.vpnHosts(), host) {
		return fmt.Errorf("lab %s has no VPN on %q", l.Name, host)
	}
	return nil
}

// configureVPN speaks the protocol of https://www.wireguard.com/xplatform/.
func (l *Lab) configureVPN(ctx context.Context, host Host) error {
	settings, err := l.vpnSettings(host)
	if err != nil {
		return err
	}
	conn, err := l.dialVPNDaemon(ctx, host)
	if err != nil {
		return err
	}
	defer conn.Close()
	if _, err := fmt.Fprintf(conn, "set=1\n%s\n", settings); err != nil {
		return err
	}
	answer, err := bufio.NewReader(conn).ReadString('\n')
	if err == nil && answer != "errno=0\n" {
		return fmt.Errorf("the daemon answers %q", answer)
	}
	return err
}

// vpnSettings derives the keys from the names of the hosts: they protect nothing.
func (l *Lab) vpnSettings(host Host) (string, error) {
	var text strings.Builder
	fmt.Fprintf(&text, "private_key=%x\nlisten_port=%d\n", sha256.Sum256([]byte(host)), vpnPort)
	for _, peer := range l.vpnHosts() {
		if peer == host {
			continue
		}
		secret := sha256.Sum256([]byte(peer))
		key, err := ecdh.X25519().NewPrivateKey(secret[:])
		if err != nil {
			return "", err
		}
		endpoint := net.JoinHostPort(l.addressOf(peer), fmt.Sprint(vpnPort))
		inside := l.InternalIPsOf(peer)
		fmt.Fprintf(&text, "public_key=%x\nendpoint=%s\n", key.PublicKey().Bytes(), endpoint)
		fmt.Fprintf(&text, "allowed_ip=%s/32\nallowed_ip=%s/128\n", inside.V4, inside.V6)
		text.WriteString("persistent_keepalive_interval=25\n")
	}
	return text.String(), nil
}

// dialVPNDaemon uses a name of the socket that exists only in the daemon's own /run. So it cannot
// reach a WireGuard of the machine while the daemon is starting.
func (l *Lab) dialVPNDaemon(ctx context.Context, host Host) (conn net.Conn, err error) {
	daemon, err := l.program(host, vpnDaemon)
	if err != nil {
		return nil, err
	}
	err = poll(ctx, func(context.Context) (bool, error) {
		if !daemon.Alive() {
			return false, fmt.Errorf("the daemon has exited, see %s", l.LogFile(host, vpnDaemon))
		}
		conn, err = net.Dial("unix", fmt.Sprintf("/proc/%d/root/run/lab-vpn", daemon.PID))
		return err == nil, err
	})
	return conn, err
}
