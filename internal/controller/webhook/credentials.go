package webhook

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/cert"
)

const (
	// validity is how long a certificate is valid.
	validity = 365 * 24 * time.Hour
	// renewal is the remaining validity at which a certificate is replaced.
	renewal = 120 * 24 * time.Hour
)

// Keys of the Secret. They are the same as in MetalLB's Secret.
const (
	keyCA        = "ca.crt"
	keyCAPrivate = "ca.key"
)

// credentials are the content of the Secret, PEM-encoded.
type credentials struct {
	// ca holds the CA certificates that the API server trusts. The current CA has signed the server
	// certificate. The previous CA is included because another replica may still serve the previous
	// server certificate.
	ca []byte
	// certificate is the server certificate, and key its private key.
	certificate, key []byte
}

// renewed returns c if its certificate is valid for the DNS name and not due for renewal.
// Otherwise, it returns new credentials. Each CA signs only one certificate, so the CA's private
// key does not have to be stored.
func (c credentials) renewed(name string) (credentials, error) {
	// Check the current time, too: a certificate is not valid yet if it was created while the clock
	// was ahead.
	if c.verify(name, time.Now()) == nil && c.verify(name, time.Now().Add(renewal)) == nil {
		return c, nil
	}
	certificate, key, err := cert.GenerateSelfSignedCertKeyWithOptions(cert.SelfSignedCertKeyOptions{Host: name, MaxAge: validity})
	if err != nil {
		return c, fmt.Errorf("create a certificate for %s: %w", name, err)
	}
	chain, err := cert.ParseCertsPEM(certificate)
	if err != nil {
		return c, fmt.Errorf("parse the new certificate for %s: %w", name, err)
	}
	ca, err := cert.EncodeCertificates(append(chain[1:], c.previousCA()...)...)
	return credentials{ca, certificate, key}, err
}

// verify returns an error if a client that trusts the CA certificates would reject the server
// certificate at the given time.
func (c credentials) verify(name string, at time.Time) error {
	pair, err := tls.X509KeyPair(c.certificate, c.key)
	if err != nil {
		return err
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(c.ca)
	_, err = pair.Leaf.Verify(x509.VerifyOptions{
		DNSName: name, Roots: roots, CurrentTime: at, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	})
	return err
}

// previousCA returns the current CA certificate, which becomes the previous CA after a renewal. It
// returns nil if that certificate has expired.
func (c credentials) previousCA() []*x509.Certificate {
	cas, err := cert.ParseCertsPEM(c.ca)
	if err != nil || time.Now().After(cas[0].NotAfter) {
		return nil
	}
	return cas[:1]
}

func (c credentials) equal(o credentials) bool {
	return bytes.Equal(c.ca, o.ca) && bytes.Equal(c.certificate, o.certificate) && bytes.Equal(c.key, o.key)
}

func credentialsIn(s *corev1.Secret) credentials {
	return credentials{ca: s.Data[keyCA], certificate: s.Data[corev1.TLSCertKey], key: s.Data[corev1.TLSPrivateKeyKey]}
}

// putInto writes the credentials into the Secret. It removes the CA's private key, which MetalLB
// stores there.
func (c credentials) putInto(s *corev1.Secret) {
	if s.Data == nil {
		s.Data = map[string][]byte{}
	}
	s.Data[keyCA] = c.ca
	s.Data[corev1.TLSCertKey] = c.certificate
	s.Data[corev1.TLSPrivateKeyKey] = c.key
	delete(s.Data, keyCAPrivate)
}
