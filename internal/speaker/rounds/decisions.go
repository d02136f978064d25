package rounds

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/reporter"
	"github.com/herald-lb/herald/internal/speaker/servicestore"
)

// decisions keeps this node's BGP verdicts about all Services, and the routes to advertise. It
// stores the results separately for each Service, so that a change of one Service does not require
// new decisions about all Services.
type decisions struct {
	node    lb.NodeName
	planner *plan.Planner
	// view lacks the grades. "graded" means that they may change some verdict.
	view    plan.View
	grades  ownership.Grades
	graded  bool
	history history

	verdicts map[lb.ServiceKey]lb.BGPVerdict
	routes   *plan.Routes
	weights  *plan.Weights
	// decideLater schedules another decision about a Service after a delay.
	decideLater func(lb.ServiceKey, time.Duration)
	// rulesMissing reports whether kube-proxy still lacks the rules for the new endpoint of a
	// Service on this node.
	rulesMissing func(lb.ServiceKey) bool
}

func newDecisions(decideLater func(lb.ServiceKey, time.Duration), rulesMissing func(lb.ServiceKey) bool) *decisions {
	return &decisions{
		verdicts: map[lb.ServiceKey]lb.BGPVerdict{}, routes: plan.NewRoutes(), weights: plan.NewWeights(),
		decideLater: decideLater, rulesMissing: rulesMissing,
	}
}

// setView replaces the view that all verdicts depend on. Call decide for all Services afterwards.
func (d *decisions) setView(v plan.View) {
	d.node = v.Node
	d.view = v
	d.replan()
}

// setGrades replaces the grades. If it returns true, call decide for all Services afterwards.
func (d *decisions) setGrades(g ownership.Grades) (matters bool) {
	d.grades = g
	if d.planner == nil {
		return false
	}
	wasGraded := d.graded
	d.replan()
	return wasGraded || d.graded
}

func (d *decisions) replan() {
	v := withGrades(d.view, d.grades)
	d.graded = v.Advice != nil || v.CutOff || v.Fitness.MayDiffer()
	d.planner = plan.New(v)
}

// decide updates the verdicts about these Services and returns what changed.
func (d *decisions) decide(services servicestore.Services) []reporter.BGPChange {
	var changes []reporter.BGPChange
	for key, svc := range services {
		before, known := d.verdicts[key]
		if !known && svc == nil {
			continue
		}
		c := reporter.BGPChange{Key: key, Before: before, Now: lb.BGPVerdict{Reason: lb.NotLoadBalancer, Message: plan.WhyDeleted}}
		if svc != nil {
			c.Service = &svc.Service
			c.Now = d.verdictAbout(svc, before)
		}
		postponed := d.weights.Damp(key, c.Now.Routes, time.Now())
		if postponed > 0 {
			d.decideLater(key, postponed)
		}
		if c.Now.Equal(c.Before) {
			continue
		}
		if svc == nil {
			delete(d.verdicts, key)
		} else {
			d.verdicts[key] = c.Now
		}
		d.routes.Set(key, c.Now.Routes)
		changes = append(changes, c)
	}
	return changes
}

func (d *decisions) verdictAbout(svc *plan.ServiceEndpoints, before lb.BGPVerdict) lb.BGPVerdict {
	if !d.graded {
		return d.planner.BGP(svc.Service, d.forwarded(svc))
	}
	if !d.history.keepsRoutes(d.grades.Nodes[d.node].Signs) {
		before = lb.BGPVerdict{}
	}
	key := svc.Service.Key
	s := plan.ServiceEndpoints{Service: svc.Service, Endpoints: d.forwarded(svc), Changes: d.history.changes[key]}
	return d.planner.GradedBGP(s, before, d.history.sharingWith(key)...)
}

// forwarded returns the endpoints of a Service. If another node has a serving endpoint, the result
// leaves out the ready endpoints on this node until kube-proxy forwards to them.
func (d *decisions) forwarded(svc *plan.ServiceEndpoints) []lb.Endpoint {
	others := slices.ContainsFunc(svc.Endpoints, func(e lb.Endpoint) bool { return e.Serving && e.Node != d.node })
	if !others || !d.rulesMissing(svc.Service.Key) {
		return svc.Endpoints
	}
	return slices.DeleteFunc(slices.Clone(svc.Endpoints), func(e lb.Endpoint) bool { return e.Node == d.node && !e.Terminating })
}
