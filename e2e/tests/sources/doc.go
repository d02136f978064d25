// Package sources tests pools that get their addresses from the nodes, or from a network whose
// prefix changes.
package sources
