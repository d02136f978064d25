// Package version holds the version of the program.
package version

import (
	"fmt"
	"regexp"
	"runtime/debug"
)

// The Makefile sets Version and Commit with linker flags (-X). After "go install", they come from
// Go's build information.
var (
	Version = noVersion
	Commit  = noCommit
)

const noVersion, noCommit = "devel", "unknown"

func init() {
	if info, ok := debug.ReadBuildInfo(); ok && Version == noVersion && Commit == noCommit {
		Version, Commit = versionOf(info), commitOf(info)
	}
}

// String returns the version and the commit, for example "v0.1.0 (commit 1a2b3c4)".
func String() string {
	return fmt.Sprintf("%s (commit %s)", Version, Commit)
}

// versionOf returns the tag of the commit, or else a pseudo-version:
// https://go.dev/ref/mod#pseudo-versions
func versionOf(info *debug.BuildInfo) string {
	if v := info.Main.Version; v != "" && v != "(devel)" {
		return v
	}
	return noVersion
}

var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})$`)

// commitOf returns the commit in the format of the Makefile. Go records the commit only in a clone.
// For a downloaded module, the pseudo-version has the start of the commit.
func commitOf(info *debug.BuildInfo) string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if commit := settings["vcs.revision"]; commit != "" {
		if settings["vcs.modified"] == "true" {
			return commit + "-dirty"
		}
		return commit
	}
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		return match[1]
	}
	return noCommit
}
