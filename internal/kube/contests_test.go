package kube_test

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

var web = lb.ObjectRef{Kind: "Service", Namespace: "shop", Name: "web"}

func TestTheSameContentIsWrittenWithGrowingPauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := kube.NewContests()
		var pauses []time.Duration
		for range 9 {
			pause := c.Wait(web, "192.0.2.1")
			pauses = append(pauses, pause)
			time.Sleep(pause)
			if again := c.Wait(web, "192.0.2.1"); again != 0 {
				t.Errorf("a pause of %s is followed by another pause of %s", pause, again)
			}
			c.Wrote(web, "192.0.2.1")
		}
		for i, least := range []time.Duration{0, 0, 0, 0, 10, 20, 30, 30, 30} {
			if least *= time.Second; pauses[i] < least || pauses[i] > least*3/2 {
				t.Errorf("pause %d is %s, want %s plus up to 50 %%", i, pauses[i], least)
			}
		}
		if pauses[7] == pauses[8] {
			t.Errorf("the pauses have no jitter, so two speakers could write at the same time: %v", pauses)
		}
		if diff := cmp.Diff(map[string]int{"Service": 1}, c.Count()); diff != "" {
			t.Errorf("contested objects (-want +got):\n%s", diff)
		}
	})
}

func TestOtherContentIsWrittenImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := kube.NewContests()
		for range 20 {
			for _, content := range []string{"192.0.2.1", "192.0.2.2"} {
				if wait := c.Wait(web, content); wait != 0 {
					t.Fatalf("a user's change to %s waits for %s", content, wait)
				}
				c.Wrote(web, content)
			}
		}
		for range 10 {
			c.Wrote(web, "192.0.2.1")
		}
		if c.Wait(web, "192.0.2.1") == 0 || c.Wait(web, "192.0.2.2") != 0 {
			t.Error("during a contest, want a pause for the same content and no pause for a user's change")
		}
	})
}

func TestAContestEnds(t *testing.T) {
	other := lb.ObjectRef{Kind: "Service", Namespace: "shop", Name: "other"}
	for name, end := range map[string]func(*kube.Contests){
		"when nobody has changed the object for 5 minutes": func(c *kube.Contests) { time.Sleep(5 * time.Minute); c.Wrote(other, "") },
		"when the object is gone":                          func(c *kube.Contests) { c.Forget(web) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := kube.NewContests()
				for range 10 {
					c.Wrote(web, "192.0.2.1")
				}
				c.SetRival(web, "k3s")
				c.Wrote(web, "192.0.2.1")
				if name, _ := c.Rival(web); name != "k3s" {
					t.Fatal("an object that was restored 9 times is not contested")
				}
				end(c)
				if name, remaining := c.Rival(web); name != "" || remaining != 0 || len(c.Count()) > 0 || c.Wait(web, "192.0.2.1") != 0 {
					t.Errorf("still contested: %v", c.Count())
				}
			})
		})
	}
}

func TestOtherContentDoesNotEndThePauses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := kube.NewContests()
		for range 10 {
			c.Wrote(web, "192.0.2.1")
		}
		c.Wrote(web, "192.0.2.2")
		if wait := c.Wait(web, "192.0.2.2"); wait < 30*time.Second {
			t.Errorf("the pause before restoring the new content is %s, want at least 30s", wait)
		}
		for i := range 6 { // the rival has stopped
			time.Sleep(time.Minute)
			c.Wrote(web, strconv.Itoa(i))
		}
		if wait := c.Wait(web, "5"); wait != 0 || len(c.Count()) > 0 {
			t.Errorf("after 6 minutes without a rewrite, the pause is %s, and %v are contested", wait, c.Count())
		}
	})
}

func TestChangesBetweenDeletionsDoNotPreventThePauses(t *testing.T) {
	c := kube.NewContests()
	for i := range 4 {
		if wait := c.WaitToCreate(web); wait != 0 {
			t.Fatalf("the pause after %d deletions is %s, want none", i, wait)
		}
		c.Created(web, "192.0.2.1")
		c.Wrote(web, "192.0.2.2")
	}
	if c.WaitToCreate(web) == 0 {
		t.Error("there is no pause after 4 deletions")
	}
}
