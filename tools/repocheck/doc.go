// Package repocheck has the tests of the repository itself: the rules for imports, the links in
// Go comments, the README, the website's pages and the workflows.
package repocheck
