package binaries

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// imitatedInstallation runs tools/setup.sh with imitations of apt-get and dpkg-query, and with a
// private /etc/systemd. The package "old" is installed. Each command of apt-get first meets a lock.
// The first holder of dpkg's lock installs "other". The script prints the units that stay enabled.
const imitatedInstallation = `
mount -t tmpfs none /etc/systemd
export wants=/etc/systemd/system/multi-user.target.wants
mkdir -p $wants
add() {
	echo "installed $1" >>/etc/systemd/packages
	ln -s /lib/systemd/system/$1.service $wants
}
apt-get() {
	if mkdir /etc/systemd/tried-$2 2>/dev/null; then
		[ $2 = update ] || [ -L $wants/other.service ] || add other
		echo "E: Could not get lock" >&2
		return 100
	fi
	[ $2 != install ] || { add new && add dependency && return $APT_STATUS; }
}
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
		want := status + " 4 packages: old.service other.service"
		if got := strings.TrimSpace(string(output)); err != nil || got != want {
			t.Errorf("apt-get exits with %s: got %q (%v), want %q", status, got, err, want)
		}
	}
}

// The real apt-get runs here, because the script depends on its message.
func TestAptGetWaitsForEachLock(t *testing.T) {
	for lock, action := range map[string]string{
		"var/lib/apt/lists/lock":      "update",
		"var/lib/dpkg/lock-frontend":  "check",
		"var/cache/apt/archives/lock": "clean",
	} {
		t.Run(action, func(t *testing.T) {
			holder := holdLock(t, filepath.Join(privateApt(t), lock))
			command := exec.CommandContext(t.Context(), aptGetScript, action)
			messages := bufio.NewReader(must.Get(command.StderrPipe())(t))
			must.Succeed(t, command.Start())

			first, _ := messages.ReadString('\n')
			if !strings.HasPrefix(first, "Waiting") || !strings.Contains(first, lock) {
				t.Errorf("got %q, want that the script waits for %s", first, lock)
			}
			must.Succeed(t, holder.Close())
			rest, _ := io.ReadAll(messages)
			if err := command.Wait(); err != nil {
				t.Errorf("after the release of the lock: %v: %s", err, rest)
			}
		})
	}
}

func TestAptGetGivesUpAtTheTimeLimit(t *testing.T) {
	holdLock(t, filepath.Join(privateApt(t), "var/lib/apt/lists/lock"))
	t.Setenv("HERALD_APT_WAIT", "1")
	output, err := exec.CommandContext(t.Context(), aptGetScript, "update").CombinedOutput()
	if err == nil || !strings.Contains(string(output), "E: Could not get lock") {
		t.Errorf("got %q (%v), want apt's error", output, err)
	}
}

// The download fails, so the lab updates the lists. That needs the lock.
func TestADownloadWaitsForTheLockOfTheLists(t *testing.T) {
	holdLock(t, filepath.Join(privateApt(t), "var/lib/apt/lists/lock"))
	t.Setenv("HERALD_APT_WAIT", "3")
	err := debian("missing").fill(t.Context(), t.TempDir())
	if err == nil || strings.Count(err.Error(), "Waiting") != 1 {
		t.Errorf("got %v, want one wait: for the update, and not for the missing package", err)
	}
}

const aptGetScript = "../../../tools/apt-get.sh"

// privateApt gives apt-get an empty root directory without sources, and returns that directory.
func privateApt(t *testing.T) string {
	if !exists("/var/lib/apt") {
		t.Skip("needs Debian")
	}
	root := t.TempDir()
	for _, dir := range []string{
		"etc/apt/apt.conf.d", "etc/apt/preferences.d", "etc/apt/sources.list.d",
		"var/lib/apt/lists/partial", "var/lib/dpkg", "var/cache/apt/archives/partial",
	} {
		must.Succeed(t, os.MkdirAll(filepath.Join(root, dir), 0o755))
	}
	must.Succeed(t, os.WriteFile(filepath.Join(root, "var/lib/dpkg/status"), nil, 0o644))
	config := filepath.Join(root, "config")
	must.Succeed(t, os.WriteFile(config, []byte(`Dir "`+root+`/";`), 0o644))
	t.Setenv("APT_CONFIG", config)
	return root
}

// holdLock locks a file as apt does, until the file is closed or the test ends.
func holdLock(t *testing.T, name string) *os.File {
	file := must.Get(os.Create(name))(t)
	t.Cleanup(func() { _ = file.Close() })
	must.Succeed(t, unix.FcntlFlock(file.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}))
	return file
}
