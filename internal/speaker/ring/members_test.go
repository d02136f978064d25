package ring

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-kit/log"
)

func TestWithoutGossipEveryNodeCountsAsHavingASpeaker(t *testing.T) {
	m, err := NewMembers(log.NewNopLogger(), Settings{Labels: "app=metallb"}, nil, nil, Hooks{})
	if m != nil || err != nil || !HasSpeaker(m)("node-b") {
		t.Errorf("members %v, error %v", m, err)
	}
}

func TestGossipDoesNotStartWithoutItsKey(t *testing.T) {
	missing, empty := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(empty, keyFile), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{missing, empty} {
		s := Settings{Labels: "app=metallb", BindAddr: "127.0.0.1", SecretKeyPath: dir}
		_, err := NewMembers(log.NewNopLogger(), s, nil, nil, Hooks{})
		if err == nil || !strings.Contains(err.Error(), filepath.Join(dir, keyFile)) {
			t.Errorf("got the error %v, want one that names the file", err)
		}
	}
}
