// Package reach plants faults between a client and its pods, and checks the verdicts of
// "kubectl herald test". Its nodes have real kubelets, because light nodes have no port-forward.
package reach
