package doctor

import (
	"testing"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// The other program need not run in a pod that doctor knows.
func TestDoctorNamesAConflictThatASpeakerReports(t *testing.T) {
	for reason, want := range map[lb.Reason]int{lb.ConflictingSession: 1, lb.ConnectionRefused: 0} {
		var session v1beta1.BGPSessionState
		session.Status.Reason = string(reason)
		check := checkOtherSpeakers(diagnosis.New(diagnosis.Cluster{Sessions: []v1beta1.BGPSessionState{session}}))
		if len(check.Problems) != want {
			t.Errorf("%s: got the problems %v, want %d", reason, check.Problems, want)
		}
	}
}
