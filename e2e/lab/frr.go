package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	osuser "os/user"
	"path/filepath"
	"strconv"
	"strings"
)

// This file starts the daemons of FRR, which the fabric needs before its nodes can join the
// cluster. The package router configures and observes FRR for tests.

// frrPrograms is the directory in which Debian installs FRR's daemons.
const frrPrograms = "/usr/lib/frr"

// FRRDaemon says how a daemon of FRR runs.
type FRRDaemon struct {
	Name    string // zebra, staticd, bfdd or bgpd
	BGPPort uint16 // default: 179
	Nice    int    // see nice(1)
}

// FRRFile returns the path of a socket or another file of FRR on a host.
func (l *Lab) FRRFile(host Host, name string) string {
	return filepath.Join(l.HostDir(host), "frr", name)
}

// StartFRRDaemon starts a daemon without a configuration, and returns when vtysh can reach it.
// [Lab.Stop] stops it by its name.
func (l *Lab) StartFRRDaemon(ctx context.Context, host Host, d FRRDaemon) error {
	if err := l.prepareFRR(host); err != nil {
		return fmt.Errorf("prepare FRR on %s: %w", host, err)
	}
	socket := l.FRRFile(host, d.Name+".vty")
	if err := os.Remove(socket); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := l.Start(ctx, host, d.Name, l.frrCommand(host, d)...); err != nil {
		return err
	}
	// vtysh skips a daemon that does not accept connections yet.
	err := poll(ctx, func(context.Context) (bool, error) {
		conn, err := net.Dial("unix", socket)
		if err != nil {
			return false, err
		}
		return true, conn.Close()
	})
	if err != nil {
		return fmt.Errorf("wait for %s on %s: %w", d.Name, host, err)
	}
	return nil
}

// prepareFRR creates the directory for the sockets, and makes the user "frr" its owner. It also
// adds the command vtysh to the host.
func (l *Lab) prepareFRR(host Host) error {
	dir := l.FRRFile(host, "")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := chown("frr", dir); err != nil {
		return err
	}
	if err := os.WriteFile(l.FRRFile(host, "vtysh.conf"), nil, 0o644); err != nil {
		return err
	}
	return l.AddCommand(host, "vtysh", "vtysh", "--vty_socket", dir, "--config_dir", dir)
}

func chown(name, dir string) error {
	owner, err := osuser.Lookup(name)
	if err != nil {
		return err
	}
	uid, err := strconv.Atoi(owner.Uid)
	if err != nil {
		return err
	}
	gid, err := strconv.Atoi(owner.Gid)
	if err != nil {
		return err
	}
	return os.Chown(dir, uid, gid)
}

func (l *Lab) frrCommand(host Host, d FRRDaemon) []string {
	file := func(name string) string { return l.FRRFile(host, name) }
	args := []string{
		// A daemon that is killed leaves its log buffers in /var/tmp.
		"unshare", "--mount", "sh", "-c", `mount -t tmpfs none /var/tmp && exec "$@"`, "sh",
		"nice", "-n", strconv.Itoa(d.Nice),
		filepath.Join(frrPrograms, d.Name), "--log", "stdout", "--log-level", "informational",
		"--vty_socket", file(""), "--vty_port", "0", "--pid_file", file(d.Name + ".pid"),
		"--config_file", file("vtysh.conf"), "--socket", file("zserv.api"),
	}
	switch d.Name {
	case "bgpd":
		args = append(args, "--bgp_port", fmt.Sprint(cmp.Or(d.BGPPort, 179)))
	case "bfdd":
		args = append(args, "--bfdctl", file("bfdd.sock"))
	}
	return args
}

// SaveFRRConfig stores the configuration of FRR on a host. A leaf loads it whenever it starts.
func (l *Lab) SaveFRRConfig(host Host, text string) error {
	if err := os.MkdirAll(l.FRRFile(host, ""), 0o755); err != nil {
		return err
	}
	return os.WriteFile(l.FRRFile(host, "frr.conf"), []byte(text), 0o644)
}

// LoadFRRConfig adds the stored configuration to that of the running daemons.
func (l *Lab) LoadFRRConfig(ctx context.Context, host Host) error {
	output, err := l.Exec(ctx, host, "vtysh", "-f", l.FRRFile(host, "frr.conf"))
	if err != nil {
		return fmt.Errorf("configure FRR: %w: %s", err, strings.TrimSpace(output))
	}
	return nil
}
