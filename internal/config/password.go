package config

import (
	"fmt"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// withoutNewline returns a password without trailing newlines. Editors and commands such as echo
// add newlines, but the password on a router never ends with one.
func withoutNewline(password lb.Secret) lb.Secret {
	return lb.Secret(strings.TrimRight(string(password), "\r\n"))
}

// Notices returns a notice for each password with a trailing newline. Herald ignores the newline. A
// notice does not make an object invalid.
func Notices(o Objects) []lb.Problem {
	secrets := secretsByName(o.Secrets)
	var out []lb.Problem
	for i := range o.Peers {
		spec, ref := &o.Peers[i].Spec, refTo(peerKind, &o.Peers[i])
		if inline := lb.Secret(spec.Password); inline != withoutNewline(inline) {
			out = append(out, lb.Problem{Object: ref, Field: "spec.password", Message: "the trailing newline of the password is ignored"})
		}
		if s := secrets[spec.PasswordSecret.Name]; s.usable() && s.Password != withoutNewline(s.Password) {
			message := fmt.Sprintf("the trailing newline of the password in Secret %s is ignored", s.Name)
			out = append(out, lb.Problem{Object: ref, Field: "spec.passwordSecret", Message: message})
		}
	}
	return out
}
