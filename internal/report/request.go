package report

import (
	"encoding/json"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

var paceNames = map[lb.Pace]string{lb.Prompt: "Prompt", lb.Measured: "Measured", lb.AtRest: "AtRest"}

// RequestPatch returns the merge patch that writes a request into spec.probe. It sets every field, so nothing remains of what was there.
func RequestPatch(r lb.ProbeRequest) []byte {
	probe := v1beta1.ProbeRequest{ID: int64(r.ID), Addresses: encodeList(r.Addresses, lb.MaxProbes, encodeAddress), Pace: paceNames[r.Pace]}
	return mergePatch("spec", v1beta1.ConfigurationStateSpec{Probe: &probe})
}

func mergePatch(field string, value any) []byte {
	patch, _ := json.Marshal(map[string]any{field: value}) // strings and numbers always have a JSON form
	return patch
}

// HasRequest reports whether an object has spec.probe. An older CRD drops that field without an error.
func HasRequest(state *v1beta1.ConfigurationState) bool { return state.Spec.Probe != nil }

// decodeRequest returns a request with the ID zero if there is no valid request.
func decodeRequest(in *v1beta1.ProbeRequest) lb.ProbeRequest {
	if in == nil {
		return lb.ProbeRequest{}
	}
	r := newRequest(uint64(in.ID), in.Addresses)
	for pace, name := range paceNames {
		if name == in.Pace {
			r.Pace = pace
		}
	}
	return r
}

// newRequest refuses the whole request if one address is invalid: the controller would take that address for probed.
func newRequest(id uint64, addresses []string) lb.ProbeRequest {
	if len(addresses) == 0 || len(addresses) > lb.MaxProbes {
		return lb.ProbeRequest{}
	}
	r := lb.ProbeRequest{ID: id}
	for _, text := range addresses {
		a, valid := lb.ParseAddress(text)
		if !valid {
			return lb.ProbeRequest{}
		}
		r.Addresses = append(r.Addresses, a)
	}
	return r
}

// Inbox finds the new requests in the versions of a speaker's ConfigurationState. The zero value is ready for use.
type Inbox struct {
	started bool
	// The IDs are those in the last version. They are compared only for equality, so no stored ID can block later requests.
	fieldID, annotationID uint64
}

// Take returns the requests that are new in this version. Those in the first version were meant for an earlier speaker, and are out of date.
func (in *Inbox) Take(state *v1beta1.ConfigurationState) (added []lb.ProbeRequest) {
	field := decodeRequest(state.Spec.Probe)
	annotation := parseRequest(state.Annotations[requestAnnotation])
	if in.started && annotation.ID != 0 && annotation.ID != in.annotationID {
		added = append(added, annotation)
	}
	if in.started && field.ID != 0 && field.ID != in.fieldID {
		added = append(added, field)
	}
	*in = Inbox{started: true, fieldID: field.ID, annotationID: annotation.ID}
	return added
}
