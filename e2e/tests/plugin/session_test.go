//go:build e2e

package plugin

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/diagnosis/diagnosistest"
)

var update = flag.Bool("update", false, "write the output of the commands to testdata/*.txt")

// Each text file in testdata is a shell session. Commands run on the client in the LAN, unless the
// prompt names another host. If a YAML file has the same name, its objects exist during the
// session. The output of "kubectl herald" must eventually match the text file. The other commands
// set up or clean up the state under test.
//
// To add a command, write its line without any output, and run this test with -update.
func TestSessions(t *testing.T) {
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no sessions: %v", err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(file, ".txt")
		t.Run(filepath.Base(name), func(t *testing.T) {
			if _, err := os.Stat(name + ".yaml"); err == nil {
				run(t, lab.Client, "kubectl apply -f "+name+".yaml")
				t.Cleanup(func() { run(t, lab.Client, "kubectl delete --ignore-not-found --wait -f "+name+".yaml") })
			}
			text, err := os.ReadFile(file)
			must.Succeed(t, err)
			got := replay(t, string(text))
			if *update {
				must.Succeed(t, os.WriteFile(file, []byte(got), 0o644))
			}
		})
	}
}

// prompt matches a line with a command. It captures the host and the command.
var prompt = regexp.MustCompile(`(?m)^(\w*)\$ (.+)\n`)

// acts matches the commands that change something. Their output differs when they run a second time.
var acts = regexp.MustCompile(`^kubectl herald drain .*--(wait|undo)`)

// replay runs the commands of a session again, and returns the session with their output.
func replay(t *testing.T, session string) string {
	t.Helper()
	var out strings.Builder
	changed := true // whether the state may have changed since the last output
	prompts := prompt.FindAllStringSubmatchIndex(session, -1)
	for i, at := range prompts {
		end := len(session)
		if i+1 < len(prompts) {
			end = prompts[i+1][0]
		}
		host, command, want := cmp.Or(lab.Host(session[at[2]:at[3]]), lab.Client), session[at[4]:at[5]], strings.TrimSpace(session[at[1]:end])
		out.WriteString(session[at[0]:at[1]])
		switch {
		case !strings.HasPrefix(command, "kubectl herald "):
			run(t, host, command)
			changed = true
			continue
		case acts.MatchString(command):
			got := answer(t.Context(), t, host, command)
			if diff := gocmp.Diff(lines(want), lines(got)); diff != "" && !*update {
				t.Errorf("%s (-want +got):\n%s", command, diff)
			}
			want, changed = got, true
		case *update:
			want, changed = settledOutput(t, host, command, changed), false
		default:
			awaitOutput(t, host, command, want)
		}
		fmt.Fprintf(&out, "%s\n\n", want)
	}
	return strings.TrimSpace(out.String()) + "\n"
}

// run runs a command that sets up or cleans up a state.
func run(t *testing.T, host lab.Host, command string) {
	t.Helper()
	if text, status := output(context.Background(), t, host, command); status != 0 {
		t.Errorf("%s$ %s\n%s\nexit status %d", host, command, text, status)
	}
}

// awaitOutput repeats a command until it prints the wanted text.
func awaitOutput(t *testing.T, host lab.Host, command, want string) {
	t.Helper()
	limit := 3 * time.Minute // speakers report a firewall after a minute
	if t.Failed() {
		limit = 10 * time.Second // the cluster has already had enough time to settle
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	err := herald.Await(ctx, command, func(ctx context.Context) error {
		if diff := gocmp.Diff(lines(want), lines(answer(ctx, t, host, command))); diff != "" {
			return errors.New("(-want +got)\n" + diff)
		}
		return nil
	})
	if err != nil {
		t.Errorf("%v\nto accept the new output, run this test with -update", err)
	}
}

func lines(text string) []string { return strings.Split(text, "\n") }

// settledOutput returns the output of a command. If the state has just changed, it repeats the
// command until the output stays the same for some seconds.
func settledOutput(t *testing.T, host lab.Host, command string, changed bool) string {
	t.Helper()
	text := answer(t.Context(), t, host, command)
	for since := time.Now(); changed && time.Since(since) < 5*time.Second; time.Sleep(200 * time.Millisecond) {
		if now := answer(t.Context(), t, host, command); now != text {
			text, since = now, time.Now()
		}
	}
	return text
}

// varying are parts of the output that differ between two runs.
var varying = []struct {
	pattern     *regexp.Regexp
	replacement string
}{
	{regexp.MustCompile(`\b(controller-[0-9a-f]+|speaker)-[a-z0-9]{5}\b`), "$1-xxxxx"},
	{regexp.MustCompile(`\bcontroller-[0-9a-f]+-`), "controller-xxxxx-"},
	{regexp.MustCompile(`\bv\d+\.\d+\.\d+\b`), "v1.2.3"},
	{regexp.MustCompile(`commit [\w-]+`), "commit xxxxx"},
	{regexp.MustCompile(`\d\d:\d\d:\d\d`), "10:00:00"},
	{regexp.MustCompile(`\b10\.96\.\d+\.\d+,fd00:96::\w+`), "10.96.0.10,fd00:96::10"},
	// The list of events depends on how fast the nodes notice each change.
	{regexp.MustCompile(`\n\nLAST SEEN .*(\n\d.*)*`), ""},
}

// duration matches a cell of a table that contains only a duration.
var duration = regexp.MustCompile(`(?m)(^|  )\d[\dhms.]*[hms]  `)

// answer returns the output and the exit status of "kubectl herald", with placeholders for the
// parts that differ between runs.
func answer(ctx context.Context, t *testing.T, host lab.Host, command string) string {
	t.Helper()
	text, status := output(ctx, t, host, command)
	text = diagnosistest.WithoutPassingChecks(text)
	for _, v := range varying {
		text = v.pattern.ReplaceAllString(text, v.replacement)
	}
	text = duration.ReplaceAllStringFunc(text, func(cell string) string {
		blank := len(cell) - len(strings.TrimLeft(cell, " "))
		return fmt.Sprintf("%*s%-*s", blank, "", len(cell)-blank, "9s")
	})
	if text = strings.TrimSpace(text); status != 0 {
		text += fmt.Sprintf("\nexit status %d", status)
	}
	return text
}

// output runs a shell command on a host.
func output(ctx context.Context, t *testing.T, host lab.Host, line string) (text string, status int) {
	t.Helper()
	command, err := cluster.Command(ctx, host, "sh", "-c", line)
	must.Succeed(t, err)
	all, err := command.CombinedOutput()
	if failed := new(exec.ExitError); errors.As(err, &failed) {
		return string(all), failed.ExitCode()
	}
	if ctx.Err() == nil {
		must.Succeed(t, err)
	}
	return string(all), 0
}
