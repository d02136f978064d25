// Package suite contains end-to-end tests on nodes with real kubelets. Herald is installed with nothing but the manifest that users
// apply, and the tests see only what users and their clients see. The tests require root:
//
//	go test -tags e2e ./suite
//	go test -tags e2e ./suite -keep -run TestSpeaker    # keep the lab, or reuse the lab of an earlier run with -keep
package suite
