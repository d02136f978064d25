// Package smoke is the lab test of "make test": one cluster with real kubelets, in which clients
// get their answers over layer 2 and over BGP, before and after a power cut.
package smoke
