//go:build e2e

package bonds

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

//go:embed guest.sh
var guestScript string

const (
	// kernel is the program of the Debian package user-mode-linux.
	kernel = "linux.uml"
	// guestVariable is set when the test program runs in the guest.
	guestVariable = "HERALD_GUEST"
	// commandAddress is where the guest accepts commands. Only the control host of the lab reaches it.
	commandAddress = "198.18.0.2:80"
)

// whyNoGuest returns why this machine cannot run the guest, or "".
func whyNoGuest() string {
	if runtime.GOARCH != "amd64" {
		return "User-Mode Linux does not run on " + runtime.GOARCH
	}
	if _, err := exec.LookPath(kernel); err != nil {
		return "User-Mode Linux is not installed: run tools/setup.sh"
	}
	return ""
}

// serveCommands runs in the guest. The body of each request is a shell command, and the response is its output.
func serveCommands() error {
	return http.ListenAndServe(commandAddress, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		command := exec.Command("sh", "-e")
		command.Stdin = r.Body
		output, err := command.CombinedOutput()
		if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
		_, _ = w.Write(output)
	}))
}

// inGuest runs a shell command in the guest, and returns its output.
func inGuest(ctx context.Context, command string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+commandAddress, strings.NewReader(command))
	if err != nil {
		return "", err
	}
	response, err := (&http.Transport{DialContext: cluster.DialFrom(lab.Control), DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	output, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("run %s: %s", command, output)
	}
	return string(output), err
}

// guestFile returns the path of a file that the guest sees in /run/lab.
func guestFile(name string) string { return filepath.Join(cluster.HostDir(lab.Control), "guest", name) }

// addTap creates the link between the control host and the guest.
func addTap(ctx context.Context, l *lab.Lab) error {
	_, err := l.Exec(ctx, lab.Control, "sh", "-ec", "ip tuntap add guest mode tap; ip address add 198.18.0.1/24 dev guest; ip link set guest up")
	return err
}

// startGuest boots the guest, and waits until it accepts commands. If an earlier run has kept the lab, the old guest is replaced.
func startGuest(ctx context.Context) error {
	tests, err := os.Executable()
	if err != nil {
		return err
	}
	dir := guestFile("")
	script := fmt.Sprintf("#!/bin/sh\nDIR='%s' TESTS='%s'\n%s", dir, tests, guestScript)
	err = errors.Join(
		cluster.Stop(lab.Control, "guest", syscall.SIGTERM),
		os.RemoveAll(cluster.LogFile(lab.Control, "guest")),
		os.RemoveAll(dir),
		os.MkdirAll(dir, 0o755),
		os.WriteFile(guestFile("init"), []byte(script), 0o755),
		os.WriteFile(guestFile("secretkey"), []byte("the key of the speakers in the guest"), 0o600))
	if err != nil {
		return err
	}
	// Each system call in the guest switches between two processes of the machine. This is much faster if both processes use the same CPU and
	// have a high priority. With autogroups, a nice value counts only within a session, so the autogroup needs its own nice value: sched(7).
	err = cluster.Start(ctx, lab.Control, "guest", "sh", "-c", `echo -15 >/proc/self/autogroup; exec nice -n -15 taskset --cpu-list "$@"`, "sh", lastCPU(),
		kernel, "mem=768M", "root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro", "quiet",
		"init="+guestFile("init"), "uml_dir="+dir, "eth0=tuntap,guest",
		"eth1=tuntap,tap-untagged", "eth2=tuntap,tap-vlan100", "eth3=tuntap,tap-vlan104", "con=null", "con0=null,fd:1")
	if err != nil {
		return err
	}
	return awaitBoot(ctx)
}

// lastCPU returns the number of the last CPU that this process may use.
func lastCPU() string {
	var permitted unix.CPUSet
	_ = unix.SchedGetaffinity(0, &permitted) // after an error, the result is CPU 0
	cpu := 1023
	for cpu > 0 && !permitted.IsSet(cpu) {
		cpu--
	}
	return strconv.Itoa(cpu)
}

// errProcessor means that User-Mode Linux cannot save all registers of this processor. For example, versions before 6.13 cannot save AMX registers.
var errProcessor = errors.New("this version of User-Mode Linux does not run on this processor")

// awaitBoot waits until the guest accepts commands, or until its kernel panics.
func awaitBoot(ctx context.Context) error {
	var console []byte
	var panicked bool
	err := herald.Await(ctx, "the guest to boot", func(ctx context.Context) (err error) {
		console, _ = os.ReadFile(cluster.LogFile(lab.Control, "guest"))
		if panicked = bytes.Contains(console, []byte("Kernel panic")); !panicked {
			ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
			defer cancel()
			_, err = inGuest(ctx, "true")
		}
		return err
	})
	switch {
	case bytes.Contains(console, []byte("ptrace set fp regs failed")):
		return errProcessor
	case err != nil || panicked:
		return errors.Join(err, fmt.Errorf("the guest has not booted:\n%s", console))
	}
	return nil
}

// capabilities are those of a speaker that allows passive peers. DAC_READ_SEARCH lets it start from a clone in a user's home directory.
const capabilities = "+net_raw,+net_bind_service,+dac_read_search"

// startSpeakers starts the speakers in the guest, and waits until they have joined each other. Each speaker uses the node name, pod name
// and IP address of a speaker pod in the lab.
func startSpeakers(ctx context.Context) error {
	program, err := filepath.Abs(herald.Programs(root)[speakerImage])
	if err != nil {
		return err
	}
	for _, node := range cluster.NodeNames() {
		pod, err := herald.Speaker(ctx, cluster, node)
		if err != nil {
			return err
		}
		_, err = inGuest(ctx, fmt.Sprintf("ip netns exec %[1]s setpriv --bounding-set=-all,"+capabilities+" "+
			"'%[2]s' --kubeconfig=%[3]s --namespace=%[4]s --node-name=%[1]s --pod-name=%[5]s "+
			"--host=%[6]s --ml-bindaddr=%[6]s --ml-labels=component=speaker --ml-secret-key-path=/run/lab --port=0 "+
			">/run/lab/%[1]s.log 2>&1 &",
			node, program, cluster.Kubeconfig(), herald.Namespace, pod.Name, pod.Status.PodIP))
		if err != nil {
			return err
		}
	}
	return herald.Await(ctx, "the speakers to join each other", func(context.Context) error {
		for _, node := range cluster.NodeNames() {
			log, _ := os.ReadFile(guestFile(string(node) + ".log"))
			if bytes.Count(log, []byte("member joined")) < len(cluster.NodeNames()) {
				return fmt.Errorf("the log of %s is:\n%s", node, log)
			}
		}
		return nil
	})
}
