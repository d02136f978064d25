// Package gitops runs the manual's examples for GitOps. Argo CD is real: its application controller
// and its repo server run on the host "control". Helm imitates Flux, and MetalLB is the stand-in.
package gitops
