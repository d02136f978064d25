// Package recovery tests that Herald does not run on in a state that only a restart cures. It has a
// lab of its own, because the kubelets miss changes after a restore of etcd.
package recovery
