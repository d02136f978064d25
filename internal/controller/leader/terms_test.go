package leader

import (
	"flag"
	"io"
	"strings"
	"testing"
)

func TestTerms(t *testing.T) {
	for args, want := range map[string]string{
		"": "",
		"--lease-duration=15s --lease-renew-deadline=10s --lease-retry-period=2s": "",
		"--lease-duration=2s":         "--lease-duration: 2s is too short: must be more than --lease-renew-deadline (2.5s)",
		"--lease-duration=3500ms":     "--lease-duration: 3.5s is not a whole number of seconds",
		"--lease-renew-deadline=3s":   "--lease-duration: 3s is too short: must be more than --lease-renew-deadline (3s)",
		"--lease-retry-period=2500ms": "--lease-renew-deadline: 2.5s is too short: must be more than 3s, 1.2 times --lease-retry-period",
		"--lease-retry-period=0":      "--lease-retry-period: must be greater than 0",
	} {
		var terms Terms
		flags := flag.NewFlagSet("test", flag.ContinueOnError)
		flags.SetOutput(io.Discard)
		terms.Register(flags)
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		got := ""
		if err := terms.Check(); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q: error %q, want %q", args, got, want)
		}
	}
}
