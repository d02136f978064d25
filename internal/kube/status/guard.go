// Package status keeps Herald from fighting with another program over an object.
//
// Herald restores what others change or delete: statuses, its own reports, Secrets, a Role and
// caBundles. If the other program, the rival, does the same, both would write without end. So each
// process has one [Guard], and these writes pass [Guard.Write]. The Guard takes a repeated content
// as the sign of a rival. After a few repetitions the object is contested: the Guard delays further
// repetitions, names the rival in an event, and counts the object for the metric. New content for
// an existing object is never delayed, so changes by users take effect immediately.
//
//   - What does a caller do? guard.go
//   - When is an object contested, and how long is the pause? contest.go
//   - Who is the rival? rival.go
//
// The package sends no write itself. The writers are in internal/kube and in the controller.
package status

import (
	"context"
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

// Part is the part of an object that a write changes. The Guard compares a write with the last
// write of the same part.
type Part int

const (
	// Report is the whole of an object that only Herald creates, such as a ServiceL2Status.
	Report Part = iota
	// Addresses are the addresses in the status of a Service. The controller alternates between
	// writing addresses and conditions. If both were one part, no content would ever come twice in
	// a row.
	Addresses
	// Status is the status of a user's object, apart from Addresses.
	Status
	// Settings are fields that an installer may manage too: the data of a Secret, the rules of a
	// Role, a caBundle.
	Settings

	numberOfParts
)

// String returns the words by which an event refers to the part.
func (p Part) String() string {
	if p == Addresses || p == Status {
		return "the status"
	}
	return "this object"
}

// Change describes a write that the stored object needs.
type Change struct {
	// Object gives the kind, the namespace and the name. It gets the event.
	Object client.Object
	Part   Part
	// Content is a text that differs whenever Herald wants something else in the part. The Guard
	// keeps only a hash of it.
	Content string
	// Missing means that the object has to be created. A pause then applies to new content too.
	Missing bool
}

// Outcome says what a write has done.
type Outcome int

const (
	// Written means that the object has the content now, unless the write returns an error.
	Written Outcome = iota
	// Created is like Written, for an object that was created first, and got its status in a second
	// request. The creation counts even if the write returns an error: a rival may delete the
	// object between the two requests.
	Created
	// Unchanged means that there was nothing to write after all.
	Unchanged
)

// Recorder records events. It must not block.
type Recorder interface {
	Warning(obj runtime.Object, reason lb.Reason, message string)
}

// Guard limits how often a process restores objects that another program keeps changing or
// deleting. Any goroutine may call its methods, but only one at a time may write the same part of
// an object.
type Guard struct {
	api    client.Reader
	events Recorder
	seed   maphash.Seed

	mu       sync.Mutex
	contests map[key]contest
	cleaned  time.Time
}

type key struct {
	object lb.ObjectRef
	part   Part
}

// NewGuard returns the Guard of a process. The reader must read from the API server, because caches
// drop the managed fields. A speaker passes nil for the events: it reports [Guard.Rivals] on its Node.
func NewGuard(api client.Reader, events Recorder) *Guard {
	return &Guard{api: api, events: events, seed: maphash.MakeSeed(), contests: map[key]contest{}}
}

// Write calls write(), and returns its error. If the change has to wait, Write returns the
// remaining pause instead; the caller tries again after that time. Call Write only if the stored
// object differs from the content, because each repetition counts as the sign of a rival.
func (g *Guard) Write(ctx context.Context, c Change, write func() (Outcome, error)) (wait time.Duration, err error) {
	wait = g.wait(c)
	if wait > 0 {
		g.reportRival(ctx, c)
		return wait, nil
	}
	outcome, err := write()
	if outcome == Created {
		g.update(c, contest.afterCreation)
	}
	if err != nil || outcome == Unchanged {
		return 0, err
	}
	g.update(c, contest.afterWrite)
	// A GitOps tool reverts settings every few minutes. That is too seldom to make a write wait,
	// but its user needs the event.
	if c.Part == Settings {
		g.reportRival(ctx, c)
	}
	return 0, nil
}

// WaitsForKnownRival reports whether Write would delay the change because of a rival that has a
// name already. The caller can then spare the requests that prepare a write.
func (g *Guard) WaitsForKnownRival(c Change) bool {
	rival, _ := g.Rival(c.Object)
	return rival != "" && g.wait(c) > 0
}

// Yield records that the caller leaves a [Report] to a rival, and does not restore it for now. The
// object counts as contested.
func (g *Guard) Yield(o client.Object, rival string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	k := key{refOf(o), Report}
	g.contests[k] = g.contests[k].afterYielding(rival)
}

// Forget drops what the Guard knows about an object that Herald no longer writes.
func (g *Guard) Forget(o client.Object) {
	g.mu.Lock()
	defer g.mu.Unlock()
	ref := refOf(o)
	for part := range numberOfParts {
		delete(g.contests, key{ref, part})
	}
}

// Forgive drops the rewrites of a [Report] that is not contested yet, because they have another
// explanation.
func (g *Guard) Forgive(o client.Object) {
	g.mu.Lock()
	defer g.mu.Unlock()
	k := key{refOf(o), Report}
	if g.contests[k].remaining() == 0 {
		delete(g.contests, k)
	}
}

// Rival returns the program that keeps changing an object, and for how long the object still counts
// as contested. It returns "" and 0 if the object is not contested, or if the program is not known
// yet.
func (g *Guard) Rival(o client.Object) (name string, remaining time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	ref := refOf(o)
	for part := range numberOfParts {
		if c := g.contests[key{ref, part}]; c.hasRival() {
			return c.rival, c.remaining()
		}
	}
	return "", 0
}

// Rivals returns the sorted names of the programs that keep changing objects, by the kind of the
// objects.
func (g *Guard) Rivals() map[string][]string {
	g.mu.Lock()
	defer g.mu.Unlock()
	rivals := map[string][]string{}
	for k, c := range g.contests {
		if c.hasRival() {
			rivals[k.object.Kind] = lb.SortedSet(append(rivals[k.object.Kind], c.rival))
		}
	}
	return rivals
}

// Contested returns the number of contested objects of each kind.
func (g *Guard) Contested() map[string]int {
	g.mu.Lock()
	defer g.mu.Unlock()
	objects := map[lb.ObjectRef]bool{}
	for k, c := range g.contests {
		if c.remaining() > 0 {
			objects[k.object] = true
		}
	}
	counts := map[string]int{}
	for o := range objects {
		counts[o.Kind]++
	}
	return counts
}

func (g *Guard) wait(c Change) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	last := g.contests[c.key()]
	isNew := last.content != maphash.String(g.seed, c.Content)
	if isNew && !c.Missing {
		return 0
	}
	return last.remainingPause()
}

// update replaces the contest for a change by the result of next().
func (g *Guard) update(c Change, next func(last contest, content uint64) contest) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.forgetOldWrites()
	k := c.key()
	g.contests[k] = next(g.contests[k], maphash.String(g.seed, c.Content))
}

// forgetOldWrites keeps the map small. Most objects are written once.
func (g *Guard) forgetOldWrites() {
	if time.Since(g.cleaned) < contestEnd {
		return
	}
	g.cleaned = time.Now()
	maps.DeleteFunc(g.contests, func(_ key, c contest) bool { return time.Since(c.written) >= contestEnd })
}

// reportRival finds out who keeps changing a contested object and records an event, unless that was
// done recently.
func (g *Guard) reportRival(ctx context.Context, c Change) {
	if !g.isReportDue(c.key()) {
		return
	}
	rival := findRival(ctx, g.api, c.Object)
	g.update(c, func(last contest, _ uint64) contest { return last.afterNaming(rival) })
	if g.events != nil {
		message := fmt.Sprintf("%s keeps changing %s; Herald restores it at most once every %s", rival, c.Part, longestPause)
		g.events.Warning(c.Object, lb.StatusContested, message)
	}
}

// isReportDue reports whether a part is contested, and no recent event names the rival of its object.
func (g *Guard) isReportDue(k key) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	for part := range numberOfParts {
		c := g.contests[key{k.object, part}]
		if c.hasRival() && time.Since(c.named) < eventTime {
			return false
		}
	}
	return g.contests[k].remaining() > 0
}

func (c Change) key() key { return key{refOf(c.Object), c.Part} }

func refOf(o client.Object) lb.ObjectRef {
	return lb.ObjectRef{Kind: reflect.TypeOf(o).Elem().Name(), Namespace: o.GetNamespace(), Name: o.GetName()}
}
