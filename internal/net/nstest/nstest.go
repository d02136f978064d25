// Package nstest runs the tests of a package in a new network namespace. [NewNeighbor] adds another
// machine on a link. This needs root.
package nstest

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
)

const childVariable = "HERALD_TEST_IN_NAMESPACE"

// Inside reports whether this process is the child that [Main] has started.
func Inside() bool { return os.Getenv(childVariable) != "" }

// Main is for TestMain, and does not return. It runs the tests in a child process with a new
// network namespace, so that all threads of the tests are in that namespace.
func Main(run func() (code int)) {
	if Inside() {
		os.Exit(run())
	}
	child := exec.Command(os.Args[0], os.Args[1:]...)
	child.Stdout, child.Stderr = os.Stdout, os.Stderr
	child.Env = append(os.Environ(), childVariable+"=yes")
	child.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	runtime.LockOSThread() // the kernel sends Pdeathsig when this thread ends, even if the process still runs
	var exit *exec.ExitError
	switch err := child.Run(); {
	case errors.As(err, &exit):
		os.Exit(exit.ExitCode())
	case err != nil:
		fmt.Fprintln(os.Stderr, "run tests in a new network namespace:", err)
		os.Exit(1)
	}
	os.Exit(0)
}
