//go:build e2e

package layer2

import (
	"bytes"
	"os"
	"strings"
	"sync"
)

// interrupt makes tcpdump flush its output and exit.
var interrupt = os.Interrupt

// lineWatcher receives the error output of a program. It closes the channel "seen" when the output
// contains the text in the field "until".
type lineWatcher struct {
	buffer *bytes.Buffer
	until  string
	once   sync.Once
	seen   chan struct{}
}

func (w *lineWatcher) Write(text []byte) (int, error) {
	w.buffer.Write(text)
	if strings.Contains(w.buffer.String(), w.until) {
		w.once.Do(func() { close(w.seen) })
	}
	return len(text), nil
}
