// Package sequences checks what clients see during the everyday sequences of
// e2e/internal/sequences. It requires root and the build tag e2e.
package sequences
