package router

import (
	"cmp"
	"embed"
	"fmt"
	"net/netip"
	"strings"
	"text/template"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

//go:embed *.conf
var templateFiles embed.FS

var templates = template.Must(template.ParseFS(templateFiles, "*.conf"))

// render returns the configuration of a router on the host. The argument "file" is the name of the
// template.
func render(file string, host lab.Host, c Config) (string, error) {
	if c.Text != "" {
		return c.Text, nil
	}
	var out strings.Builder
	err := templates.ExecuteTemplate(&out, file, values{
		Config: c, Host: host, Own: lab.AddressesOf(host), Families: []family{{"ipv4", true}, {"ipv6", false}},
	})
	return out.String(), err
}

// values holds the data that the templates use.
type values struct {
	Config
	Host     lab.Host
	Own      lab.Addresses
	Families []family
}

type family struct {
	Name string
	V4   bool
}

// RouterID returns the BGP identifier.
func (v values) RouterID() netip.Addr { return v.Own.V4 }

// Source returns the router's own address for the session with a neighbour.
func (v values) Source(neighbour netip.Addr) netip.Addr {
	if neighbour.Is4() {
		return v.Own.V4
	}
	return v.Own.V6
}

// Name returns the name of the neighbour in FRR: its address, or the interface of an unnumbered
// session.
func (n Neighbour) Name() string {
	if n.Interface != "" {
		return n.Interface
	}
	return n.Address.String()
}

// Protocol returns the name of the session in BIRD. BIRD allows only letters, digits and
// underscores in a name.
func (n Neighbour) Protocol() string {
	return "with_" + strings.NewReplacer(".", "_", ":", "_", "-", "_").Replace(n.Name())
}

// RemoteAS returns the neighbour's AS in FRR's syntax.
func (n Neighbour) RemoteAS() string {
	if n.ASN == 0 {
		return "external"
	}
	return fmt.Sprint(n.ASN)
}

// BIRDAS returns the neighbour's AS in BIRD's syntax.
func (n Neighbour) BIRDAS() string {
	if n.ASN == 0 {
		return "external"
	}
	return fmt.Sprintf("as %d", n.ASN)
}

// Hold returns the hold time in seconds.
func (n Neighbour) Hold() int { return int(n.HoldTime / time.Second) }

// Keepalive returns the keepalive interval in seconds: a third of the hold time (RFC 4271, section 10).
func (n Neighbour) Keepalive() int { return max(n.Hold()/3, 1) }

// Carries reports whether the session has the address family.
func (n Neighbour) Carries(v4 bool) bool {
	return n.DualStack || n.Interface != "" || n.Address.Is4() == v4
}

// Milliseconds returns the interval between packets.
func (b BFD) Milliseconds() int {
	return int(cmp.Or(b.Interval, 300*time.Millisecond) / time.Millisecond)
}

// Times returns the detection multiplier.
func (b BFD) Times() int { return cmp.Or(b.Multiplier, 3) }

// Profile returns the name of the BFD profile in FRR. Neighbours with equal values share a profile.
func (b BFD) Profile() string {
	return fmt.Sprintf("every-%d-times-%d-passive-%v-echo-%v", b.Milliseconds(), b.Times(), b.Passive, b.Echo)
}
