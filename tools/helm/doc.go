// Package helm has the tests of the Helm chart. It is a separate module, because Helm requires
// about a hundred other modules.
package helm
