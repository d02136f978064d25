package ingress

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// DownloadTime is how long a download lasts if nothing delays it.
	DownloadTime = 4 * time.Second
	// downloadLines take that time, because the web server sends one at once, and then four a second.
	downloadLines = 1 + 4*int(DownloadTime/time.Second)
)

// StartDownloads begins downloads at a steady pace. Each has a new connection, and may be delayed
// by 10 s. The caller must call Stop.
func StartDownloads(l *lab.Lab, t Target, every time.Duration) *probe.Probe {
	dialAndDownload := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := l.Dial(ctx, t.From, network, address)
		if err != nil {
			return nil, err
		}
		deadline, _ := ctx.Deadline()
		if err := download(conn, t.Host(), deadline); err != nil {
			conn.Close()
			return nil, err
		}
		return conn, nil
	}
	return probe.Start(probe.Options{
		Dial: dialAndDownload, Address: t.Address, Every: every, Timeout: DownloadTime + patient.NewTimeout,
	})
}

func download(conn net.Conn, host string, deadline time.Time) error {
	if err := conn.SetDeadline(deadline); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(conn, "GET /download HTTP/1.1\r\nHost: %s\r\n\r\n", host); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), nil) //nolint:bodyclose // Close would read the endless body
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the status is %s", response.Status)
	}
	body := bufio.NewReader(response.Body)
	for line := range downloadLines {
		if _, err := body.ReadString('\n'); err != nil {
			return fmt.Errorf("after %d lines: %w", line, err)
		}
	}
	return nil
}
