//go:build e2e

package deploy

import "testing"

const pluginPage = "reference/kubectl-plugin.md"

func TestThePluginKnowsItsVersion(t *testing.T) {
	_, u := begin(t)
	commit := u.run("git rev-parse HEAD")
	version := func(environment, section string) string {
		bin := t.TempDir()
		return u.run("export GOBIN=" + bin + " PATH=" + bin + ":$PATH CGO_ENABLED=0 GOFLAGS='-trimpath -gcflags=all=-dwarf=false -modcacherw' " + environment + "\n" +
			u.commandsOf(pluginPage, section) + "kubectl herald version --client")
	}
	u.wantIn(version("", "From a clone"), "kubectl-herald:  v0.", "(commit "+commit+")")

	// The new module cache keeps the test's commit out of the real one, which serves the dependencies.
	modules := "GOMODCACHE=" + t.TempDir() + " GOPROXY=file://$(go env GOMODCACHE)/cache/download GOSUMDB=off"
	git := "GIT_ALLOW_PROTOCOL=file GIT_CONFIG_GLOBAL=" + t.TempDir() + "/config"
	u.wantIn(version(modules+" "+git+" url=file://"+u.Origin(), "From a git URL"), "kubectl-herald:  v0.", "(commit "+commit[:12]+")")
}
