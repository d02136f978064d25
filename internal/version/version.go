// Package version holds the version of the program.
package version

import "fmt"

// The Makefile sets Version and Commit with linker flags (-X).
var (
	Version = "devel"
	Commit  = "unknown"
)

// String returns the version and the commit, for example "v0.1.0 (commit 1a2b3c4)".
func String() string {
	return fmt.Sprintf("%s (commit %s)", Version, Commit)
}
