package main

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/process/wake"
)

// keepChanging changes a Node until ctx ends.
func keepChanging(ctx context.Context, c client.Client) {
	for i := 0; wake.Pause(ctx, 100*time.Millisecond); i++ {
		_ = setExcluded(ctx, c, "node1", []string{`"true"`, "null"}[i%2])
	}
}

// An open page is notified of changes until the server stops.
func TestAnOpenPageLearnsOfChanges(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c := newWorld(t, read(t, "testdata/cluster.yaml"), "")
	u := newTestUI(t, c, listener.Addr().String())
	ended := make(chan error, 1)
	go func() { ended <- serve(ctx, listener, u) }()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+u.host+u.path+"changes", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	lines := bufio.NewScanner(response.Body)
	next := func() (number int) {
		for lines.Scan() {
			if text, isData := strings.CutPrefix(lines.Text(), "data: "); isData {
				number, _ = strconv.Atoi(text)
				return number
			}
		}
		return 0
	}
	first := next()
	go keepChanging(ctx, c)
	if second := next(); first == 0 || second <= first {
		t.Errorf("got the state numbers %d and %d, want increasing numbers above 0", first, second)
	}
	stop()
	for next() != 0 { // until the server closes the connection
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

func newTestUI(t *testing.T, c client.WithWatch, host string) *ui {
	t.Helper()
	a := newApp(genericiooptions.NewTestIOStreamsDiscard())
	a.readStatus = statusInAnnotation
	a.connect = func() (client.WithWatch, error) { return c, nil }
	u, err := newUI(t.Context(), a, host)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// changedUI returns a ui for a healthy cluster to which the given changes were applied.
func changedUI(t *testing.T, changes string) *ui {
	t.Helper()
	t.Setenv("KUBECONFIG", os.DevNull)
	return newTestUI(t, newWorld(t, read(t, "testdata/cluster.yaml"), changes), "127.0.0.1:8080")
}

func (u *ui) request(method, host, path string) *httptest.ResponseRecorder {
	recorder, request := httptest.NewRecorder(), httptest.NewRequest(method, path, http.NoBody)
	request.Host = host
	u.ServeHTTP(recorder, request)
	return recorder
}

func TestPagesShowTheState(t *testing.T) {
	for name, test := range map[string]struct{ file, path, want string }{
		"a healthy cluster":        {"healthy", "", "No problem found."},
		"a problem":                {"no-endpoints", "", "default/web is not announced: the Service has no ready endpoint"},
		"a problem's remedy":       {"no-endpoints", "", "Check the Pods and the selector of the Service."},
		"a pool":                   {"pools", "", `aria-label="IPv4 addresses of pool manual, from the first to the last"`},
		"reserved addresses":       {"reserved", "", "IPv4: 1 of 51 in use, 3 reserved"},
		"a reserved address":       {"reserved", "", `class="reserved"`},
		"a failover":               {"takeover", "", "<td>84ms</td><td>memberDead</td>"},
		"an unmeasured outage":     {"planned-moves", "", `class="unmeasured"`},
		"filtered pods":            {"filtered", "", "<td>node3</td><td>node1, node2</td><td>4</td><td>reset after 10s</td>"},
		"unknown nodes":            {"no-nodes", "", "The nodes are unknown."},
		"unknown owners":           {"no-reports", "", `<td class="unknown">unknown</td>`},
		"a network":                {"two-networks", "", `<th scope="col">Network 192.168.40.0/24</th>`},
		"a node without a network": {"two-networks", "", "not connected"},
		"a shared address":         {"shared-address", "", `<td class="load4">1</td>`},
		"a lost BGP session":       {"session-lost", "", "<td>12.345s</td><td>holdTimerExpired</td>"},
		"unknown advertisements":   {"no-advertisements", "", `<td><span class="unknown">unknown</span></td>`},
		"an unknown announcement":  {"no-states", "why?service=default/web", `<h1 class="unknown">`},
		"a BGP session":            {"bgp", "", "<td>node3</td><td>192.168.10.2</td>"},
		"a router in the map":      {"bgp", "", "Router tor"},
		"missing permissions":      {"developer", "", "RBAC does not allow it"},
		"a Service's explanation":  {"pools", "why?service=shop/api", "autoAssign is false, and the Service does not request this pool"},
		"a search without results": {"healthy", "?search=nothing", "No Service found."},
		"a search by address":      {"healthy", "?search=10.200", "default/web"},
		"a search by node":         {"healthy", "?search=node2", "default/web"},
	} {
		t.Run(name, func(t *testing.T) {
			u := changedUI(t, read(t, "testdata/"+test.file+".yaml"))
			if page := u.request(http.MethodGet, u.host, u.path+test.path); page.Code != http.StatusOK || !strings.Contains(page.Body.String(), test.want) {
				t.Errorf("got status %d, want 200 and a page that contains %q:\n%s", page.Code, test.want, page.Body)
			}
		})
	}
}

// With --status-page, the controller serves the same pages to several users, so concurrent requests
// must be safe.
func TestPagesServeConcurrentRequests(t *testing.T) {
	u := changedUI(t, "")
	var browsers sync.WaitGroup
	for i := range 8 {
		browsers.Go(func() {
			if page := u.request(http.MethodGet, u.host, u.path+[]string{"", "why?service=default/web"}[i%2]); page.Code != http.StatusOK {
				t.Errorf("status %d", page.Code)
			}
		})
	}
	browsers.Wait()
}

// Anyone who can create a Service or an event controls some of the text on the page.
func TestPagesEscapeTexts(t *testing.T) {
	u := changedUI(t, `apiVersion: v1
kind: Event
metadata: {namespace: default, name: web.9}
involvedObject: {kind: Service, namespace: default, name: web}
reason: test
message: <script>alert(1)</script>
`)
	page := u.request(http.MethodGet, u.host, u.path+"why?service=default/web").Body.String()
	if strings.Contains(page, "<script>alert") || !strings.Contains(page, "&lt;script&gt;alert") {
		t.Errorf("the text of an event is not escaped:\n%s", page)
	}
}

func TestOtherRequestsAreRefused(t *testing.T) {
	u := changedUI(t, "")
	for name, test := range map[string]struct {
		method, host, path string
		want               int
	}{
		"without the secret path":      {http.MethodGet, u.host, "/", http.StatusNotFound},
		"with a foreign Host header":   {http.MethodGet, "attacker.example:8080", u.path, http.StatusForbidden},
		"with the method POST":         {http.MethodPost, u.host, u.path, http.StatusMethodNotAllowed},
		"about a Service that is gone": {http.MethodGet, u.host, u.path + "why?service=default/none", http.StatusNotFound},
	} {
		if got := u.request(test.method, test.host, test.path).Code; got != test.want {
			t.Errorf("a request %s: status %d, want %d", name, got, test.want)
		}
	}
}

func TestThePageShowsTheAddressOfTheAPIServer(t *testing.T) {
	for want, asks := range map[string]bool{"<p>192.168.10.10 is on node2;": true, "<p>192.168.10.10; <code>": false} {
		u := changedUI(t, read(t, "testdata/api-address.yaml"))
		if !asks { // as in the controller
			u.pages.AddAPIMembers = nil
		}
		if page := u.request(http.MethodGet, u.host, u.path).Body.String(); !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}
