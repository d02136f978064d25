// Package firstpool follows a new user from an empty cluster to Services that answer, and through a
// restore into another empty cluster.
package firstpool
