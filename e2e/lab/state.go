package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/filelock"
)

// stateRoot contains one directory per lab. It must not be on tmpfs or overlayfs, because
// containerd stores image layers below it.
const stateRoot = "/var/lib/herald-lab"

// state records everything that a lab creates outside its directory. It is saved before anything is
// created, so that any later program can clean up after a crash.
type state struct {
	Name        string            `json:"name"`
	Nodes       int               `json:"nodes"`
	FarNodes    int               `json:"farNodes,omitempty"`
	Networks    int               `json:"networks"`
	Fabric      FabricMode        `json:"fabric,omitempty"`
	Families    Families          `json:"families"`
	ProxyMode   string            `json:"proxyMode"`
	Kubernetes  string            `json:"kubernetes,omitempty"`
	Light       bool              `json:"light,omitempty"`
	Stacked     bool              `json:"stacked,omitempty"`
	RoutedPods  bool              `json:"routedPods,omitempty"`
	Kubeadm     bool              `json:"kubeadm,omitempty"`
	NetworkOnly bool              `json:"networkOnly,omitempty"`
	Programs    map[string]string `json:"programs,omitempty"`

	Surroundings surroundings `json:"surroundings,omitzero"`

	Boot       string             `json:"boot"` // boot ID of the machine; a reboot ends all processes and namespaces
	Namespaces []string           `json:"namespaces"`
	Cgroups    []string           `json:"cgroups"`   // the lab's root directory in each hierarchy
	Processes  map[string]Process `json:"processes"` // by host or host/program
	Ready      bool               `json:"ready"`     // Up has completed
}

// store reads and writes the state of one lab. A file lock prevents concurrent changes by other
// programs.
type store struct {
	dir string
}

func (s store) file() string { return filepath.Join(s.dir, "state.json") }

func (s store) load() (state, error) {
	var st state
	data, err := os.ReadFile(s.file())
	if err != nil {
		return st, err
	}
	if err := json.Unmarshal(data, &st); err != nil {
		return st, fmt.Errorf("parse %s: %w", s.file(), err)
	}
	return st, nil
}

func (s store) save(st state) error {
	data, err := json.MarshalIndent(st, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(s.dir, 0o755); err != nil {
		return err
	}
	next := s.file() + ".next"
	if err := os.WriteFile(next, data, 0o644); err != nil {
		return err
	}
	return os.Rename(next, s.file())
}

// change updates the state on disk.
func (s store) change(apply func(*state)) error {
	unlock, err := filelock.Lock(s.dir + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	st, err := s.load()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	apply(&st)
	return s.save(st)
}

func bootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
}
