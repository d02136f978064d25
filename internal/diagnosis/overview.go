package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// Overview summarizes the state of Herald and lists its problems.
type Overview struct {
	Verdict  string    `json:"verdict"`
	Problems []Problem `json:"problems"`
	// Notes name faults of nodes and of the configuration that are not known to fail any client.
	Notes []Problem `json:"notes,omitempty"`

	Controllers Pods          `json:"controllers"`
	Speakers    Pods          `json:"speakers"`
	Pools       int           `json:"pools"`
	Sessions    SessionCount  `json:"bgpSessions"`
	Services    ServiceCounts `json:"services"`
	Nodes       []NodeSummary `json:"nodes"`
	// APIAddresses is empty unless Herald provides the address of the API server.
	APIAddresses []APIAddress `json:"apiServerAddresses,omitempty"`

	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// speakerReasons lists the condition reasons that speakers use to report problems on their nodes.
var speakerReasons = []lb.Reason{
	lb.SpeakersUnreachable, lb.StatusContested, lb.NoUsableLink, lb.NetworksLost, lb.NodeMisconfigured, lb.TooManyNetworks, lb.InvalidPauseTolerance,
	lb.PacketLoss,
}

// ServiceCounts counts Services of type LoadBalancer.
type ServiceCounts struct {
	Total          int `json:"total"`
	WithoutAddress int `json:"withoutAddress"`
	Unannounced    int `json:"unannounced"`
	// Failing counts the Services that fail some or all clients because of a node.
	Failing int `json:"failing,omitempty"`
	// External counts the Services whose announcement is left to another program.
	External int `json:"announcedExternally,omitempty"`
}

// Overview returns what works and what does not, the most important problems first.
func (d *Diagnosis) Overview() Overview {
	sessions := d.BGPSessions()
	o := Overview{Problems: []Problem{}, Nodes: []NodeSummary{}, Pools: len(d.View.Config.Pools), Sessions: sessions.SessionCount, Unreadable: d.Unreadable}
	o.Controllers, o.Speakers = d.Components()
	var apiProblems []Problem
	o.APIAddresses, apiProblems = d.APIAddresses()
	if missing := d.NotInstalled(); missing != nil {
		o.Verdict = "Herald is not installed."
		o.Problems = append([]Problem{*missing}, apiProblems...)
		return o
	}
	o.Nodes = d.nodeSummaries()
	faults, counts := d.faults()
	o.Services = counts
	findings, notes := d.nodeFindings()
	poolProblems, poolNotes := splitWarnings(d.PoolWarnings())
	risks := d.Risks()
	o.Notes = slices.Concat(notes, poolNotes, NotesOf(risks))
	o.Problems = append(o.Problems, slices.Concat(
		apiProblems, findings, podProblems(d.Cluster), d.ReportedProblems(speakerReasons...), d.Policies.Problems(d.Cluster),
		d.configProblems(), poolProblems, SessionProblems(sessions.Sessions), serviceProblems(faults),
		d.abandonedProblems(),
	)...)
	o.Verdict = o.verdict(len(poolNotes) > 0, risks)
	// Healthy clusters have these notes for ever, so they leave the verdict alone.
	o.Notes = slices.Concat(o.Notes, d.doubtNotes(), d.Policies.Notes())
	return o
}

func (o Overview) verdict(doubtsPool bool, risks []Risk) string {
	switch {
	case len(o.Problems) == 1:
		return "Herald has a problem."
	case len(o.Problems) > 1:
		return fmt.Sprintf("Herald has %d problems.", len(o.Problems))
	case len(o.Unreadable) > 0:
		return "No problem found, but some objects could not be read."
	case doubtsPool:
		return "Herald runs, but a pool may not work as intended."
	case len(risks) > 0:
		return "Herald runs, but " + risks[0].Summary + "."
	case len(o.Notes) > 0:
		return "No client is known to fail, but a node needs attention."
	case o.Services.Total == 0:
		return "No problem found. There is no Service of type LoadBalancer yet."
	case o.Services.External > 0:
		return `No problem found. Herald does not check what other programs announce; "kubectl herald test --all" tries to connect.`
	}
	return `No problem found. All Services are announced; "kubectl herald test --all" tries to connect.`
}

// configProblems reports invalid objects, a cluster without pools, and pools that no advertisement
// selects.
func (d *Diagnosis) configProblems() []Problem {
	if !d.complete {
		return nil
	}
	out := d.invalidObjects()
	if len(d.Objects.Pools) == 0 {
		out = append(out, Problem{
			Message: "there is no IPAddressPool, so no Service gets an address",
			Remedy:  lb.CreatePool,
		})
	}
	for _, p := range d.View.Config.Pools {
		if found := d.found(p); found.Reason != "" && found.Reason != lb.AddressesFound {
			message := fmt.Sprintf("IPAddressPool %s lacks addresses: %s", p.Name, found.Message)
			out = append(out, NewProblem(string(found.Reason), message, "kubectl herald pools"))
		}
		if d.LacksAdvertisement(p) {
			message := fmt.Sprintf("no advertisement selects IPAddressPool %s, so no node announces its addresses", p.Name)
			command := GetCommand(d.Namespace, "l2advertisements.metallb.io,bgpadvertisements.metallb.io")
			problem := NewProblem(string(lb.NoMatchingAdvertisement), message, command)
			problem.Remedy = d.Postpone(problem.Remedy)
			out = append(out, problem)
		}
	}
	return out
}

// LacksAdvertisement reports whether a pool needs an advertisement, and has not even an invalid one.
func (d *Diagnosis) LacksAdvertisement(p lb.Pool) bool {
	if p.Nodes != nil || p.AnnouncedExternally {
		return false
	}
	selectsPool := func(ad lb.Unused) bool { return slices.Contains(ad.Pools, p.Name) }
	return !d.advertisements[p.Name].Any() && !slices.ContainsFunc(d.View.Config.UnusedAdvertisements, selectsPool)
}

// refusedPeers returns the BGPPeers that only the speakers find invalid, because only they can read
// Secrets.
func (d *Diagnosis) refusedPeers() (out []Problem) {
	named := map[string]bool{}
	for _, p := range d.problems {
		if p.Object.Kind == "BGPPeer" {
			named[p.Object.Name] = true
		}
	}
	for i := range d.Sessions {
		s := d.Sessions[i].Status
		if s.Problem == "" || named[s.BGPPeer] {
			continue
		}
		named[s.BGPPeer] = true
		cause, _, _ := strings.Cut(s.Problem, "\n")
		message := fmt.Sprintf("BGPPeer %s is invalid: %s", s.BGPPeer, cause)
		out = append(out, NewProblem(string(lb.ConfigurationError), message, objectCommand(d.Namespace, "BGPPeer", s.BGPPeer)))
	}
	return out
}

// invalidObjects returns one Problem for each invalid object.
func (d *Diagnosis) invalidObjects() (out []Problem) {
	remedies := map[lb.ObjectRef]string{}
	for _, field := range d.Objects.Dangling() {
		if field.Invalidates {
			remedies[field.Object] = field.Remedy
		}
	}
	for _, problems := range groupBy(d.problems, func(p lb.Problem) lb.ObjectRef { return p.Object }) {
		object := problems[0].Object
		message := FirstOf(lb.Unused{Problem: problems[0]}.String(), len(problems))
		p := NewProblem(string(lb.ConfigurationError), message, objectCommand(d.Namespace, object.Kind, object.Name))
		if len(problems) == 1 {
			p.Remedy = cmp.Or(remedies[object], p.Remedy)
		}
		out = append(out, p)
	}
	return out
}
