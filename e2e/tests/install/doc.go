// Package install contains end-to-end tests on nodes with real kubelets. Herald is installed with
// nothing but the manifest that users apply, and the tests see only what users and their clients
// see. The tests require root:
//
//	go test -tags e2e ./tests/install
//	go test -tags e2e ./tests/install -keep -run TestSpeaker    # keep the lab, or reuse the lab of an earlier run with -keep
package install
