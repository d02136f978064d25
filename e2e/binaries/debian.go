package binaries

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
)

// packages lists the required tools and the Debian packages that contain them. A tool is a program in PATH or an absolute
// path.
var packages = []struct{ tool, name string }{
	{"ip", "iproute2"},
	{"nsenter", "util-linux"},
	{"nft", "nftables"},
	{"iptables", "iptables"},
	{"conntrack", "conntrack"},
	{"tcpdump", "tcpdump"},
	{"arping", "iputils-arping"},
	{"ping", "iputils-ping"},
	{"ndisc6", "ndisc6"},
	{"curl", "curl"},
	{"mount", "mount"},
	{"gcc", "gcc"},
	{"pkg-config", "pkg-config"},
	{"/usr/include/seccomp.h", "libseccomp-dev"},
	{"vtysh", "frr"},
	{"bird", "bird2"},
	{"bgpctl", "openbgpd"},
	{"exabgp", "exabgp"},
}

// EnsurePackages installs missing Debian packages.
func EnsurePackages(ctx context.Context, printf func(format string, args ...any)) error {
	missing := missingPackages()
	if len(missing) == 0 {
		return nil
	}
	list := strings.Join(missing, " ")
	if os.Geteuid() != 0 {
		return fmt.Errorf("packages are missing; run as root: apt-get install %s", list)
	}
	if _, err := exec.LookPath("apt-get"); err != nil {
		return fmt.Errorf("packages are missing and apt-get is not available; install the equivalents of these Debian packages: %s", list)
	}
	printf("installing %s", list)
	return installPackages(ctx, missing)
}

func missingPackages() (missing []string) {
	for _, d := range packages {
		_, err := exec.LookPath(d.tool)
		if strings.HasPrefix(d.tool, "/") {
			_, err = os.Stat(d.tool)
		}
		if err != nil {
			missing = append(missing, d.name)
		}
	}
	return missing
}

func installPackages(ctx context.Context, packages []string) error {
	restore, err := preventServiceStart()
	if err != nil {
		return err
	}
	defer restore()
	for _, args := range [][]string{
		{"update", "-q"},
		append([]string{"install", "-q", "-y", "--no-install-recommends"}, packages...),
	} {
		command := exec.CommandContext(ctx, "apt-get", args...)
		command.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		if output, err := command.CombinedOutput(); err != nil {
			return errors.Join(fmt.Errorf("apt-get %s: %w", args[0], err), errors.New(strings.TrimSpace(string(output))))
		}
	}
	return nil
}

// policyFile decides whether a package may start its service. Exit status 101 forbids it (Debian's invoke-rc.d(8)).
const policyFile = "/usr/sbin/policy-rc.d"

// preventServiceStart keeps the installation of packages from starting routing daemons outside the lab. It does not change an existing policy.
func preventServiceStart() (restore func(), err error) {
	policy, err := os.OpenFile(policyFile, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o755)
	if errors.Is(err, fs.ErrExist) {
		return func() {}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("prevent services from starting: %w", err)
	}
	_, err = policy.WriteString("#!/bin/sh\nexit 101\n")
	if err := errors.Join(err, policy.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(policyFile))
	}
	return func() { os.Remove(policyFile) }, nil
}
