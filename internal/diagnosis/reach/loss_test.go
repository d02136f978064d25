package reach

import (
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func TestLossIsBlamedWhereItExplainsTheResult(t *testing.T) {
	for name, c := range map[string]struct {
		pods int
		// lossy is the node that the speakers report.
		lossy lb.NodeName
		// The first and then each fourth connection to the targets in "sometimes" gets the reply.
		sometimes string
		reply     Reply
		broken    map[string]Reply
		part      Part
		text      string
	}{
		"lost handshakes":       {3, "node0", "address node", Silence, nil, PartLink, "node0 loses"},
		"hanging connections":   {3, "node0", "address", Stall, nil, PartLink, "node0 loses"},
		"at the node of a pod":  {3, "node2", "address node", Silence, nil, PartLink, "node2 loses"},
		"one pod, lost":         {1, "node0", "address", Silence, nil, PartLink, "node0 loses"},
		"one pod, not reported": {1, "", "address", Stall, nil, "", "packet loss"},
		"not reported":          {3, "", "address node", Stall, nil, "", "packet loss"},
		"not on the way":        {2, "node2", "node1", Silence, nil, PartPodNetwork, "through node1"},
		"refusals":              {3, "node0", "node", Refusal, nil, PartPodAccess, "loopback"},
		"and a firewall":        {3, "node0", "node", Silence, map[string]Reply{"address": Stall}, PartAddress, "stateful"},
		"and a broken node":     {3, "node0", "address", Stall, map[string]Reply{"node2": Silence}, PartNode, "node2"},
		"and a dead server":     {3, "node0", "address", Stall, map[string]Reply{"pod1": Refusal}, PartApplication, "pod1"},
		"passed by luck":        {3, "node0", "", Silence, nil, "", "answers this machine"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(3, c.pods)
			w.broken = c.broken
			loss := diagnosis.Problem{Message: string(c.lossy) + " loses packets"}
			if c.lossy != "" {
				w.Losses = []diagnosis.PacketLoss{{Nodes: []lb.NodeName{c.lossy}, Problem: loss}}
			}
			isHit := map[string]bool{}
			for word := range strings.FieldsSeq(c.sometimes) {
				isHit[word] = true
			}
			r := Test(w.Input, func(targets []*Target) {
				for _, target := range targets {
					for target.Wanted > 0 {
						reply := w.reply(target)
						if (isHit[string(target.Kind)] || isHit[target.Name]) && target.Tried%4 == 0 {
							reply = c.reply
						}
						target.Record(reply)
					}
				}
			})
			if r.Part != c.part || !strings.Contains(r.Verdict+r.Remedy, c.text) {
				t.Errorf("got %q: %s. %s\nwant %q: %s", r.Part, r.Verdict, r.Remedy, c.part, c.text)
			}
			named := strings.Count(fmt.Sprint(r.Verdict, r.Notes), loss.Message)
			if named != len(w.Losses) {
				t.Errorf("the loss is named %d times: %s; %v", named, r.Verdict, r.Notes)
			}
		})
	}
}
