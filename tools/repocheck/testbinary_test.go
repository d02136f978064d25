package repocheck

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The script runs in a copy of the repository's layout, beside a lab that only prints its arguments.
func TestACrashedSuiteFailsAndLosesItsLabs(t *testing.T) {
	root := t.TempDir()
	for name, text := range map[string]string{
		"tools/test-binary.sh": readText(t, "tools/test-binary.sh"),
		"build/bin/lab":        "#!/bin/sh\necho \"$@\"\n",
	} {
		file := filepath.Join(root, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(text), 0o755))
		if err != nil {
			t.Fatal(err)
		}
	}
	const suite = `printf 'b\na\nb\n' >>"$HERALD_LAB_RECORD"; exit 2`
	script := exec.CommandContext(t.Context(), "bash", root+"/tools/test-binary.sh", "sh", "-c", suite)
	output, err := script.Output()
	if want := "--name a down\n--name b down\n"; string(output) != want || script.ProcessState.ExitCode() != 2 {
		t.Errorf("got %q and %v, want %q and the exit status 2", output, err, want)
	}
}
