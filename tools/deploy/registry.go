package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

// registry is the place that IMAGES names. The credentials are those of "docker login" or
// "podman login".
type registry struct {
	repositories map[string]name.Repository // by component
	transport    http.RoundTripper
}

const imagesRemedy = `Name a registry and a path to which you can push, and from which the nodes can pull:
  make deploy IMAGES=registry.example.org/herald
If you have no registry, run "make archives".`

func newRegistry(s settings) (*registry, error) {
	if s.images == "" {
		return nil, problem{"IMAGES is not set", imagesRemedy}
	}
	connections := remote.DefaultTransport.(*http.Transport).Clone()
	connections.ResponseHeaderTimeout = 2 * time.Minute
	var options []name.Option
	if s.insecure {
		options = append(options, name.Insecure)
		connections.TLSClientConfig = &tls.Config{InsecureSkipVerify: true}
	}
	r := &registry{repositories: map[string]name.Repository{}, transport: connections}
	for _, component := range components {
		repository, err := name.NewRepository(s.images+"/"+component, options...)
		if err != nil || strings.Contains(s.images, "//") {
			return nil, problem{fmt.Sprintf("IMAGES=%s is not valid: it must be in lower case, without https:// and without a tag", s.images), imagesRemedy}
		}
		r.repositories[component] = repository
	}
	return r, nil
}

// checkAccess starts an upload to each repository, and cancels it.
func (r *registry) checkAccess() error {
	for _, component := range components {
		repository := r.repositories[component]
		if err := remote.CheckPushPermission(repository.Tag("latest"), authn.DefaultKeychain, r.transport); err != nil {
			return explainPush(repository, err)
		}
	}
	return nil
}

func (r *registry) push(ctx context.Context, images imageSet) error {
	for _, component := range components {
		say("Pushing %s", images.reference(component))
		repository := r.repositories[component]
		err := remote.Push(repository.Tag(images.tag), images.images[component].Root,
			remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain), remote.WithTransport(r.transport))
		if err != nil {
			return explainPush(repository, err)
		}
	}
	return nil
}

func explainPush(repository name.Repository, err error) error {
	host := repository.RegistryStr()
	cause := err.Error()
	var answer *transport.Error
	answered := errors.As(err, &answer)
	if answered && len(answer.Errors) > 0 { // without the details, which are for programs
		cause = fmt.Sprintf("%s: %s", answer.Errors[0].Code, answer.Errors[0].Message)
	}
	p := problem{what: fmt.Sprintf("cannot push to %s: %s", repository.Name(), oneLine(cause))}
	switch {
	case errors.As(err, new(*tls.CertificateVerificationError)):
		p.remedy = "This machine does not trust the certificate of the registry. Add its CA to the certificates of the system, or add INSECURE=yes."
	case errors.Is(err, http.ErrSchemeMismatch) && !answered && repository.Scheme() == "https":
		p.remedy = "The registry has no TLS. To push over plain HTTP, add INSECURE=yes."
	case answered && (answer.StatusCode == http.StatusUnauthorized || answer.StatusCode == http.StatusForbidden):
		p.remedy = fmt.Sprintf("Log in as a user who may push there: \"docker login %s\". Without Docker, see %sstart/_index.md.", host, docs)
	case answered:
		p.remedy = "Check the path in IMAGES, and that the registry accepts uploads. Some registries require that you create the project or the repository first."
	default:
		p.remedy = fmt.Sprintf("Check that %s is a registry that this machine can reach. If you have no registry, run \"make archives\".", host)
	}
	return p
}

// oneLine shortens the text of another program, which can be a whole web page.
func oneLine(text string) string {
	const limit = 500
	runes := []rune(strings.Join(strings.Fields(text), " "))
	if len(runes) > limit {
		return string(runes[:limit]) + "…"
	}
	return string(runes)
}
