package status

import (
	"math/rand/v2"
	"time"
)

const (
	// freeRewrites is how many times Herald restores an object without a pause, in case somebody
	// deleted or edited the object by mistake.
	freeRewrites = 3
	// firstPause is the first pause after the free rewrites. It doubles with each rewrite.
	firstPause = 10 * time.Second
	// longestPause is the longest pause between two rewrites, before jitter.
	longestPause = 30 * time.Second
	// contestEnd is how long an object still counts as contested after its last rewrite.
	contestEnd = 5 * time.Minute
	// eventTime is how often Herald repeats the event that names the rival. API servers delete
	// events after an hour.
	eventTime = 30 * time.Minute
)

// contest is the history of one part of an object. The zero value means that Herald has not written
// the part.
type contest struct {
	// content is the hash of the last write, and written is its time.
	content uint64
	written time.Time
	// recreated is when Herald last created the object after somebody had deleted it.
	recreated time.Time
	// unfinished is true between the creation of the object and the first write of its status.
	unfinished bool

	rewrites int
	// pause is the time from the last write to the next rewrite.
	pause time.Duration
	// until is the end time of the contest. Each rewrite extends the contest.
	until time.Time

	// rival is the name of the other program, and named is when Herald last looked it up.
	rival string
	named time.Time
}

// afterWrite returns the history after a write. A repeated content counts as a rewrite, unless it
// is the first status of a new object.
func (c contest) afterWrite(content uint64) contest {
	next := c.continued(content)
	isRepeated := content == c.content && !c.unfinished
	if isRepeated && c.isRecent() {
		next.setRewrites(c.rewrites + 1)
	}
	return next
}

// afterCreation returns the history after the object was created. Creating it again counts as a
// rewrite, even if the content is new.
func (c contest) afterCreation(content uint64) contest {
	next := c.continued(content)
	next.unfinished = true
	if c.isRecent() {
		next.setRewrites(c.rewrites + 1)
		next.recreated = next.written
	}
	return next
}

// afterYielding returns the history after Herald has left the object to a rival.
func (c contest) afterYielding(rival string) contest {
	c.written = time.Now()
	c.until = c.written.Add(contestEnd)
	return c.afterNaming(rival)
}

// afterNaming returns the history after Herald has found out who the rival is.
func (c contest) afterNaming(rival string) contest {
	c.rival = rival
	c.named = time.Now()
	return c
}

// continued returns what a write of this content keeps of the history.
func (c contest) continued(content uint64) contest {
	next := contest{content: content, written: time.Now(), recreated: c.recreated}
	isContested := c.remaining() > 0
	if isContested {
		next.until = c.until
		next.rival = c.rival
		next.named = c.named
	}
	// New content resets the rewrite count only while there is no sign of a rival. Otherwise, each
	// change would allow more free rewrites.
	if isContested || time.Since(c.recreated) < contestEnd {
		next.rewrites = c.rewrites
		next.pause = c.pause
	}
	return next
}

// setRewrites starts or extends the contest if the free rewrites are used up.
func (c *contest) setRewrites(rewrites int) {
	c.rewrites = rewrites
	if rewrites < freeRewrites {
		return
	}
	doublings := min(rewrites-freeRewrites, 8)
	pause := min(longestPause, firstPause<<doublings)
	c.pause = pause + rand.N(pause/2) // jitter, so that two speakers do not write at the same time
	c.until = c.written.Add(contestEnd)
}

func (c contest) isRecent() bool { return time.Since(c.written) < contestEnd }

func (c contest) hasRival() bool { return c.remaining() > 0 && c.rival != "" }

// remaining returns for how long the part still counts as contested.
func (c contest) remaining() time.Duration { return max(0, time.Until(c.until)) }

func (c contest) remainingPause() time.Duration { return max(0, c.pause-time.Since(c.written)) }
