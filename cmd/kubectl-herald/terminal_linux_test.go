package main

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// openTerminal returns a pseudoterminal and a reader for its output:
// https://man7.org/linux/man-pages/man7/pty.7.html
func openTerminal(t *testing.T) (terminal *os.File, screen *bufio.Reader) {
	t.Helper()
	main, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = main.Close() })
	if err := unix.IoctlSetPointerInt(int(main.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(main.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = terminal.Close() })
	return terminal, bufio.NewReader(main)
}

// healthyApp returns an app that is connected to a healthy cluster.
func healthyApp(t *testing.T, out *os.File) *app {
	t.Helper()
	t.Setenv("KUBECONFIG", os.DevNull)
	c := newWorld(t, read(t, "testdata/cluster.yaml"), "")
	a := newApp(genericiooptions.IOStreams{In: strings.NewReader(""), Out: out, ErrOut: out})
	a.connect = func() (client.WithWatch, error) { return c, nil }
	return a
}

func TestOnlyTerminalsShowColors(t *testing.T) {
	const plain = `No problem found. All Services are announced; "kubectl herald test --all" tries to connect.`
	for noColor, want := range map[string]string{"": "\x1b[1;32m" + plain + "\x1b[0m", "1": plain} {
		t.Setenv("NO_COLOR", noColor)
		terminal, screen := openTerminal(t)
		run(t.Context(), healthyApp(t, terminal), []string{"status"})
		if line, err := screen.ReadString('\n'); err != nil || strings.TrimSpace(line) != want {
			t.Errorf("with NO_COLOR=%s, the terminal shows %q (%v), want %q", noColor, line, err, want)
		}
	}
	t.Setenv("NO_COLOR", "")
	file, err := os.Create(filepath.Join(t.TempDir(), "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	run(t.Context(), healthyApp(t, file), []string{"status"})
	if text := read(t, file.Name()); !strings.HasPrefix(text, plain+"\n") {
		t.Errorf("the output in a file is %q, want the verdict without colors", text)
	}
}

// Other users of the machine can read the command line of the browser. The URL on that command line
// must therefore be a one-time URL.
func TestThePageOpensInTheBrowser(t *testing.T) {
	bin := t.TempDir()
	opened := filepath.Join(bin, "opened")
	if err := os.WriteFile(filepath.Join(bin, "xdg-open"), []byte("#!/bin/sh\necho \"$1\" >"+opened+".new && mv "+opened+".new "+opened+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Setenv("DISPLAY", ":0")
	ctx, stop := context.WithCancel(t.Context())
	terminal, _ := openTerminal(t)
	a, ended := healthyApp(t, terminal), make(chan int)
	go func() { ended <- run(ctx, a, []string{"ui"}) }()
	for ; ; time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(opened); err == nil {
			break
		}
	}
	for _, want := range []int{http.StatusOK, http.StatusGone} {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSpace(read(t, opened)), http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("status %d, want %d", response.StatusCode, want)
		}
	}
	stop()
	if status := <-ended; status != exitFine {
		t.Errorf("exit status %d", status)
	}
}
