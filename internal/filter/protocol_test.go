package filter

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/filter/wire"
)

func TestAnInvalidRequestNamesTheField(t *testing.T) {
	const valid = `{"address":"10.0.0.1:80","protocol":"TCP"}`
	for second, want := range map[string]string{
		`{"address":"10.0.0.1:0","protocol":"TCP"}`:            "endpoints[1].address",
		`{"address":"127.0.0.1:80","protocol":"TCP"}`:          "endpoints[1].address",
		`{"address":"[::ffff:10.0.0.1]:80","protocol":"TCP"}`:  "endpoints[1].address",
		`{"address":"[2001:db8::1%eth0]:80","protocol":"TCP"}`: "endpoints[1].address",
		`{"protocol":"TCP"}`:                                   "endpoints[1].address",
		`{"address":"10.0.0.1:80","protocol":"ICMP"}`:          "endpoints[1].protocol",
		strings.Repeat(valid+",", MaxEndpoints-1) + valid:      "endpoints: more than",
		`{`: "invalid request",
	} {
		state, err := parseState([]byte(`{"endpoints":[` + valid + "," + second + `]}`))
		if err == nil || !strings.Contains(err.Error(), want) || state.Endpoints != nil {
			t.Errorf("%.60s: %d endpoints, error %v, want %q", second, len(state.Endpoints), err, want)
		}
	}
}

func TestTheLargestStateFitsIntoALine(t *testing.T) {
	longest := netip.MustParseAddrPort("[2001:2222:3333:4444:5555:6666:7777:8888]:65535")
	line, err := json.Marshal(State{Now(), slices.Repeat([]Endpoint{{longest, "SCTP", true}}, MaxEndpoints)})
	if err != nil || len(line) >= wire.MaxLine {
		t.Errorf("%d bytes, error %v", len(line), err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(`{"endpoints":[{"address":"[2001:db8::1]:53","protocol":"UDP","reset":true}],"new":1}`))
	f.Fuzz(func(t *testing.T, input []byte) {
		state, _ := parseState(input)
		for _, e := range state.Endpoints {
			if length := len(elementOf(e).Key); length != 12 && length != 24 {
				t.Errorf("%v has a key of %d bytes", e, length)
			}
		}
	})
}
