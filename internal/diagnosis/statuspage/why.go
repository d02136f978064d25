package statuspage

import (
	"cmp"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// whyPage explains why clients can reach a Service, or why they cannot.
func whyPage(s *state, e diagnosis.Explanation) string {
	var d document
	d.begin(e.Service, e.Verdict, healthOf(e.Problem != nil, e.Unknown), s)
	if e.Problem != nil {
		d.advice(*e.Problem)
	}
	d.notes(e.Notes)
	if len(e.Addresses) > 0 {
		d.add("<h2>Addresses</h2>\n")
		addTable(&d, "Addresses", []string{"Address", "Pool", "Announced by"}, e.Addresses, func(a diagnosis.Address) {
			d.row(a.Address, a.Pool, a.Announcers())
		})
	}
	if len(e.Pools) > 0 {
		d.add("<h2>Pools</h2>\n")
		addTable(&d, "Pools", []string{"Pool", "Why not"}, e.Pools, func(p lb.PoolVerdict) {
			d.row(p.Pool, cmp.Or(p.WhyNot, "(this pool can assign an address)"))
		})
	}
	d.quarantine(e.Quarantined)
	if len(e.Nodes) > 0 {
		d.add("<h2>Nodes</h2>\n")
		addTable(&d, "Nodes", []string{"Node", "Layer 2", "BGP"}, diagnosis.NodeRows(e.Nodes), func(row []string) {
			d.row(row[0], cmp.Or(row[1], "not configured"), cmp.Or(row[2], "not configured"))
		})
	}
	if e.Endpoints != nil {
		d.endpoints(*e.Endpoints)
	}
	if c := e.Connections; c != nil {
		d.add("<h2>Open connections</h2>\n<p>%v. %v</p>\n", c.Message, c.Remedy)
	}
	if len(e.Events) > 0 {
		d.add("<h2>Last events</h2>\n<ol>\n")
		for _, event := range e.Events {
			d.add("<li><time>%v</time> %v: %v</li>\n", event.Time.Format("15:04:05"), event.Reason, event.Message)
		}
		d.add("</ol>\n")
	}
	d.end(e.Unreadable)
	return d.String()
}

func (d *document) endpoints(e diagnosis.Endpoints) {
	d.add("<h2>Endpoints</h2>\n<p>%v ready", e.Ready)
	if len(e.Nodes) > 0 {
		d.add(", on %v", lb.JoinNames(e.Nodes))
	}
	if e.Terminating > 0 {
		d.add("; %v of them terminating", e.Terminating)
	}
	d.add(".")
	if e.OnlyLocal {
		d.add(" With externalTrafficPolicy Local, only these nodes can forward traffic.")
	}
	d.add("</p>\n")
}
