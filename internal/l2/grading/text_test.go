package grading

import (
	"testing"

	"github.com/herald-lb/herald/internal/fitness"
)

func TestSignsInGossip(t *testing.T) {
	for _, e := range allEvidence {
		if s := (fitness.Signs{Proxy: e, API: fitness.Works, PodNetwork: fitness.Both(e)}); SignsOf(TextOf(s)) != s {
			t.Errorf("%v arrives as %v", s, SignsOf(TextOf(s)))
		}
	}
	for _, stalled := range allStalled {
		s := fitness.Signs{ProxyStalled: stalled, PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: fitness.Works, IPv6: fitness.Failed}}
		if text := TextOf(s); SignsOf(text) != s {
			t.Errorf("%v travels as %q, and arrives as %v", s, text, SignsOf(text))
		}
	}
	for text, want := range map[string]fitness.Signs{"wwfff-": {Proxy: fitness.Works, API: fitness.Works, PodNetwork: fitness.Both(fitness.Failed)}, "f": {Proxy: fitness.Failed}, "xw\xff\xff": {API: fitness.Works}} {
		if got := SignsOf(text); got != want {
			t.Errorf("%q: %v, want %v", text, got, want)
		}
	}
}

func TestThePreviousReleaseGetsTheLettersThatItKnows(t *testing.T) {
	s := fitness.Signs{PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: fitness.Unrouted, IPv6: fitness.Routed}}
	if got := TextOf(s)[:ipv4RoutesLetter]; got != "--ss--" {
		t.Errorf("the text begins with %q", got)
	}
}
