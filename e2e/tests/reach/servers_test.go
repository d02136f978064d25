//go:build e2e

package reach

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// serverHost runs the servers. They see the nodes as their clients, as pods do.
const serverHost = lab.Router2

// server is a program from Debian. In its texts, DIR stands for its directory, HOST for the address
// of serverHost, and ADDRESS for that of its Service.
type server struct {
	name      string
	port      int
	protocols []string
	config    string
	// start is a shell script that ends by running the server in the foreground.
	start string
	// client is a shell script that succeeds if the server serves it.
	client string
}

var (
	tcp    = []string{"TCP"}
	tcpUDP = []string{"TCP", "UDP"}
)

const askDNS = "dig @ADDRESS +short web.example | grep -x 192.0.2.80"

var servers = []server{
	{
		name: "openssh", port: 2022, protocols: tcp, // nothing but its greeting shows that this is SSH
		config: "ListenAddress HOST:2022\nHostKey DIR/key\nPidFile none\nLogLevel VERBOSE\n",
		start: "mkdir -p /run/sshd; ssh-keygen -q -t ed25519 -N '' -f DIR/key; " +
			"exec $(command -v sshd) -D -e -f DIR/config",
		client: "ssh-keyscan -t ed25519 -p 2022 ADDRESS | grep ssh-ed25519",
	},
	{
		name: "dnsmasq", port: 53, protocols: tcpUDP,
		config: "listen-address=HOST\nbind-interfaces\nno-resolv\nhost-record=web.example,192.0.2.80\n",
		start:  "exec dnsmasq --keep-in-foreground --pid-file= --log-facility=- --conf-file=DIR/config",
		client: askDNS,
	},
	{
		name: "unbound", port: 53, protocols: tcpUDP,
		config: `server:
  interface: HOST
  access-control: 192.168.10.0/24 allow
  pidfile: ""
  do-not-query-address: 0.0.0.0/0
  do-not-query-address: ::/0
  local-data: "web.example. A 192.0.2.80"
`,
		start: "exec unbound -dd -c DIR/config", client: askDNS,
	},
	{
		name: "mosquitto", port: 1883, protocols: tcp,
		config: "listener 1883 HOST\nallow_anonymous true\n",
		start:  "exec mosquitto -c DIR/config",
		client: "mosquitto_pub -h ADDRESS -q 1 -t topic -m message",
	},
	{
		name: "postgresql", port: 5432, protocols: tcp,
		config: "host all all 192.168.10.0/24 trust\n",
		start: "cd DIR; chown postgres .; PATH=$(ls -d /usr/lib/postgresql/*/bin | tail -1):$PATH; " +
			"as='setpriv --reuid=postgres --regid=postgres --clear-groups'; $as initdb --no-sync data; " +
			"exec $as postgres -D data -h HOST -p 5432 -k DIR -c hba_file=DIR/config",
		client: "psql -h ADDRESS -p 5432 -U postgres -c 'select 1'",
	},
	{
		// With "deferred", the kernel keeps a connection from nginx until more than an ACK arrives.
		name: "nginx", port: 80, protocols: tcp,
		config: "daemon off; pid DIR/pid; events {}\n" +
			"http { access_log off; server { listen HOST:80 deferred; return 200; } }\n",
		start:  "exec nginx -e stderr -c DIR/config",
		client: "curl --noproxy '*' -sf -m 10 http://ADDRESS/",
	},
}

func TestRealServersPassAndGoOnServing(t *testing.T) {
	setup := exec.CommandContext(t.Context(), root+"/tools/setup.sh",
		"sshd:openssh-server", "dnsmasq:dnsmasq-base", "unbound:unbound", "dig:bind9-dnsutils",
		"mosquitto:mosquitto", "mosquitto_pub:mosquitto-clients", "nginx:nginx",
		"/usr/lib/postgresql:postgresql")
	if output, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("install the servers: %v\n%s", err, output)
	}
	for _, s := range servers {
		t.Run(s.name, func(t *testing.T) {
			ctx := herald.Begin(t, cluster)
			useServer := s.run(ctx, t)
			must.Succeed(t, herald.Await(ctx, "the server", useServer))
			awaitVerdict(ctx, t, s.name, "0", "")

			before := countSSHConnections(t, s.name)
			start := time.Now()
			for range 3 {
				must.Succeed(t, checkVerdict(ctx, t, s.name, "0", ""))
			}
			watchBriefly(ctx, t, s.name)

			must.Succeed(t, useServer(ctx))
			// Debian's OpenSSH may be too old to block anybody. From 9.8 on, a source may open one
			// connection in a second, and 15 more. Here, all sources together must stay below that.
			connections := countSSHConnections(t, s.name) - before
			if limit := 15 + int(time.Since(start).Seconds()); connections > limit {
				t.Errorf("the server got %d connections, want at most %d", connections, limit)
			}
		})
	}
}

// run starts the server and creates its Service. It returns a function that runs the client.
func (s server) run(ctx context.Context, t *testing.T) func(context.Context) error {
	host := lab.AddressesOf(serverHost).V4.String()
	var ports []string
	for _, protocol := range s.protocols {
		ports = append(ports, fmt.Sprintf("{name: %s, port: %d, protocol: %s}",
			strings.ToLower(protocol), s.port, protocol))
	}
	applyForTest(ctx, t, fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: %[1]s},
  spec: {type: LoadBalancer, ports: [%[2]s]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice,
  metadata: {name: %[1]s, labels: {kubernetes.io/service-name: %[1]s}},
  addressType: IPv4, ports: [%[2]s], endpoints: [{addresses: [%[3]s]}]}
`, s.name, strings.Join(ports, ", "), host))
	address := must.Get(herald.AwaitAddresses(ctx, cluster, "default", s.name, 1))(t)[0]

	dir := must.Get(os.MkdirTemp("", "herald-"+s.name))(t) // only root may enter t.TempDir
	t.Cleanup(func() { must.Succeed(t, os.RemoveAll(dir)) })
	fill := strings.NewReplacer("DIR", dir, "HOST", host, "ADDRESS", address.String()).Replace
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "config"), []byte(fill(s.config)), 0o644))
	must.Succeed(t, cluster.Start(ctx, serverHost, s.name, "sh", "-ec", fill(s.start)))
	t.Cleanup(func() { must.Succeed(t, cluster.Stop(serverHost, s.name, syscall.SIGTERM)) })
	return func(ctx context.Context) error {
		_, err := cluster.Exec(ctx, lab.Client, "sh", "-c", fill(s.client))
		return err
	}
}

func countSSHConnections(t *testing.T, server string) int {
	log := must.Get(os.ReadFile(cluster.LogFile(serverHost, server)))(t)
	return strings.Count(string(log), "Connection from ")
}

// watchBriefly lets "test --watch" run for five seconds, in which no connection may fail.
func watchBriefly(ctx context.Context, t *testing.T, service string) {
	watch := must.Get(cluster.Command(ctx, lab.Client, herald.Plugin(root), "test", service, "--watch"))(t)
	lines := bufio.NewScanner(must.Get(watch.StdoutPipe())(t))
	watch.Stderr = watch.Stdout
	must.Succeed(t, watch.Start())
	for lines.Scan() {
		t.Log(lines.Text())
		if strings.Contains(lines.Text(), "Ctrl-C") {
			time.AfterFunc(5*time.Second, func() { _ = watch.Process.Signal(os.Interrupt) })
		}
	}
	must.Succeed(t, watch.Wait())
}
