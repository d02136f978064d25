package main

import (
	"fmt"
	"regexp"
	"strings"
)

// excuse permits some tests to skip themselves.
type excuse struct {
	directory string
	tests     *regexp.Regexp
	reason    string
	// check is a shell command that succeeds if the reason holds on this machine.
	check string
}

// parseExcuses reads e2e/skips.txt, which describes its own format.
func parseExcuses(text string) (all []excuse, err error) {
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		isIndented := strings.TrimLeft(line, " \t") != line
		switch {
		case len(fields) == 0 || strings.HasPrefix(line, "#"):
		case isIndented && len(all) > 0:
			all[len(all)-1].check += line
		case len(fields) < 3:
			return nil, fmt.Errorf("%q needs a directory, tests and a reason", line)
		default:
			tests, err := regexp.Compile("^(" + fields[1] + ")$")
			if err != nil {
				return nil, fmt.Errorf("the tests of %s: %w", fields[0], err)
			}
			all = append(all, excuse{directory: fields[0], tests: tests, reason: strings.Join(fields[2:], " ")})
		}
	}
	for _, e := range all {
		if e.check == "" {
			return nil, fmt.Errorf("%s: no command checks the reason %q", e.directory, e.reason)
		}
	}
	return all, nil
}

// reasonFor returns why a test may skip itself on this machine, or "".
func reasonFor(t test, excuses []excuse, holds func(check string) bool) string {
	for _, e := range excuses {
		if e.directory == t.directory && e.tests.MatchString(t.name) && holds(e.check) {
			return e.reason
		}
	}
	return ""
}
