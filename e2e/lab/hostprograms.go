package lab

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// HostDir returns a directory in which the programs of a host keep their files. The directory is
// removed together with the lab.
func (l *Lab) HostDir(host Host) string { return filepath.Join(l.dir(), "hosts", string(host)) }

// hostBin returns the directory for the commands that AddCommand creates. The directory comes first
// in the PATH of the host.
func (l *Lab) hostBin(host Host) string { return filepath.Join(l.HostDir(host), "bin") }

// Start starts a background program on a host. The program runs until Stop is called or the lab is
// taken down. LogFile returns the file with its output.
func (l *Lab) Start(ctx context.Context, host Host, name string, args ...string) error {
	command, err := l.Command(context.WithoutCancel(ctx), host, args...)
	if err != nil {
		return err
	}
	process, err := start(command, l.LogFile(host, name))
	if err != nil {
		return err
	}
	return l.saveProcess(programKey(host, name), process)
}

// LogFile returns the file with the output of a program started by Start.
func (l *Lab) LogFile(host Host, name string) string { return l.log(string(host) + "-" + name) }

// AddCommand creates a command on a host. The new command runs the given command line, followed by
// the arguments that it receives.
func (l *Lab) AddCommand(host Host, name string, line ...string) error {
	if err := os.MkdirAll(l.hostBin(host), 0o755); err != nil {
		return err
	}
	program, err := exec.LookPath(line[0])
	if err != nil {
		return err
	}
	script := "#!/bin/sh\nexec " + program
	for _, word := range line[1:] {
		script += fmt.Sprintf(" '%s'", word)
	}
	return os.WriteFile(filepath.Join(l.hostBin(host), name), []byte(script+" \"$@\"\n"), 0o755)
}

// Stop sends a signal to a program started by Start. It waits until all processes of the program's
// process group have exited, because any of them may hold the program's ports. Stop succeeds if the
// program is not running.
func (l *Lab) Stop(host Host, name string, signal syscall.Signal) error {
	process, err := l.program(host, name)
	if err != nil || !process.Alive() {
		return err
	}
	group, err := process.group()
	if err != nil {
		return err
	}
	if err := process.Signal(signal); err != nil {
		return err
	}
	for _, member := range group {
		if err := member.wait(); err != nil {
			return fmt.Errorf("stop %s on %s: %w", name, host, err)
		}
	}
	return nil
}

// program returns the process of a program started by Start. For an unknown program it returns a
// zero Process, which is not alive.
func (l *Lab) program(host Host, name string) (Process, error) {
	st, err := l.store().load()
	return st.Processes[programKey(host, name)], err
}

func programKey(host Host, name string) string { return string(host) + "/" + name }
