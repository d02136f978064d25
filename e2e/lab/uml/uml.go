// Package uml boots guests with Debian's User-Mode Linux: a kernel that runs as a process and needs
// no KVM. It has what the kernel of the machine may lack, such as bonds, VLANs, VRFs and IPVS.
// The root file system of a guest is that of its caller, read-only.
package uml

import (
	"bytes"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// Prelude is the start of each guest's first script. It mounts /proc, /sys and /run, and creates
// the command /run/modprobe.
//
//go:embed prelude.sh
var Prelude string

const kernel = "linux.uml"

// ErrUnsupported is a reason to skip a test.
var ErrUnsupported = errors.New("this machine cannot run User-Mode Linux")

// Ensure installs User-Mode Linux. Debian has it only for x86, and Ubuntu not at all.
func Ensure(ctx context.Context) error {
	if runtime.GOARCH != "amd64" {
		return fmt.Errorf("%w: its architecture is %s", ErrUnsupported, runtime.GOARCH)
	}
	if err := binaries.EnsurePackages(ctx, "modprobe:kmod", kernel+":user-mode-linux"); err != nil {
		return fmt.Errorf("%w: %w", ErrUnsupported, err)
	}
	return nil
}

// Guest describes a guest.
type Guest struct {
	Init   string   // the script of the first process
	Dir    string   // a directory for the files of the kernel
	Memory string   // such as 768M
	Taps   []string // the tap devices behind eth0, eth1 and so on
	Number int      // guests with different numbers use different CPUs, if there are enough
	Input  bool     // the console reads the standard input
}

// onOneCPU makes a guest much faster, because each of its system calls switches between two
// processes of the machine. With autogroups, a nice value counts only within a session, so the
// autogroup needs its own nice value: sched(7).
const onOneCPU = `echo -15 >/proc/self/autogroup; exec nice -n -15 taskset --cpu-list "$@"`

// Command returns the command that runs the guest. It prints the console.
func (g Guest) Command() []string {
	console := "con0=null,fd:1"
	if g.Input {
		console = "con0=fd:0,fd:1"
	}
	command := []string{
		"sh", "-c", onOneCPU, "sh", strconv.Itoa(g.cpu()),
		kernel, "mem=" + g.Memory, "root=/dev/root", "rootfstype=hostfs", "rootflags=/", "ro",
		"quiet", "init=" + g.Init, "uml_dir=" + g.Dir, "con=null", console,
	}
	for i, tap := range g.Taps {
		command = append(command, fmt.Sprintf("eth%d=tuntap,%s", i, tap))
	}
	return command
}

// cpu counts down from the last CPU that this process may use.
func (g Guest) cpu() int {
	var permitted unix.CPUSet
	if err := unix.SchedGetaffinity(0, &permitted); err != nil {
		return 0
	}
	var cpus []int
	for cpu := 1023; cpu >= 0; cpu-- {
		if permitted.IsSet(cpu) {
			cpus = append(cpus, cpu)
		}
	}
	return cpus[g.Number%len(cpus)]
}

// AwaitBoot waits until a guest has booted, or until the file with its console shows a failure.
func AwaitBoot(ctx context.Context, consoleFile string, booted func() bool) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	for !booted() {
		console, _ := os.ReadFile(consoleFile)
		switch {
		case bytes.Contains(console, []byte("ptrace set fp regs failed")): // AMX, before Linux 6.13
			return fmt.Errorf("%w: it cannot save all registers of the processor", ErrUnsupported)
		case bytes.Contains(console, []byte("Kernel panic")), ctx.Err() != nil:
			return errors.Join(ctx.Err(), fmt.Errorf("the guest has not booted:\n%s", console))
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil
}
