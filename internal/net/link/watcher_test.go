package link

import (
	"context"
	"errors"
	"regexp"
	"testing"
	"testing/synctest"

	"github.com/go-kit/log"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// fakeList returns a fake for Watcher.list. The fake returns the given errors in order, then
// repeats the last error, and counts its calls. When the fake returns an error, its result lacks
// one link.
func fakeList(calls *int, errs ...error) func() ([]netlink.Link, []netlink.Addr, error) {
	link := func(index int, name string) netlink.Link {
		return &netlink.Device{LinkAttrs: netlink.LinkAttrs{
			Index: index, Name: name, HardwareAddr: testMAC, RawFlags: usualFlags, OperState: netlink.OperUp, EncapType: "ether",
		}}
	}
	return func() ([]netlink.Link, []netlink.Addr, error) {
		err := errs[min(*calls, len(errs)-1)]
		*calls++
		if err != nil {
			return []netlink.Link{link(2, "eth0")}, nil, err
		}
		return []netlink.Link{link(2, "eth0"), link(3, "eth1")}, nil, nil
	}
}

func TestInterruptedListIsReadAgain(t *testing.T) {
	interrupted := error(netlink.ErrDumpInterrupted)
	for name, c := range map[string]struct {
		errs  []error
		calls int
		links int
		again bool // another update is scheduled
		err   error
	}{
		"complete list":                           {[]error{nil}, 1, 2, false, nil},
		"interrupted once":                        {[]error{interrupted, nil}, 2, 2, false, nil},
		"interrupted several times":               {[]error{interrupted, interrupted, interrupted, interrupted, nil}, 5, 2, false, nil},
		"always interrupted":                      {[]error{interrupted}, maxAttempts, 1, true, nil},
		"an error other than an interruption":     {[]error{unix.ENOBUFS}, 1, 0, false, unix.ENOBUFS},
		"an interruption, then a different error": {[]error{interrupted, unix.ENOBUFS}, 2, 0, false, unix.ENOBUFS},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w, calls := New(log.NewNopLogger(), nil), 0
				w.list = fakeList(&calls, c.errs...)
				if err := w.update(t.Context()); !errors.Is(err, c.err) {
					t.Errorf("got error %v, want %v", err, c.err)
				}
				if calls != c.calls || len(w.Links()) != c.links || len(w.dirty) == 1 != c.again {
					t.Errorf("got %d calls, %d links, another update: %t; want %+v", calls, len(w.Links()), len(w.dirty) == 1, c)
				}
			})
		})
	}
}

func TestRetryOfListEndsWithContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	w, calls := New(log.NewNopLogger(), nil), 0
	w.list = fakeList(&calls, netlink.ErrDumpInterrupted)
	if err := w.update(ctx); !errors.Is(err, context.Canceled) || w.Ready() {
		t.Errorf("got error %v, ready: %t", err, w.Ready())
	}
}

func TestTheEndOfADisconnectedLinkIsSignaled(t *testing.T) {
	link := func(name string, flags uint32, master int) []netlink.Link {
		return []netlink.Link{&netlink.Device{LinkAttrs: netlink.LinkAttrs{
			Index: 2, Name: name, HardwareAddr: testMAC, RawFlags: flags, EncapType: "ether",
			MasterIndex: master,
		}}}
	}
	unplugged := link("usb0", unix.IFF_UP, 0)
	for name, c := range map[string]struct {
		before, after []netlink.Link
		signals       bool
	}{
		"deleted without carrier":  {unplugged, nil, true},
		"deleted while it is down": {link("usb0", 0, 0), nil, true},
		"renamed":                  {link("usb0", 0, 0), link("usb1", 0, 0), true},
		"made a port of a bridge":  {unplugged, link("usb0", unix.IFF_UP, 9), true},
		"unchanged":                {unplugged, unplugged, false},
		"the link of a pod":        {link("veth1", unix.IFF_UP, 0), nil, false},
	} {
		w := New(log.NewNopLogger(), []*regexp.Regexp{regexp.MustCompile("^veth")})
		signaled := false
		for _, links := range [][]netlink.Link{c.before, c.after} {
			w.list = func() ([]netlink.Link, []netlink.Addr, error) { return links, nil, nil }
			if err := w.update(t.Context()); err != nil {
				t.Fatal(err)
			}
			signaled = len(w.changed) > 0
			if signaled {
				<-w.Changed()
			}
		}
		if signaled != c.signals {
			t.Errorf("%s: signaled: %t, want %t", name, signaled, c.signals)
		}
	}
}
