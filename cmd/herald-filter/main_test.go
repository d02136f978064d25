package main

import (
	"strings"
	"testing"
)

// If package flag ended the process, the pod's status would show the usage in place of the error.
func TestAMistypedFlagIsAnError(t *testing.T) {
	err := run([]string{"--sockt=/run/filter.sock"})
	if err == nil || !strings.Contains(err.Error(), "-sockt") {
		t.Errorf("the error should name the flag: %v", err)
	}
}
