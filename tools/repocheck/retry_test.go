package repocheck

import (
	"os/exec"
	"strings"
	"testing"
)

// If TestMain fails, gotestsum retries the package with a pattern that matches no test. Such a
// retry would always pass.
func TestARetryAfterAFailedSetupRunsAllTests(t *testing.T) {
	for flags, want := range map[string]string{
		"-test.v -test.run=^$": "-test.v -test.run=.",
		"-test.run=^TestA$":    "-test.run=^TestA$",
	} {
		out, err := exec.CommandContext(t.Context(), "tools/test-binary.sh", append([]string{"echo"}, strings.Fields(flags)...)...).Output()
		if got := strings.TrimSpace(string(out)); err != nil || got != want {
			t.Errorf("%s: the test binary got %q (error: %v), want %q", flags, got, err, want)
		}
	}
}
