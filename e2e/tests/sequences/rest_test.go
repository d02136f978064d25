//go:build e2e

package sequences

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// countPings returns the number of echo requests that a node has sent.
func countPings(ctx context.Context, node lab.Host) (int, error) {
	text, err := world.Exec(ctx, node, "awk", `$1 == "IcmpMsg:" { for (i = 2; i <= NF; i++) { if (name[i] == "OutType8") print $i; name[i] = $i } }`, "/proc/net/snmp")
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(text))
}

const observed = "node3"

// awaitPings waits until the observed node sends between "least" and "most" pings a second.
func awaitPings(ctx context.Context, least, most float64) error {
	return herald.Await(ctx, fmt.Sprintf("%s to send %g to %g pings a second", observed, least, most), func(ctx context.Context) error {
		began := time.Now()
		before, errBefore := countPings(ctx, observed)
		time.Sleep(3 * time.Second)
		after, errAfter := countPings(ctx, observed)
		if err := errors.Join(errBefore, errAfter); err != nil {
			return err
		}
		if rate := float64(after-before) / time.Since(began).Seconds(); rate < least || rate > most {
			return fmt.Errorf("it sends %.1f", rate)
		}
		return nil
	})
}

// restartSpeakerFrom replaces the speaker of one node by that of a commit.
func restartSpeakerFrom(ctx context.Context, commitRoot string, node lab.Host) error {
	speaker, err := herald.Speaker(ctx, world.Lab, node)
	if err != nil {
		return err
	}
	return errors.Join(
		world.ReplacePrograms(herald.Programs(commitRoot)),
		world.Client().CoreV1().Pods(speaker.Namespace).Delete(ctx, speaker.Name, metav1.DeleteOptions{}),
		herald.AwaitReady(ctx, world.Lab),
		world.AwaitCalm(ctx),
		world.ReplacePrograms(herald.Programs(root)),
	)
}

func setTolerance(ctx context.Context, change string) error {
	return world.Kubectl(ctx, "annotate", "nodes", "--all", "--overwrite", "metallb.io/pause-tolerance"+change).Run()
}

// A round begins about every 100 ms. It has one or two pings in each of the two networks.
func TestPingsAtRest(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	expose(ctx, t, "web", "192.168.10.234")
	must.Succeed(t, awaitPings(ctx, 16, 46))
}

// loseNode cuts off node2. So the released speaker is once a witness beside a new one, and once the
// victim. The nodes have two networks, and the check of the pod network adds a ping every 2 s.
func TestPingsFollowTheNeedBesideAReleasedSpeaker(t *testing.T) {
	released := must.Get(herald.BuildCommit(t.Context(), root, herald.BeforeDefaultTolerance, "binaries"))(t)
	must.Succeed(t, restartSpeakerFrom(t.Context(), root, observed)) // after an earlier test, it may distrust its pings to node2
	for _, old := range []lab.Host{"node1", "node2"} {
		t.Run(string(old), func(t *testing.T) {
			ctx := herald.Begin(t, world.Lab)
			t.Cleanup(func() {
				ctx := context.Background()
				must.Succeed(t, errors.Join(setTolerance(ctx, "-"), restartSpeakerFrom(ctx, root, old)))
			})
			must.Succeed(t, setTolerance(ctx, "=1s"))
			must.Succeed(t, restartSpeakerFrom(ctx, released, old))
			marks := must.Get(world.CountMarks(ctx))(t)
			must.Succeed(t, awaitPings(ctx, 0, 1))
			expose(ctx, t, "web", "192.168.10.246")
			must.Succeed(t, awaitPings(ctx, 6, 24))
			if now := must.Get(world.CountMarks(ctx))(t); now != marks {
				t.Errorf("%d pods were marked, although all nodes work", now-marks)
			}
			loseNode(ctx, t)
			must.Succeed(t, setTolerance(ctx, "-"))
			must.Succeed(t, awaitPings(ctx, 25, 90)) // the released speaker has no tolerance
			must.Succeed(t, world.AwaitCalm(ctx))
			loseNode(ctx, t)
		})
	}
}
