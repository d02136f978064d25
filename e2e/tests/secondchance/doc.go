// Package secondchance checks that an open connection lives as long as its node and its pod, and
// that a connection which cannot go on gets a reset.
package secondchance
