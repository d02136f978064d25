package reporting

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// OnProbeRequest sets the function that gets each new request. Call it before Start. A request from
// before the start is out of date.
func (s *ConfigurationState) OnProbeRequest(handle func(lb.ProbeRequest)) {
	var inbox report.Inbox
	s.look = func(o client.Object) {
		state, ok := o.(*v1beta1.ConfigurationState)
		if !ok {
			return
		}
		if r, isNew := inbox.Take(state); isNew {
			handle(r)
		}
	}
}
