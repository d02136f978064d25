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
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

//go:embed guest.sh
var guestScript string

const (
	// guestVariable is set when the test program runs in the guest.
	guestVariable = "HERALD_GUEST"
	// commandAddress is where the guest accepts commands. Only the control host of the lab reaches it.
	commandAddress = "198.18.0.2:80"
)

// serveCommands runs in the guest. The body of each request is a shell command, and the response is
// its output.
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

// startGuest boots the guest, and waits until it accepts commands. If an earlier run has kept the
// lab, the old guest is replaced.
func startGuest(ctx context.Context) error {
	tests, err := os.Executable()
	if err != nil {
		return err
	}
	dir := guestFile("")
	script := uml.Prelude + fmt.Sprintf("DIR='%s' TESTS='%s'\n%s", dir, tests, guestScript)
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
	guest := uml.Guest{
		Init: guestFile("init"), Dir: dir, Memory: "768M",
		Taps: []string{"guest", "tap-untagged", "tap-vlan100", "tap-vlan104"},
	}
	if err := cluster.Start(ctx, lab.Control, "guest", guest.Command()...); err != nil {
		return err
	}
	return uml.AwaitBoot(ctx, cluster.LogFile(lab.Control, "guest"), func() bool {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		return guestAnswers(ctx)
	})
}

func guestAnswers(ctx context.Context) bool {
	_, err := inGuest(ctx, "true")
	return err == nil
}

// capabilities are those of a speaker that allows passive peers. DAC_READ_SEARCH lets it start from
// a clone in a user's home directory.
const capabilities = "+net_raw,+net_bind_service,+dac_read_search"

// startSpeakers starts the speakers in the guest, and waits until they have joined each other. Each
// speaker uses the node name, pod name and IP address of a speaker pod in the lab.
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
