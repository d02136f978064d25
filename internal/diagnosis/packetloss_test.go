package diagnosis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

func TestWhichNodeLosesPackets(t *testing.T) {
	// "ab" means that a reports the loss of its pings to b.
	for name, tc := range map[string]struct {
		reports string
		dead    lb.NodeName
		want    string
	}{
		"one of three":                {reports: "ab cb ba bc", want: "[[b]]"},
		"one report is still to come": {reports: "ab ba bc", want: "[[b]]"},
		"one of four":                 {reports: "ab db bc bd", want: "[[b]]"},
		"one of many":                 {reports: "ac bc cd ce", want: "[[c]]"},
		"two of many":                 {reports: "ac bc cd ce km lm mn mo", want: "[[c] [m]]"},
		"one of two":                  {reports: "ab ba", want: "[[a b]]"},
		"the switch":                  {reports: "ab ac ba bc ca cb", want: "[[a b c]]"},
		"a node limits pings":         {reports: "ab cb", want: "[]"},
		"the lossy node has died":     {reports: "ab cb ba bc", dead: "b", want: "[]"},
	} {
		var d Diagnosis
		d.States = map[lb.NodeName]report.Node{}
		d.Survey.Dead = map[lb.NodeName]bool{tc.dead: true}
		for pair := range strings.FieldsSeq(tc.reports) {
			from := lb.NodeName(pair[:1])
			r := d.States[from]
			r.LossyPaths = append(r.LossyPaths, lb.LossyPath{Node: lb.NodeName(pair[1:]), Link: "eth0"})
			d.States[from] = r
		}
		var got [][]lb.NodeName
		for _, loss := range d.PacketLosses() {
			got = append(got, loss.Nodes)
		}
		problems := d.ReportedProblems(speakerReasons...)
		if fmt.Sprint(got) != tc.want || len(problems) != len(got) {
			t.Errorf("%s: got %v and the problems %v, want %s", name, got, problems, tc.want)
		}
	}
}
