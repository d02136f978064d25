//go:build !linux

package webhook

import (
	"net"
	"time"
)

// These functions are stubs: only kubectl herald runs on other systems, and it serves no webhook requests.

func threadTime() time.Duration { return 0 }

func limitWaiting(*net.TCPListener, int) error { return nil }
