package bgp

import (
	"bytes"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/herald-lb/herald/internal/lb"
)

func TestNotificationString(t *testing.T) {
	for _, c := range []struct {
		n    notification
		want string
	}{
		{notification{code: 4}, "hold timer expired (code 4, subcode 0)"},
		{notification{code: 6, subcode: 99}, "cease (code 6, subcode 99)"},
		{notification{code: 77}, "unknown error (code 77, subcode 0)"},
		{*cease(2, "rack 7 moves"), `cease: administrative shutdown (code 6, subcode 2): "rack 7 moves"`},
		{notification{6, 4, []byte("\x09a\x1b[31mb\nc")}, `cease: administrative reset (code 6, subcode 4): "a[31mbc"`},
		{notification{6, 2, []byte("\xffshort")}, `cease: administrative shutdown (code 6, subcode 2): "short"`},
		{notification{6, 2, []byte("\x02\xff\xfe")}, "cease: administrative shutdown (code 6, subcode 2)"},
	} {
		if got := c.n.String(); got != c.want {
			t.Errorf("%s, want %s", got, c.want)
		}
	}
}

func TestAHardResetShowsItsReason(t *testing.T) {
	for body, want := range map[string]string{
		"\x06\x09\x06\x02\x03bye": `cease: administrative shutdown (code 6, subcode 2): "bye"`,
		"\x06\x09\x06\x01":        "cease: maximum number of prefixes reached (code 6, subcode 1)",
		"\x06\x09\x06":            "cease: hard reset (code 6, subcode 9)",
	} {
		if n, err := parseNotification([]byte(body)); err != nil || n.String() != want {
			t.Errorf("%q: %v, %v; want %s", body, n, err, want)
		}
	}
}

func TestOnlyARouterThatKeepsRoutesAfterNotificationsGetsAHardReset(t *testing.T) {
	for name, c := range map[string]struct {
		node, router bool // whether that side sets the N bit
		err          *sessionError
		want         []byte
	}{
		"the peer is removed":            {true, true, errRemoved, []byte{6, 9, 6, 3}},
		"BFD goes down":                  {true, true, errPathDown(""), []byte{6, 9, 6, 10}},
		"the node shuts down":            {true, true, errNodeStopped, []byte("\x06\x09\x06\x02\x19the node is shutting down")},
		"the hold timer expires":         {true, true, errHoldTimer(time.Second), []byte{4, 0}},
		"the speaker restarts":           {true, true, errStopped, nil},
		"only the node sets the N bit":   {true, false, errRemoved, []byte{6, 3}},
		"only the router sets the N bit": {false, true, errRemoved, []byte{6, 3}},
	} {
		node := openParams{asn: 64500, families: routerOpen.families, gracefulRestart: true, restartNotification: c.node}
		router := routerOpenWith(func(o *openParams) { o.gracefulRestart, o.restartNotification = true, c.router })
		both, err := node.negotiate(encodeOpen(router)[headerLength:], lb.Peer{ASNumbers: lb.ASNumbers{ASN: router.asn}})
		if err != nil {
			t.Fatal(err)
		}
		var got []byte
		if n := both.closingNotification(c.err); n != nil {
			got = append([]byte{n.code, n.subcode}, n.data...)
		}
		if !bytes.Equal(got, c.want) {
			t.Errorf("%s: the NOTIFICATION is %v, want %v", name, got, c.want)
		}
	}
}

// FuzzNotification checks that the text of any NOTIFICATION is safe to print in logs, events and
// terminals.
func FuzzNotification(f *testing.F) {
	f.Add([]byte{6, 2, 3, 'b', 'y', 'e'})
	f.Add([]byte{2, 2, 0, 0, 0xfb, 0xf4})
	f.Fuzz(func(t *testing.T, b []byte) {
		n, err := parseNotification(b)
		if err != nil {
			return
		}
		s := n.String()
		if !utf8.ValidString(s) || bytes.ContainsAny([]byte(s), "\n\r\x1b\x00") || len(s) > 2048 {
			t.Errorf("%q", s)
		}
	})
}
