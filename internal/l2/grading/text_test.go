package grading

import (
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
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
	s := fitness.Signs{PodNetwork: fitness.ByFamily[fitness.Evidence]{IPv4: fitness.LacksPodRoutes, IPv6: fitness.HasPodRoutes}}
	if got := TextOf(s)[:ipv4RoutesLetter]; got != "--ss--" {
		t.Errorf("the text begins with %q", got)
	}
}

func TestMissingRoutesInGossip(t *testing.T) {
	names := []lb.NodeName{"a", "b.example.org", "c", lb.NodeName(strings.Repeat("d", 253)), "e"}
	byDigest := map[string]lb.NodeName{}
	for _, name := range names {
		byDigest[digestOf(name)] = name
	}
	named := func(digest string) lb.NodeName { return byDigest[digest] }
	s := fitness.Signs{Proxy: fitness.Works}
	s.Routes.IPv4 = fitness.Routes{Kind: fitness.Direct, Missing: fitness.NodeSetOf(names...)}
	s.Routes.IPv6 = fitness.Routes{Kind: fitness.Tunneled, Missing: fitness.NodeSetOf(names[1:]...)}
	text := TextOf(s)
	if got := routesOf(text, named); got != s.Routes || len(text) > 50 {
		t.Errorf("%v travels as %q, and arrives as %v", s.Routes, text, got)
	}
	for end := range text {
		got := routesOf(text[:end], named).IPv4.Missing
		if got != fitness.NodeSetOf(names[:len(got.Names())]...) {
			t.Errorf("%q names %v", text[:end], got.Names())
		}
	}
}
