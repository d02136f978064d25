// Package kernels runs Herald's kernel tests on Debian's packaged kernel, in qemu. That kernel is
// older than the kernels of most developers, and has nearly everything as a module, like those of
// users. The tests need root and Debian on amd64, but no KVM:
//
//	go test -tags e2e -timeout 1h -v ./tests/kernels
//	go test -tags e2e -v ./tests/kernels -guest like-talos -tests 'passing/TestAMoved'
package kernels
