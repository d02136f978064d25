package webhook

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/util/cert"
)

const (
	dnsName = "metallb-webhook-service.metallb-system.svc"
	day     = 24 * time.Hour
)

func renew(t *testing.T, c credentials) credentials {
	t.Helper()
	renewed, err := c.renewed(dnsName)
	if err != nil {
		t.Fatal(err)
	}
	if err := renewed.verify(dnsName, time.Now()); err != nil {
		t.Errorf("the certificate is not valid: %s", err)
	}
	return renewed
}

func TestUnusableCredentialsAreReplaced(t *testing.T) {
	skipIfShort(t)
	first, other := renew(t, credentials{}), renew(t, credentials{})
	for name, stored := range map[string]credentials{
		"signed by another CA":     {first.ca, other.certificate, other.key},
		"wrong private key":        {first.ca, first.certificate, other.key},
		"not PEM-encoded":          {first.ca, []byte("x"), []byte("y")},
		"without a CA certificate": {nil, first.certificate, first.key},
	} {
		t.Run(name, func(t *testing.T) {
			if renew(t, stored).equal(stored) {
				t.Error("the unusable credentials were kept")
			}
		})
	}
}

func TestCredentialsAreRenewedFourMonthsBeforeTheirEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := renew(t, credentials{})
		for _, step := range []struct {
			name string
			wait time.Duration
			kept bool
		}{
			{"after a second", time.Second, true},
			{"a day before the renewal", validity - renewal - day, true},
			{"a day after the renewal is due", 2 * day, false},
		} {
			time.Sleep(step.wait)
			got := renew(t, first)
			if kept := got.equal(first); kept != step.kept {
				t.Errorf("%s: kept: %t, want %t", step.name, kept, step.kept)
			}
			if again := renew(t, got); !again.equal(got) {
				t.Errorf("%s: renewed twice", step.name)
			}
		}
	})
}

// A machine can start with a wrong clock, which is corrected later.
func TestACertificateFromTheFutureIsReplaced(t *testing.T) {
	skipIfShort(t)
	var fromTheFuture credentials
	synctest.Test(t, func(t *testing.T) { // synctest's clock starts in the year 2000
		time.Sleep(30 * day)
		fromTheFuture = renew(t, credentials{})
	})
	synctest.Test(t, func(t *testing.T) {
		got := renew(t, fromTheFuture)
		if got.equal(fromTheFuture) {
			t.Error("the certificate was kept although it is not valid yet")
		}
		time.Sleep(day)
		if again := renew(t, got); !again.equal(got) {
			t.Error("renewed again a day later")
		}
	})
}

func TestACertificateIsValidForOneName(t *testing.T) {
	c := renew(t, credentials{})
	if err := c.verify("other.metallb-system.svc", time.Now()); err == nil {
		t.Error("valid for another name")
	}
}

// After a renewal, another replica may serve the previous certificate for a moment.
func TestThePreviousCAIsTrustedUntilItExpires(t *testing.T) {
	skipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		first := renew(t, credentials{})
		time.Sleep(validity - renewal + time.Hour)
		second := renew(t, first)
		if err := (credentials{second.ca, first.certificate, first.key}).verify(dnsName, time.Now()); err != nil {
			t.Errorf("the previous certificate is not accepted after the renewal: %s", err)
		}
		time.Sleep(validity - renewal + time.Hour)
		third := renew(t, second)
		cas, err := cert.ParseCertsPEM(third.ca)
		if err != nil || len(cas) != 2 || bytes.Contains(third.ca, first.ca) {
			t.Errorf("%d CAs after two renewals (%v), want the latest and the previous CA", len(cas), err)
		}
		time.Sleep(2 * validity)
		if cas, err = cert.ParseCertsPEM(renew(t, third).ca); err != nil || len(cas) != 1 {
			t.Errorf("%d CAs after the previous CA has expired (%v), want 1", len(cas), err)
		}
	})
}

func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("generates many RSA keys")
	}
}
