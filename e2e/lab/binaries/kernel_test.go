package binaries

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// imitatedModules runs tools/modules.sh with private sysctls, after the commands in $1. It prints
// the loaded modules, the warnings, and the sysctl of the machine's bridges. The suite kernels runs
// the script on a real kernel.
const imitatedModules = `
mount -t tmpfs none /proc/sys/net
add() {
	case $1 in
	br_netfilter) file=/proc/sys/net/bridge/bridge-nf-call-iptables ;;
	nf_conntrack) file=/proc/sys/net/netfilter/nf_conntrack_max ;;
	esac
	/bin/mkdir "${file%/*}"
	echo 1 >$file
}
modprobe() { add $1 && echo "loaded $1"; }
export -f add modprobe
eval "$1"
env PATH=/nowhere "$BASH" ../../../tools/modules.sh 2>&1 | cut -d. -f1
cat /proc/sys/net/bridge/* 2>/dev/null || true
`

func TestMissingModulesAreLoaded(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const warning = "Could not load the kernel module br_netfilter"
	for name, c := range map[string]struct{ machine, want string }{
		"modules":        {"", "loaded nf_conntrack\nloaded br_netfilter\n0"},
		"built in":       {"add nf_conntrack; add br_netfilter", "1"},
		"no modprobe":    {"add nf_conntrack; unset -f modprobe", warning},
		"modprobe fails": {"add nf_conntrack; modprobe() { return 1; }", warning},
	} {
		output, err := exec.CommandContext(t.Context(), "unshare", "--mount", "--net",
			"bash", "-eo", "pipefail", "-c", imitatedModules, "bash", c.machine).CombinedOutput()
		if got := strings.TrimSpace(string(output)); err != nil || got != c.want {
			t.Errorf("%s: got %q (%v), want %q", name, got, err, c.want)
		}
	}
}
