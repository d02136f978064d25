package version

import (
	"runtime/debug"
	"testing"
)

func TestString(t *testing.T) {
	want := Version + " (commit " + Commit + ")"
	if got := String(); got != want {
		t.Errorf("String() = %q, want %q", got, want)
	}
}

func TestVersionAfterGoInstall(t *testing.T) {
	const commit, pseudo = "1a2b3c4d5e6f1a2b3c4d5e6f1a2b3c4d5e6f1a2b", "v0.0.0-20261228040000-1a2b3c4d5e6f"
	for name, c := range map[string]struct{ module, revision, modified, version, commit string }{
		"clone":                    {pseudo, commit, "false", pseudo, commit},
		"clone with changes":       {pseudo + "+dirty", commit, "true", pseudo + "+dirty", commit + "-dirty"},
		"clone at a tag":           {"v0.1.0", commit, "false", "v0.1.0", commit},
		"module at a branch":       {pseudo, "", "", pseudo, "1a2b3c4d5e6f"},
		"module after a tag":       {"v0.1.1-0.20261228040000-1a2b3c4d5e6f", "", "", "v0.1.1-0.20261228040000-1a2b3c4d5e6f", "1a2b3c4d5e6f"},
		"module at a tag":          {"v0.1.0", "", "", "v0.1.0", "unknown"},
		"source files without git": {"(devel)", "", "", "devel", "unknown"},
	} {
		info := &debug.BuildInfo{
			Main:     debug.Module{Version: c.module},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: c.revision}, {Key: "vcs.modified", Value: c.modified}},
		}
		if version, commit := versionOf(info), commitOf(info); version != c.version || commit != c.commit {
			t.Errorf("%s: version %s, commit %s; want %s, %s", name, version, commit, c.version, c.commit)
		}
	}
}
