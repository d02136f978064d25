package diagnosis_test

import (
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
)

func TestVerdictUsesTheSingularForOneSession(t *testing.T) {
	for sessions, want := range map[int]string{1: "0 of 1 BGP session established.", 2: "0 of 2 BGP sessions established."} {
		c := diagnosis.Cluster{Sessions: make([]v1beta1.BGPSessionState, sessions)}
		if got := diagnosis.New(c).BGPSessions().Verdict; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
