// Package release tests the files that "make release" writes: the same commit always gives the same files, and the programs start on other
// CPU architectures. The tests need root only to install emulators.
package release
