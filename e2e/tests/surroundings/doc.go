// Package surroundings runs one story, from the installation to the restore of a backup, in each
// kind of cluster that the lab can be. A further kind is one more row in surroundings_test.go.
package surroundings
