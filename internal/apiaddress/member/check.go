package member

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/process/wake"
)

// A killed API server is noticed at once, because its kernel closes the connection of the check.
// One that hangs is noticed within checkPause + slowTime + hangTime. A slow answer to /readyz alone
// is no hang: the API server waits two seconds for etcd.
const (
	checkPause = time.Second
	slowTime   = 300 * time.Millisecond
	hangTime   = 1500 * time.Millisecond
	// readyTime is how much longer the answer to /readyz may take.
	readyTime = 2 * time.Second
	// minPause limits the checks of a server that closes each connection.
	minPause = 100 * time.Millisecond
	// maxAnswer limits the headers and the body of an answer together.
	maxAnswer = 64 << 10
)

// finding is the result of a check. "why" is empty if the API server is ready.
type finding struct {
	health apiaddress.Health
	why    string
}

// check watches the API server of this node.
type check struct {
	server     netip.AddrPort
	extraPorts []uint16
	tokenFile  string
	// control prepares each socket. It may be nil.
	control func(network, address string, c syscall.RawConn) error
	// conn stays open between two checks. It may be nil.
	conn *connection
}

// run passes on each finding until ctx ends.
func (c *check) run(ctx context.Context, found func(finding)) {
	defer c.close()
	for ctx.Err() == nil {
		began := time.Now()
		f := c.once(ctx)
		if ctx.Err() == nil {
			found(f)
		}
		if c.conn == nil {
			wake.Pause(ctx, checkPause/2)
		} else if err := c.conn.await(checkPause); !errors.Is(err, os.ErrDeadlineExceeded) {
			c.close()
			wake.Pause(ctx, minPause-time.Since(began))
		}
	}
}

func (c *check) close() {
	if c.conn != nil {
		c.conn.close()
		c.conn = nil
	}
}

func (c *check) once(ctx context.Context) finding {
	reused := c.conn != nil
	status, body, err := c.askReady(ctx)
	if err == nil {
		return c.withExtraPorts(ctx, judge(status, body))
	}
	c.close()
	switch {
	case errors.Is(err, errSlow):
		return finding{apiaddress.NotReady, err.Error()}
	case reused && !errors.Is(err, errHangs): // the server may have closed only this connection
		return c.once(ctx)
	}
	return finding{apiaddress.Down, err.Error()}
}

// withExtraPorts takes back the readiness if one of these ports is closed. RKE2, for example, can
// stop while its API server goes on.
func (c *check) withExtraPorts(ctx context.Context, f finding) finding {
	if f.health != apiaddress.Ready {
		return f
	}
	for _, port := range c.extraPorts {
		conn, err := (&net.Dialer{Timeout: slowTime}).DialContext(ctx, "tcp", netip.AddrPortFrom(c.server.Addr(), port).String())
		if errors.Is(err, syscall.ECONNREFUSED) {
			return finding{apiaddress.NotReady, fmt.Sprintf("port %d is closed", port)}
		}
		if err == nil {
			_ = conn.Close()
		}
	}
	return f
}

var (
	errSlow  = errors.New("/readyz does not answer in time")
	errHangs = errors.New("the API server hangs")
)

func (c *check) askReady(ctx context.Context) (status int, body string, err error) {
	if c.conn == nil {
		if c.conn, err = c.dial(ctx); err != nil {
			return 0, "", err
		}
	}
	if err := c.conn.send("/readyz", c.token()); err != nil {
		return 0, "", err
	}
	if err = c.conn.await(slowTime); errors.Is(err, os.ErrDeadlineExceeded) {
		if err := c.ping(ctx); err != nil {
			return 0, "", fmt.Errorf("%w: %w", errHangs, err)
		}
		if err = c.conn.await(readyTime); errors.Is(err, os.ErrDeadlineExceeded) {
			err = errSlow
		}
	}
	if err != nil {
		return 0, "", err
	}
	return c.conn.receive()
}

// token reads the file for each check, because the kubelet replaces the token. Without one, the
// answer of the API server shows the problem.
func (c *check) token() string {
	if c.tokenFile == "" {
		return ""
	}
	token, _ := readSecret(c.tokenFile)
	return string(token)
}

// ping sends a request that needs no etcd, and waits in no queue of an overloaded API server: the
// FlowSchema "probes" exempts this path. Any answer shows that the API server runs, even a refusal.
func (c *check) ping(ctx context.Context) error {
	deadline := time.Now().Add(hangTime)
	conn, err := c.dial(ctx)
	if err != nil {
		return err
	}
	defer conn.close()
	if err := conn.send("/livez?exclude=etcd", ""); err != nil {
		return err
	}
	return conn.await(time.Until(deadline))
}

// judge reads an answer to /readyz. Its body has a line like "[-]etcd failed: reason withheld" for
// each check that has failed.
func judge(status int, body string) finding {
	var failed []string
	for line := range strings.Lines(body) {
		if rest, ok := strings.CutPrefix(line, "[-]"); ok {
			name, _, _ := strings.Cut(strings.TrimSpace(rest), " ")
			failed = append(failed, name)
			if name == "shutdown" {
				return finding{apiaddress.Down, "the API server shuts down"}
			}
		}
	}
	switch {
	case status == http.StatusOK:
		return finding{health: apiaddress.Ready}
	case len(failed) > 0:
		return finding{apiaddress.NotReady, fmt.Sprintf("/readyz fails the checks %.200q", strings.Join(failed, ", "))}
	case status == http.StatusUnauthorized:
		return finding{apiaddress.NotReady, "/readyz returns 401: allow anonymous requests for this path, or set --token-file"}
	}
	return finding{apiaddress.NotReady, fmt.Sprintf("/readyz returns %d", status)}
}

// connection is an HTTP/1.1 connection. Unlike an http.Client, it shows when the server closes it,
// and it needs no goroutines.
type connection struct {
	*tls.Conn
	limit  *io.LimitedReader
	reader *bufio.Reader
	// keep stops ctx from closing the connection.
	keep func() bool
}

// dial does not verify the certificate, just like the probes of the kubelet: a connection with a
// token does not leave this node.
func (c *check) dial(ctx context.Context) (*connection, error) {
	dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: hangTime, KeepAlive: -1, Control: c.control}, Config: &tls.Config{InsecureSkipVerify: true}}
	raw, err := dialer.DialContext(ctx, "tcp", c.server.String())
	if err != nil {
		return nil, err
	}
	conn := &connection{Conn: raw.(*tls.Conn), limit: &io.LimitedReader{R: raw}}
	conn.reader = bufio.NewReader(conn.limit)
	conn.keep = context.AfterFunc(ctx, func() { _ = conn.NetConn().Close() })
	return conn, nil
}

func (c *connection) close() {
	c.keep()
	_ = c.NetConn().Close()
}

func (c *connection) send(path, token string) error {
	request, err := http.NewRequest(http.MethodGet, "https://"+c.RemoteAddr().String()+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("User-Agent", "herald-api-server-address")
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	c.limit.N = maxAnswer
	return errors.Join(c.SetWriteDeadline(time.Now().Add(hangTime)), request.Write(c.Conn))
}

// await returns when something has arrived, or the connection has ended.
func (c *connection) await(limit time.Duration) error {
	if err := c.SetReadDeadline(time.Now().Add(limit)); err != nil {
		return err
	}
	_, err := c.reader.Peek(1)
	return err
}

func (c *connection) receive() (status int, body string, err error) {
	if err := c.SetReadDeadline(time.Now().Add(hangTime)); err != nil {
		return 0, "", err
	}
	response, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}
