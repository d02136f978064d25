// Package release tests the files that "make release" writes: the same commit always gives the same
// files, and the programs start on other CPU architectures. Only the installation of the emulators
// needs root.
package release
