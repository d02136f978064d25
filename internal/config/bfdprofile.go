package config

import (
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

const bfdProfileKind = "BFDProfile"

// checkBFDProfiles returns the specs by name. The spec of an invalid profile is nil.
func checkBFDProfiles(all *report, o Objects) map[string]*v1beta1.BFDProfileSpec {
	out := map[string]*v1beta1.BFDProfileSpec{}
	for _, raw := range o.BFDProfiles {
		r := all.forObject(refTo(bfdProfileKind, &raw))
		parseBFDProfile(r, raw.Name, raw.Spec)
		out[raw.Name] = nil
		if !r.invalid {
			out[raw.Name] = &raw.Spec
		}
	}
	return out
}

// parseBFDProfile uses the defaults of FRR, because existing profiles rely on these defaults.
func parseBFDProfile(r *objectReport, name string, s v1beta1.BFDProfileSpec) lb.BFDProfile {
	return lb.BFDProfile{
		Name:             name,
		ReceiveInterval:  r.milliseconds("spec.receiveInterval", s.ReceiveInterval, 300),
		TransmitInterval: r.milliseconds("spec.transmitInterval", s.TransmitInterval, 300),
		DetectMultiplier: r.number("spec.detectMultiplier", s.DetectMultiplier, 3, 2, 255),
		EchoInterval:     echoInterval(r, s),
		EchoMode:         s.EchoMode != nil && *s.EchoMode,
		PassiveMode:      s.PassiveMode != nil && *s.PassiveMode,
		MinimumTTL:       r.number("spec.minimumTtl", s.MinimumTTL, 254, 1, 254),
	}
}

func echoInterval(r *objectReport, s v1beta1.BFDProfileSpec) time.Duration {
	if s.EchoInterval == nil || *s.EchoInterval != 0 {
		return r.milliseconds("spec.echoInterval", s.EchoInterval, 50)
	}
	if s.EchoMode != nil && *s.EchoMode {
		r.add("spec.echoInterval", "echoMode needs an echoInterval other than 0")
	}
	return 0
}

func (r *objectReport) milliseconds(field string, value *uint32, byDefault int) time.Duration {
	return time.Duration(r.number(field, value, byDefault, 10, 60000)) * time.Millisecond
}

func (r *objectReport) number(field string, value *uint32, byDefault, lowest, highest int) int {
	if value == nil {
		return byDefault
	}
	n := int(*value)
	if n < lowest || n > highest {
		r.add(field, "%d is not between %d and %d", n, lowest, highest)
	}
	return n
}
