package arping

import (
	"context"
	"net"
	"net/netip"
	"time"
)

// OwnerWatch describes repeated requests for one address, to see which hosts answer and when.
type OwnerWatch struct {
	Link     string
	Sender   netip.Addr // not used for IPv6
	Target   netip.Addr
	Interval time.Duration
}

// Reply is a reply to one of the requests.
type Reply struct {
	Request int // the number of the request
	Sent    time.Time
	MAC     string
}

// WatchOwners sends requests until the context ends, and returns all replies.
func WatchOwners(ctx context.Context, w OwnerWatch) ([]Reply, error) {
	s, err := openFor(w)
	if err != nil {
		return nil, err
	}
	defer s.close()
	var all []Reply
	for request := 0; ctx.Err() == nil; request++ {
		sent := time.Now()
		if err := s.send(w.Sender, w.Target); err != nil {
			return nil, err
		}
		for time.Since(sent) < w.Interval {
			r, ok, err := s.read()
			if err != nil {
				return nil, err
			}
			if ok && r.address == w.Target && !r.isGratuitous() {
				all = append(all, Reply{Request: request, Sent: sent, MAC: net.HardwareAddr(r.mac[:]).String()})
			}
		}
	}
	return all, nil
}

// asker sends ARP requests or neighbor solicitations, and receives the answers.
type asker interface {
	send(sender, target netip.Addr) error
	read() (packet, bool, error)
	close()
}

func openFor(w OwnerWatch) (asker, error) {
	if w.Target.Is6() {
		return openNDP(w.Link, w.Interval)
	}
	return open(w.Link, opReply, w.Interval)
}

// maxGap is how many requests in a row may lack a reply from a second host without ending an
// overlap. An overlap is a series of requests to which several hosts replied. Such gaps are allowed
// because a host may reply too late.
const maxGap = 2

// Overlap returns the duration of the longest series of requests to which several hosts replied.
func Overlap(replies []Reply) time.Duration {
	first, last := longestOverlap(replies)
	return last.Sent.Sub(first.Sent)
}

// OverlapRequests returns the length of the longest series of requests to which several hosts
// replied. Unlike the duration, this count does not grow when the machine is too busy to send
// requests.
func OverlapRequests(replies []Reply) int {
	first, last := longestOverlap(replies)
	if last == (Reply{}) {
		return 0
	}
	return last.Request - first.Request + 1
}

// longestOverlap finds the longest series of requests to which several hosts replied. It returns
// the second reply to the first request of the series, and the second reply to the last request.
func longestOverlap(replies []Reply) (first, last Reply) {
	var from, to Reply
	for i, r := range replies {
		if i == 0 || r.Request != replies[i-1].Request || r.MAC == replies[i-1].MAC {
			continue
		}
		if to == (Reply{}) || r.Request-to.Request > maxGap+1 {
			from = r
		}
		to = r
		if last == (Reply{}) || to.Request-from.Request > last.Request-first.Request {
			first, last = from, to
		}
	}
	return first, last
}
