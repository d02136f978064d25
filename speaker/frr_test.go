package main

import (
	"strings"
	"testing"

	"github.com/go-kit/log"
)

func TestBGPTypesOfMetalLBAreAccepted(t *testing.T) {
	for value, ok := range map[string]bool{"": true, "native": true, "frr": true, "frr-k8s": true, "bird": false} {
		t.Setenv("METALLB_BGP_TYPE", value)
		if _, err := frrMode(); (err == nil) != ok {
			t.Errorf("METALLB_BGP_TYPE=%q: error %v", value, err)
		}
	}
}

func TestIgnoredSettingsAreLoggedInOneLine(t *testing.T) {
	var out strings.Builder
	l := log.NewLogfmtLogger(&out)
	logIgnored(l, nil)
	if out.Len() > 0 {
		t.Errorf("no settings ignored, but logged %q", out.String())
	}
	logIgnored(l, []string{"METALLB_BGP_TYPE", "--frrk8s-namespace"})
	if lines := strings.Count(out.String(), "\n"); lines != 1 || !strings.Contains(out.String(), "METALLB_BGP_TYPE --frrk8s-namespace") {
		t.Errorf("logged %q", out.String())
	}
}
