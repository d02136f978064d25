package main

import (
	"fmt"
	"os"
	"strings"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
)

// frrMode returns the value of METALLB_BGP_TYPE if it names one of MetalLB's FRR modes. Herald
// accepts these values, but always uses its own BGP implementation.
func frrMode() (string, error) {
	switch t := os.Getenv("METALLB_BGP_TYPE"); t {
	case "", "native":
		return "", nil
	case "frr", "frr-k8s":
		return t, nil
	default:
		return "", fmt.Errorf("METALLB_BGP_TYPE: unknown value %q: want native, frr or frr-k8s", t)
	}
}

// logIgnored logs the names of settings that have no effect.
func logIgnored(l log.Logger, settings []string) {
	if len(settings) > 0 {
		level.Info(l).Log("msg", "settings ignored: Herald does not use FRR", "settings", strings.Join(settings, " "))
	}
}
