package main

import (
	"context"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// memberProgram names the member for the address of the API server among the programs of a host.
	memberProgram = "member"
	memberSecret  = "the secret that all nodes of the cluster have"
)

// apiMembers measures the failover of the API server's address on hosts without a cluster.
func apiMembers(ctx context.Context, t *trial) error {
	if err := t.up(ctx, lab.Options{NetworkOnly: true}); err != nil {
		return err
	}
	l := t.cluster
	for _, node := range l.NodeNames() {
		listener, err := l.Listen(ctx, node, "tcp4", ":"+strconv.Itoa(herald.APIPort))
		if err != nil {
			return err
		}
		alwaysReady := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
		config := &http.Server{Handler: alwaysReady, ErrorLog: log.New(io.Discard, "", 0)}
		server := &httptest.Server{Listener: listener, Config: config}
		server.StartTLS()
		defer server.Close()
	}
	if err := t.startMembers(ctx, l.NodeNames()...); err != nil {
		return err
	}
	start := func(ctx context.Context, n lab.Host) error { return t.startMembers(ctx, n) }
	crash := func(ctx context.Context, n lab.Host) error {
		if err := l.Stop(n, memberProgram, syscall.SIGKILL); err != nil {
			return err
		}
		// The kernel goes on delivering for a moment, so an outage may begin late.
		_, err := herald.AwaitOwner(ctx, l, apiAddress, herald.OtherThan(n))
		return err
	}
	return apiCluster{trial: t}.measureOutages(ctx, []apiFault{
		{"cable", l.CableOut, l.CableIn},
		{"crash of the member", crash, start},
	})
}

// startMembers runs the members for the address of the API server. Light nodes have no static pods,
// so the members run beside the nodes.
func (t *trial) startMembers(ctx context.Context, nodes ...lab.Host) error {
	program, err := filepath.Abs(filepath.Join(t.tested, "build", "bin", "speaker"))
	if err != nil {
		return err
	}
	l := t.cluster.NetnsOnly()
	for _, node := range nodes {
		key := filepath.Join(l.HostDir(node), "member-key")
		secret := filepath.Join(l.HostDir(node), "member-secret")
		command := []string{program, "api-server-address", "--address", apiAddress.String(), "--key-file", key}
		err := steps(
			func() error { return os.MkdirAll(l.HostDir(node), 0o755) },
			func() error { return os.RemoveAll(key) },
			func() error { return os.WriteFile(secret, []byte(memberSecret), 0o600) },
			func() error {
				_, err := l.Exec(ctx, node, append(command, "--derive-key-from", secret)...)
				return err
			},
			func() error {
				return l.Start(ctx, node, memberProgram, append(command, "--node-name", string(node))...)
			},
		)
		if err != nil {
			return err
		}
	}
	return nil
}
