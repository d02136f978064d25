// Package deploy installs, upgrades and removes Herald as a user of a clone does: with make, a real
// registry and real kubelets.
package deploy
