package report

import (
	"encoding/json"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

var paceNames = map[lb.Pace]string{lb.Prompt: "Prompt", lb.Measured: "Measured", lb.AtRest: "AtRest"}

// RequestPatch returns the merge patch that writes a request into spec.probe. It sets every field,
// so nothing remains of what was there.
func RequestPatch(r lb.ProbeRequest) []byte {
	probe := v1beta1.ProbeRequest{ID: int64(r.ID), Addresses: encodeList(r.Addresses, lb.MaxProbes, encodeAddress), Pace: paceNames[r.Pace]}
	spec := v1beta1.ConfigurationStateSpec{Probe: &probe}
	patch, _ := json.Marshal(map[string]any{"spec": spec}) // strings and numbers always have a JSON form
	return patch
}

// decodeRequest returns a request with the ID zero if there is no valid request. One invalid
// address spoils the whole request: the controller would take that address for probed.
func decodeRequest(in *v1beta1.ProbeRequest) lb.ProbeRequest {
	if in == nil || len(in.Addresses) == 0 || len(in.Addresses) > lb.MaxProbes {
		return lb.ProbeRequest{}
	}
	r := lb.ProbeRequest{ID: uint64(in.ID)}
	for _, text := range in.Addresses {
		a, valid := lb.ParseAddress(text)
		if !valid {
			return lb.ProbeRequest{}
		}
		r.Addresses = append(r.Addresses, a)
	}
	for pace, name := range paceNames {
		if name == in.Pace {
			r.Pace = pace
		}
	}
	return r
}

// Inbox finds the new requests in the versions of a speaker's ConfigurationState. The zero value is
// ready for use.
type Inbox struct {
	started bool
	// lastID is compared only for equality, so no stored ID can block later requests.
	lastID uint64
}

// Take returns the request in this version, and whether it is new. That in the first version was
// meant for an earlier speaker, and is out of date.
func (in *Inbox) Take(state *v1beta1.ConfigurationState) (r lb.ProbeRequest, isNew bool) {
	r = decodeRequest(state.Spec.Probe)
	isNew = in.started && r.ID != 0 && r.ID != in.lastID
	*in = Inbox{started: true, lastID: r.ID}
	return r, isNew
}
