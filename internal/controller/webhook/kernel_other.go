//go:build !linux

package webhook

import (
	"net"
	"time"
)

// These functions are stubs: the only program for systems other than Linux is the plugin
// "kubectl herald", which serves no webhook requests.

func threadTime() time.Duration { return 0 }

func limitWaiting(*net.TCPListener, int) error { return nil }
