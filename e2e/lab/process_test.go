package lab

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

func TestStatusWithSpecialProgramNames(t *testing.T) {
	fields := " S 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 4711 20"
	for _, name := range []string{"sh", "a b", "x) S 9 (y", ""} {
		got, err := parseStatus("42 (" + name + ")" + fields)
		if want := (status{state: "S", group: 2, threads: 17, start: 4711}); err != nil || got != want {
			t.Errorf("program %q: got %+v, %v; want %+v", name, got, err, want)
		}
	}
	if _, err := parseStatus("42 (sh) S 1"); err == nil {
		t.Error("got no error for an incomplete line")
	}
}

func TestSignal(t *testing.T) {
	child := sleeper(t)
	p, err := identify(child.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	if !p.Alive() {
		t.Fatal("a running process is not alive")
	}
	if err := p.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if err := child.Wait(); err == nil {
		t.Error("the killed process exited with status 0")
	}
	if p.Alive() {
		t.Error("the killed process is alive")
	}
	if err := p.Signal(syscall.SIGKILL); err != nil {
		t.Errorf("signal to an exited process: %v", err)
	}
}

func TestSignalIgnoresLaterProcessWithSamePID(t *testing.T) {
	child := sleeper(t)
	p, err := identify(child.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	earlier := Process{PID: p.PID, Start: p.Start - 1}
	if earlier.Alive() {
		t.Error("a process with another start time is alive")
	}
	if err := earlier.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	if !p.Alive() {
		t.Error("the later process was killed")
	}
}

func TestZombieIsNotAlive(t *testing.T) {
	child := sleeper(t)
	p, err := identify(child.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := p.wait(); err != nil {
		t.Error(err)
	}
}

func TestStartWritesLogFile(t *testing.T) {
	file := t.TempDir() + "/logs/x.log"
	p, err := start(exec.Command("sh", "-c", "echo out; echo err >&2; exec sleep 60"), file)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Signal(syscall.SIGKILL); err != nil {
			t.Error(err)
		}
	})
	for {
		if log, _ := os.ReadFile(file); string(log) == "out\nerr\n" {
			return
		}
		time.Sleep(time.Millisecond)
	}
}

// Stop must wait for the whole process group. OpenBGPD, for example, has several processes, and the
// others outlive the killed parent for a moment.
func TestGroup(t *testing.T) {
	p, err := start(exec.Command("sh", "-c", "sleep 60 & wait"), t.TempDir()+"/x.log")
	if err != nil {
		t.Fatal(err)
	}
	var group []Process
	for len(group) < 2 {
		if group, err = p.group(); err != nil {
			t.Fatal(err)
		}
	}
	for _, member := range group {
		if !member.Alive() {
			t.Errorf("process %d is not alive", member.PID)
		}
		if err := member.Signal(syscall.SIGKILL); err != nil {
			t.Error(err)
		}
		if err := member.wait(); err != nil {
			t.Error(err)
		}
	}
}

func sleeper(t *testing.T) *exec.Cmd {
	child := exec.Command("sleep", "60")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = child.Process.Kill(), child.Wait() })
	return child
}
