package main

import (
	"context"
	"errors"
	"net/http"

	"k8s.io/client-go/transport"
)

type identityKey struct{}

// as returns a context whose requests impersonate somebody.
func as(ctx context.Context, identity transport.ImpersonationConfig) context.Context {
	return context.WithValue(ctx, identityKey{}, identity)
}

// impersonator sends each request with the identity in its context, if there is one.
type impersonator struct{ next http.RoundTripper }

func (i impersonator) RoundTrip(r *http.Request) (*http.Response, error) {
	identity, ok := r.Context().Value(identityKey{}).(transport.ImpersonationConfig)
	switch {
	case !ok:
		return i.next.RoundTrip(r)
	case r.Header.Get(transport.ImpersonateUserHeader) != "":
		return nil, errors.New("the request already impersonates a user")
	}
	return transport.NewImpersonatingRoundTripper(identity, i.next).RoundTrip(r)
}
