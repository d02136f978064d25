package member

import (
	"bytes"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/lb"
)

func checkOf(t *testing.T, handler http.HandlerFunc) (*check, *httptest.Server) {
	server := httptest.NewTLSServer(handler)
	c := &check{server: netip.MustParseAddrPort(server.Listener.Addr().String())}
	t.Cleanup(server.Close)
	t.Cleanup(c.close)
	return c, server
}

func TestFindings(t *testing.T) {
	answer := func(status int, body string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) { http.Error(w, body, status) }
	}
	for name, test := range map[string]struct {
		handler http.HandlerFunc
		health  apiaddress.Health
		why     string
	}{
		"ready":       {answer(200, "ok"), apiaddress.Ready, ""},
		"no etcd":     {answer(500, "[+]ping ok\n[-]etcd failed: reason withheld\n[+]shutdown ok"), apiaddress.NotReady, `"etcd"`},
		"shutdown":    {answer(500, "[-]etcd failed\n[-]shutdown failed: reason withheld"), apiaddress.Down, "shuts down"},
		"no token":    {answer(401, ""), apiaddress.NotReady, "--token-file"},
		"huge answer": {answer(200, strings.Repeat("x", 2*maxAnswer)), apiaddress.Down, "EOF"},
		"hangs":       {func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }, apiaddress.Down, "hangs"},
		"waits for etcd": {func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.String() != "/livez?exclude=etcd" { // other requests wait in a queue, or for etcd
				<-r.Context().Done()
			}
		}, apiaddress.NotReady, "in time"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, _ := checkOf(t, test.handler)
			var got finding
			for range 5 { // a busy machine can make any server look as if it hung
				got = c.once(t.Context())
				if got.health == test.health && strings.Contains(got.why, test.why) {
					return
				}
			}
			t.Errorf("got %+v, want %s with %q", got, test.health, test.why)
		})
	}
}

func TestAClosedConnectionIsNoFailure(t *testing.T) {
	const token = "a token of a service account"
	c, server := checkOf(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer "+token {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	c.tokenFile = fileWith(t, token+"\n")
	for range 2 {
		if got := c.once(t.Context()); got.health != apiaddress.Ready {
			t.Errorf("got %+v, want ready", got)
		}
		server.CloseClientConnections()
	}
	server.Close()
	if got := c.once(t.Context()); got.health != apiaddress.Down {
		t.Errorf("without a server: got %+v, want down", got)
	}
}

func TestAClosedExtraPortMeansNotReady(t *testing.T) {
	c, _ := checkOf(t, func(http.ResponseWriter, *http.Request) {})
	other, server := checkOf(t, nil)
	c.extraPorts = []uint16{other.server.Port()}
	if got := c.once(t.Context()); got.health != apiaddress.Ready {
		t.Errorf("got %+v, want ready", got)
	}
	server.Close()
	if got, want := c.once(t.Context()), (finding{apiaddress.NotReady, fmt.Sprintf("port %d is closed", other.server.Port())}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func FuzzJudge(f *testing.F) {
	f.Add(500, "[-]etcd failed\n[-]\x1b")
	f.Fuzz(func(t *testing.T, status int, body string) {
		if got := judge(status, body); got.health == apiaddress.Ready && status != http.StatusOK || len(got.why) > 2100 || strings.Contains(got.why, "\x1b") {
			t.Errorf("got %+v", got)
		}
	})
}

func fileWith(t *testing.T, content string) string {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestTheKeyDependsOnSecretAndAddress(t *testing.T) {
	const secret = "a secret that is long enough"
	derive := func(secret, address string) []byte {
		file := fileWith(t, "")
		if err := Main(t.Context(), []string{"--address", address, "--derive-key-from", fileWith(t, secret), "--key-file", file}); err != nil {
			t.Fatal(err)
		}
		key, err := readSecret(file)
		if err != nil {
			t.Fatal(err)
		}
		return key
	}
	key := derive(secret, "192.0.2.1")
	// Members of all versions must derive the same key.
	if want := "cadab9438cbee921f855f2de2041ed6f8f46251070c86a290c46568b21092bf8"; string(key) != want || !bytes.Equal(key, derive(secret+"\n", "192.0.2.1")) {
		t.Errorf("got the key %s, want %s", key, want)
	}
	if bytes.Equal(key, derive(secret, "192.0.2.2")) || bytes.Equal(key, derive(secret+"!", "192.0.2.1")) {
		t.Error("another address or secret gives the same key")
	}
}

func TestBadFlags(t *testing.T) {
	valid := []string{"--address=192.0.2.1", "--node-name=a", "--key-file=" + fileWith(t, "short")}
	for flag, want := range map[string]string{
		"--address=192.0.2.1/24":                               "--address: ",
		"--address=224.0.0.1":                                  "--address: ",
		"--gossip-port=70000":                                  "--gossip-port: ",
		"--extra-ports=80,http":                                "--extra-ports: ",
		"--pause-tolerance=1h":                                 "--pause-tolerance: ",
		"--node-name=" + strings.Repeat("a", 254):              "--node-name: ",
		"--log-level=loud":                                     "--log-level: ",
		"--log-level=none":                                     "--key-file: ",
		"--derive-key-from=" + fileWith(t, ""):                 "--derive-key-from: ",
		"--derive-key-from=/dev/zero":                          "must have between",
		"--derive-key-from=" + filepath.Join(t.TempDir(), "x"): "no such file",
	} {
		if err := Main(t.Context(), append(slices.Clone(valid), flag)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %v, want an error with %q", flag, err, want)
		}
	}
}

func TestTheLinkIsFoundFromTheAddress(t *testing.T) {
	prefixes := func(texts ...string) (out []netip.Prefix) {
		for _, text := range texts {
			out = append(out, netip.MustParsePrefix(text))
		}
		return out
	}
	links := []lb.Link{
		{Name: "down", Index: 1, Addrs: prefixes("192.0.2.4/24")},
		{Name: "other", Index: 2, ARP: true, Addrs: prefixes("198.51.100.4/24")},
		{Name: "lan", Index: 3, ARP: true, Addrs: prefixes("192.0.2.1/24", "192.0.2.5/24")}, // keepalived has added the first
	}
	address := netip.MustParseAddr("192.0.2.1")
	want := place{"lan", 3, netip.MustParseAddr("192.0.2.5")}
	if got := places(links, address); !slices.Equal(got, []place{want}) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got, assigned := want.only(links, address); !assigned || len(got) != 1 || !slices.Equal(got[0].Addrs, prefixes("192.0.2.5/24")) {
		t.Errorf("got %+v, %t; want the link without the assigned address", got, assigned)
	}
}

type connFrom struct {
	net.Conn
	ip     net.IP
	closed bool
}

func (c *connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: c.ip} }

func (c *connFrom) Close() error {
	c.closed = true
	return nil
}

func TestAFloodDoesNotLockOutOtherClients(t *testing.T) {
	w := newWeb(options{})
	accepts := func(ip net.IP) bool {
		c := &connFrom{ip: ip}
		w.limit(c, http.StateNew)
		return !c.closed
	}
	for i := range 2 * maxFromOne {
		if accepts(net.IPv4(192, 0, 2, 1)) != (i < maxFromOne) {
			t.Fatalf("connection %d of one client: the limit is %d", i, maxFromOne)
		}
	}
	for i := range maxConnections {
		if accepts(net.IPv4(198, 51, 100, byte(i))) != (i < maxConnections-maxFromOne) {
			t.Fatalf("client %d: the limit is %d connections", i, maxConnections)
		}
	}
	if !accepts(net.IPv6loopback) {
		t.Error("the probe of the kubelet was refused")
	}
}

func TestHealthFailsOnlyIfTheMemberIsStuck(t *testing.T) {
	for updated, want := range map[time.Time]int{{}: 200, time.Now().Add(time.Hour): 200, time.Now().Add(-2 * stuckTime): 500} {
		w := newWeb(options{})
		got := httptest.NewRecorder()
		w.updated = updated
		w.serveHealth(got, nil)
		if got.Code != want {
			t.Errorf("last update at %s: got %d, want %d", updated, got.Code, want)
		}
	}
}
