package binaries

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// imitatedInstallation runs tools/setup.sh with imitations of apt-get and dpkg-query, and with a
// private /etc/systemd. The package "old" is installed. It prints the units that stay enabled.
const imitatedInstallation = `
mount -t tmpfs none /etc/systemd
export wants=/etc/systemd/system/multi-user.target.wants
mkdir -p $wants
add() {
	echo "installed $1" >>/etc/systemd/packages
	ln -s /lib/systemd/system/$1.service $wants
}
apt-get() { [ $2 = update ] || { add new && add dependency && return $APT_STATUS; }; }
dpkg-query() {
	if [ $1 = --show ]; then cat /etc/systemd/packages; else echo /lib/systemd/system/$2.service; fi
}
export -f add apt-get dpkg-query
add old
status=0
../../../tools/setup.sh no-such-command:new >/dev/null 2>&1 || status=$?
echo $status $(wc -l </etc/systemd/packages) packages: $(ls $wants)
`

func TestNewPackagesEnableNoService(t *testing.T) {
	if os.Geteuid() != 0 || !exists("/var/lib/apt") || !exists("/etc/systemd") {
		t.Skip("needs root on Debian")
	}
	for _, status := range []string{"0", "1"} {
		command := exec.CommandContext(t.Context(), "unshare", "--mount", "bash", "-ec", imitatedInstallation)
		command.Env = append(os.Environ(), "APT_STATUS="+status)
		output, err := command.CombinedOutput()
		want := status + " 3 packages: old.service"
		if got := strings.TrimSpace(string(output)); err != nil || got != want {
			t.Errorf("apt-get exits with %s: got %q (%v), want %q", status, got, err, want)
		}
	}
}
