// Package registry runs Debian's docker-registry on the LAN of a lab, with TLS and a password. A
// second port serves the same content to anybody.
package registry

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"

	"k8s.io/client-go/util/cert"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// User and Password are needed to push and to pull.
const (
	User     = "lab"
	Password = "lab-password"

	passwordHash = "$2b$04$L3xYs5KAlC/Tgaai0IaKZuKWvuAdVdC.Q2yR8jVr0pliV0bYYSFYO" // bcrypt
)

const host = lab.Control

// Address is the host and the port of the registry.
var Address = netip.AddrPortFrom(lab.AddressesOf(host).V4, 5000).String()

// PublicAddress serves the same content without a password, like the public packages of a hosted
// registry. It accepts no push.
var PublicAddress = netip.AddrPortFrom(lab.AddressesOf(host).V4, 5001).String()

// Auth is the user and the password, encoded for HTTP and for Docker's config.json.
var Auth = base64.StdEncoding.EncodeToString([]byte(User + ":" + Password))

const configuration = `version: 0.1
storage: {filesystem: {rootdirectory: %[1]s/data}}
auth: {htpasswd: {realm: lab, path: %[1]s/htpasswd}}
http: {addr: "%[2]s", tls: {certificate: %[1]s/tls.crt, key: %[1]s/tls.key}}
`

const publicConfiguration = `version: 0.1
storage: {filesystem: {rootdirectory: %[1]s/data}, maintenance: {readonly: {enabled: true}}}
http: {addr: "%[2]s", tls: {certificate: %[1]s/tls.crt, key: %[1]s/tls.key}}
`

// Start starts an empty registry. It runs until the lab is taken down. root is the root directory
// of the repository.
func Start(ctx context.Context, l *lab.Lab, root string) error {
	if output, err := exec.CommandContext(ctx, filepath.Join(root, "tools", "setup.sh"), "docker-registry:docker-registry").CombinedOutput(); err != nil {
		return fmt.Errorf("install the registry: %w: %s", err, output)
	}
	certificate, key, err := cert.GenerateSelfSignedCertKey(lab.AddressesOf(host).V4.String(), nil, nil)
	if err != nil {
		return err
	}
	err = os.MkdirAll(dir(l), 0o755)
	for name, content := range map[string]string{
		"tls.crt": string(certificate), "tls.key": string(key), "htpasswd": User + ":" + passwordHash + "\n",
		"registry.yaml": fmt.Sprintf(configuration, dir(l), Address), "public-registry.yaml": fmt.Sprintf(publicConfiguration, dir(l), PublicAddress),
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir(l), name), []byte(content), 0o600))
	}
	if err != nil {
		return err
	}
	return errors.Join(serve(ctx, l, "registry", Address), serve(ctx, l, "public-registry", PublicAddress))
}

func serve(ctx context.Context, l *lab.Lab, name, address string) error {
	if err := l.Start(ctx, host, name, "docker-registry", "serve", filepath.Join(dir(l), name+".yaml")); err != nil {
		return err
	}
	return herald.Await(ctx, "the registry", func(ctx context.Context) error {
		conn, err := l.Dial(ctx, lab.Client, "tcp", address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

func dir(l *lab.Lab) string { return filepath.Join(l.HostDir(host), "registry") }

// CAFile returns the file with the certificate that clients must trust.
func CAFile(l *lab.Lab) string { return filepath.Join(dir(l), "tls.crt") }

// ConfigureNodes makes containerd trust the registry, and gives containerd the password if loggedIn
// is true.
func ConfigureNodes(ctx context.Context, l *lab.Lab, loggedIn bool) error {
	hosts := fmt.Sprintf("[host.'https://%s']\nca = 'ca.crt'\n", Address)
	if loggedIn {
		hosts += fmt.Sprintf("header = {Authorization = 'Basic %s'}\n", Auth)
	}
	return writeHosts(ctx, l, Address, hosts)
}

// StandInFor makes containerd pull the images of another registry only from PublicAddress, without
// credentials.
func StandInFor(ctx context.Context, l *lab.Lab, name string) error {
	return writeHosts(ctx, l, name, fmt.Sprintf("server = 'https://%[1]s'\n[host.'https://%[1]s']\nca = 'ca.crt'\n", PublicAddress))
}

// writeHosts tells containerd on all nodes how to reach the registry with a name.
func writeHosts(ctx context.Context, l *lab.Lab, name, hosts string) error {
	ca, err := os.ReadFile(CAFile(l))
	if err != nil {
		return err
	}
	const script = `mkdir -p "$1" && printf %s "$2" >"$1/ca.crt" && printf "ca = 'ca.crt'\n%s" "$3" >"$1/hosts.toml"`
	for _, node := range l.NodeNames() {
		if _, err := l.Exec(ctx, node, "sh", "-c", script, "sh", "/etc/containerd/certs.d/"+name, string(ca), hosts); err != nil {
			return err
		}
	}
	return nil
}
