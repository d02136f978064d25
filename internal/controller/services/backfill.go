package services

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// backfillPause is the time between two writes that only record the last addresses of a Service.
// After an upgrade, all Services need one.
const backfillPause = 100 * time.Millisecond

// backfill gives each of these writes its turn. The zero value is ready for use.
type backfill struct {
	turns map[lb.ServiceKey]time.Time
	// next is the earliest turn that no Service has.
	next time.Time
}

// remember records the addresses in "want" if that costs no write of its own, or if it is the turn
// of the Service. Otherwise, it returns the time until then.
func (b *backfill) remember(svc, want *corev1.Service, d lb.Decision) time.Duration {
	key := kube.Key(svc)
	remembering := kube.CopyStatus(want)
	kube.Remember(remembering, d)
	needsOwnWrite := kube.SameStatus(svc, want) && !kube.SameStatus(svc, remembering)
	if needsOwnWrite {
		b.reserveTurn(key)
		if wait := time.Until(b.turns[key]); wait > 0 {
			return wait
		}
	}
	b.forget(key)
	want.Annotations = remembering.Annotations
	return 0
}

func (b *backfill) reserveTurn(key lb.ServiceKey) {
	if _, hasTurn := b.turns[key]; hasTurn {
		return
	}
	if b.turns == nil {
		b.turns = map[lb.ServiceKey]time.Time{}
	}
	if now := time.Now(); b.next.Before(now) {
		b.next = now
	}
	b.turns[key] = b.next
	b.next = b.next.Add(backfillPause)
}

func (b *backfill) forget(key lb.ServiceKey) { delete(b.turns, key) }
