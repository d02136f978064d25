package stall

import (
	"os"
	"os/exec"
	"strconv"
	"testing"
	"time"
)

func TestAStoppedProgramHasStalled(t *testing.T) {
	longest := Watch()
	const pause = `kill -STOP $0; sleep 0.5; kill -CONT $0`
	if err := exec.Command("sh", "-c", pause, strconv.Itoa(os.Getpid())).Run(); err != nil {
		t.Fatal(err)
	}
	// The signal may take a moment, so this leaves room. A busy machine only adds to the stall.
	if got := longest(); got < 100*time.Millisecond {
		t.Errorf("the longest stall is %v, want about 500ms", got)
	}
}
