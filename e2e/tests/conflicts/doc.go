// Package conflicts checks that Herald leaves the addresses of other machines alone. It requires
// root and the build tag e2e.
package conflicts
