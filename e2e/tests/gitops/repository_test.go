//go:build e2e

package gitops

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/util/cert"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// gitHost is the server in the examples.
const gitHost = "git.example.org"

// repository is the user's Git repository.
type repository struct {
	t   *testing.T
	dir string
}

func newRepository(t *testing.T) repository {
	r := repository{t, filepath.Join(t.TempDir(), "cluster.git")}
	r.write("herald-config/pool.yaml", firstPool(t))
	r.git("init", "--initial-branch=main")
	return r
}

func (r repository) path(name string) string { return filepath.Join(r.dir, name) }

func (r repository) read(name string) string {
	return string(must.Get(os.ReadFile(r.path(name)))(r.t))
}

func (r repository) write(name, text string) {
	must.Succeed(r.t, os.MkdirAll(filepath.Dir(r.path(name)), 0o755))
	must.Succeed(r.t, os.WriteFile(r.path(name), []byte(text), 0o644))
}

// putManifest puts the manifest into herald/, with the images of a repository.
func (r repository) putManifest(images string) {
	manifest := string(must.Get(os.ReadFile(herald.Manifest(root)))(r.t))
	r.write("herald/herald.yaml", strings.ReplaceAll(manifest, goodImages, images))
}

// putChart puts the chart into herald/, with the images of a repository.
func (r repository) putChart(images string) {
	const values = "controller: {image: {repository: %[1]s/controller}}\n" +
		"speaker: {image: {repository: %[1]s/speaker}}\n"
	must.Succeed(r.t, os.RemoveAll(r.path("herald")))
	must.Succeed(r.t, os.CopyFS(r.path("herald"), os.DirFS(root+"/config/charts/herald")))
	r.write("herald/images.yaml", fmt.Sprintf(values, images))
}

func (r repository) commit(message string) {
	r.t.Helper()
	r.t.Log(message)
	r.git("add", "--all")
	r.git("commit", "--message", message)
}

func (r repository) git(args ...string) string {
	r.t.Helper()
	options := []string{"-C", r.dir, "-c", "user.name=test", "-c", "user.email=test@example.org"}
	command := exec.CommandContext(r.t.Context(), "git", append(options, args...)...)
	command.Env = []string{"GIT_CONFIG_NOSYSTEM=1"} // no settings of the developer
	output, err := command.CombinedOutput()
	if err != nil {
		r.t.Fatalf("git %s: %v: %s", args[0], err, output)
	}
	return strings.TrimSpace(string(output))
}

// serve serves the repository over HTTPS on the loopback address of "control".
func (r repository) serve(ctx context.Context, l *lab.Lab) (certificate []byte) {
	certificate, key, err := cert.GenerateSelfSignedCertKey(gitHost, nil, nil)
	must.Succeed(r.t, err)
	pair := must.Get(tls.X509KeyPair(certificate, key))(r.t)
	server := &http.Server{
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{pair}},
		Handler: &cgi.Handler{
			Path: must.Get(exec.LookPath("git"))(r.t),
			Args: []string{"http-backend"},
			Env:  []string{"GIT_PROJECT_ROOT=" + filepath.Dir(r.dir), "GIT_HTTP_EXPORT_ALL=1"},
		},
	}
	listener := must.Get(l.Listen(ctx, lab.Control, "tcp", "127.0.0.1:443"))(r.t)
	go func() { _ = server.ServeTLS(listener, "", "") }()
	r.t.Cleanup(func() { _ = server.Close() })
	return certificate
}
