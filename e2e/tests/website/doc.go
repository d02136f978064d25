// Package website follows the instructions in the documentation: it applies the manifests and runs
// the commands of all pages in one cluster.
package website
