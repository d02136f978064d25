package status_test

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/internal/kube/status"
)

var web = &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}

// guard is a Guard with writes that send nothing.
type guard struct {
	*status.Guard
	t *testing.T
}

func newGuard(t *testing.T) guard { return guard{status.NewGuard(fake.NewFakeClient(), nil), t} }

// try returns the pause before a change. If there is none, the write has the given outcome.
func (g guard) try(c status.Change, outcome status.Outcome) time.Duration {
	g.t.Helper()
	called := false
	wait, err := g.Write(g.t.Context(), c, func() (status.Outcome, error) {
		called = true
		return outcome, nil
	})
	if err != nil || called != (wait == 0) {
		g.t.Fatalf("the pause is %s, the error is %v, and the write was called: %t", wait, err, called)
	}
	return wait
}

// wait returns the pause before this content, and writes nothing.
func (g guard) wait(content string) time.Duration {
	return g.try(status.Change{Object: web, Content: content}, status.Unchanged)
}

// write writes a content as soon as it may.
func (g guard) write(content string) {
	time.Sleep(g.wait(content))
	g.try(status.Change{Object: web, Content: content}, status.Written)
}

func TestTheSameContentIsWrittenWithGrowingPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newGuard(t)
		var pauses []time.Duration
		for range 9 {
			pause := c.wait("192.0.2.1")
			pauses = append(pauses, pause)
			time.Sleep(pause)
			if again := c.wait("192.0.2.1"); again != 0 {
				t.Errorf("a pause of %s is followed by another pause of %s", pause, again)
			}
			c.write("192.0.2.1")
		}
		for i, least := range []time.Duration{0, 0, 0, 0, 10, 20, 30, 30, 30} {
			if least *= time.Second; pauses[i] < least || pauses[i] > least*3/2 {
				t.Errorf("pause %d is %s, want %s plus up to 50 %%", i, pauses[i], least)
			}
		}
		if pauses[7] == pauses[8] {
			t.Errorf("the pauses have no jitter, so two speakers could write at the same time: %v", pauses)
		}
		if diff := cmp.Diff(map[string]int{"Service": 1}, c.Contested()); diff != "" {
			t.Errorf("contested objects (-want +got):\n%s", diff)
		}
	})
}

func TestOtherContentIsWrittenImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newGuard(t)
		for range 20 {
			for _, content := range []string{"192.0.2.1", "192.0.2.2"} {
				if wait := c.wait(content); wait != 0 {
					t.Fatalf("a user's change to %s waits for %s", content, wait)
				}
				c.write(content)
			}
		}
		for range 10 {
			c.write("192.0.2.1")
		}
		if c.wait("192.0.2.1") == 0 || c.wait("192.0.2.2") != 0 {
			t.Error("during a contest, want a pause for the same content and no pause for a user's change")
		}
	})
}

func TestAContestEnds(t *testing.T) {
	other := status.Change{Object: &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "other"}}}
	for name, end := range map[string]func(guard){
		"when nobody has changed the object for 5 minutes": func(c guard) { time.Sleep(5 * time.Minute); c.try(other, status.Written) },
		"when the object is gone":                          func(c guard) { c.Forget(web) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newGuard(t)
				for range 10 {
					c.write("192.0.2.1")
				}
				if name, _ := c.Rival(web); name != "another program" {
					t.Fatal("an object that was restored 9 times is not contested")
				}
				end(c)
				if name, remaining := c.Rival(web); name != "" || remaining != 0 || len(c.Contested()) > 0 || c.wait("192.0.2.1") != 0 {
					t.Errorf("still contested: %v", c.Contested())
				}
			})
		})
	}
}

func TestOtherContentDoesNotEndThePauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newGuard(t)
		for range 10 {
			c.write("192.0.2.1")
		}
		c.write("192.0.2.2")
		if wait := c.wait("192.0.2.2"); wait < 30*time.Second {
			t.Errorf("the pause before restoring the new content is %s, want at least 30s", wait)
		}
		for i := range 6 { // the rival has stopped
			time.Sleep(time.Minute)
			c.write(strconv.Itoa(i))
		}
		if wait := c.wait("5"); wait != 0 || len(c.Contested()) > 0 {
			t.Errorf("after 6 minutes without a rewrite, the pause is %s, and %v are contested", wait, c.Contested())
		}
	})
}

func TestChangesBetweenDeletionsDoNotPreventThePauses(t *testing.T) {
	c := newGuard(t)
	creation := status.Change{Object: web, Content: "192.0.2.1", Missing: true}
	for i := range 4 {
		if wait := c.try(creation, status.Created); wait != 0 {
			t.Fatalf("the pause after %d deletions is %s, want none", i, wait)
		}
		c.write("192.0.2.2")
	}
	if c.try(creation, status.Created) == 0 {
		t.Error("there is no pause after 4 deletions")
	}
}

func TestAFailedWriteCountsOnlyIfItCreatedTheObject(t *testing.T) {
	refused := errors.New("refused")
	for outcome, contested := range map[status.Outcome]int{status.Written: 0, status.Unchanged: 0, status.Created: 1} {
		c := newGuard(t)
		for range 4 {
			_, err := c.Write(t.Context(), status.Change{Object: web}, func() (status.Outcome, error) { return outcome, refused })
			if !errors.Is(err, refused) {
				t.Errorf("outcome %d: the error is %v", outcome, err)
			}
		}
		if got := c.Contested()["Service"]; got != contested {
			t.Errorf("outcome %d: %d contested objects, want %d", outcome, got, contested)
		}
	}
}

func TestAnObjectWithTwoContestedPartsCountsOnce(t *testing.T) {
	c := newGuard(t)
	for i := range 5 {
		for _, part := range []status.Part{status.Addresses, status.Status} {
			wait := c.try(status.Change{Object: web, Part: part, Content: strconv.Itoa(int(part))}, status.Written)
			if (wait > 0) != (i == 4) {
				t.Errorf("write %d of part %d waits for %s", i, part, wait)
			}
		}
	}
	if diff := cmp.Diff(map[string]int{"Service": 1}, c.Contested()); diff != "" {
		t.Errorf("contested objects (-want +got):\n%s", diff)
	}
}

func TestAToolThatRevertsSettingsEveryFewMinutesIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newGuard(t)
		for range 4 {
			time.Sleep(3 * time.Minute)
			if wait := c.try(status.Change{Object: web, Part: status.Settings}, status.Written); wait != 0 {
				t.Errorf("a write waits for %s", wait)
			}
		}
		if diff := cmp.Diff(map[string][]string{"Service": {"another program"}}, c.Rivals()); diff != "" {
			t.Errorf("rivals (-want +got):\n%s", diff)
		}
	})
}
