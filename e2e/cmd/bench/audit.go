package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

const accountPrefix = "system:serviceaccount:" + herald.Namespace + ":"

// accounts are the users whose requests the API server records.
var accounts = []string{accountPrefix + "controller", accountPrefix + "speaker"}

// request is a request of Herald to the API server. Only the tokens of real kubelets name the pod.
type request struct{ account, pod, verb, resource string }

func (r request) String() string { return r.verb + " " + r.resource }

// changes reports whether the request is a write. The renewal of the leader's Lease does not count:
// it goes on whatever happens.
func (r request) changes() bool {
	return !slices.Contains([]string{"get", "list", "watch"}, r.verb) && r.resource != "leases"
}

// audit reads the requests from the audit log of the API server.
type audit struct {
	file   string
	offset int64
}

// startAudit returns an audit that begins now.
func (t *trial) startAudit() (*audit, error) {
	info, err := os.Stat(t.cluster.AuditLog())
	if err != nil {
		return nil, err
	}
	return &audit{t.cluster.AuditLog(), info.Size()}, nil
}

// read returns the requests since its last call.
func (a *audit) read() (all []request, err error) {
	f, err := os.Open(a.file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if _, err := f.Seek(a.offset, io.SeekStart); err != nil {
		return nil, err
	}
	for lines := bufio.NewReader(f); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // the next call reads an incomplete line again
			return all, nil
		}
		if err != nil {
			return nil, err
		}
		a.offset += int64(len(line))
		var e struct {
			Stage, Verb, RequestURI string
			ObjectRef               struct{ Resource, Subresource string }
			User                    struct {
				Username string
				Extra    map[string][]string
			}
		}
		if err := json.Unmarshal(line, &e); err != nil {
			return nil, fmt.Errorf("parse the audit log: %w", err)
		}
		if e.Verb == "watch" && e.Stage != "ResponseStarted" { // the log also has the end of a watch
			continue
		}
		r := request{
			account: strings.TrimPrefix(e.User.Username, accountPrefix), pod: strings.Join(e.User.Extra["authentication.kubernetes.io/pod-name"], ""),
			verb: e.Verb, resource: path.Join(e.ObjectRef.Resource, e.ObjectRef.Subresource),
		}
		if r.resource == "" {
			r.resource, _, _ = strings.Cut(e.RequestURI, "?")
		}
		all = append(all, r)
	}
}

// quietTime is longer than the pauses after which Herald checks its objects again.
const quietTime = 6 * time.Second

// awaitQuiet waits until Herald has written nothing for quietTime.
func (t *trial) awaitQuiet(ctx context.Context) error {
	a, err := t.startAudit()
	if err != nil {
		return err
	}
	for last := time.Now(); time.Since(last) < quietTime; {
		if err := sleep(ctx, 500*time.Millisecond); err != nil {
			return fmt.Errorf("wait for the end of Herald's writes: %w", err)
		}
		requests, err := a.read()
		if err != nil {
			return err
		}
		if slices.ContainsFunc(requests, request.changes) {
			last = time.Now()
		}
	}
	return nil
}
