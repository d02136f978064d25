// Package scenarios tests the pure packages together. Manifests go in, and the addresses, owners
// and routes come out as text. The files in testdata are both tests and examples.
package scenarios
