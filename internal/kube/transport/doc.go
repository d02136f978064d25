// Package transport carries the requests of a process to the API server, also while one of several
// API servers is dead. It knows no kind of object. Callers mark their requests with package access.
//
//   - How does a client get this transport? config.go
//   - What if the API server does not answer at the start? apiserver.go
//   - How is a dead one left soon? dial.go and connection.go. detour.go finds another way to it.
//   - Which requests are repeated? retry.go has the reads of caches and watches, and urgent.go the
//     requests that follow the death of a node.
//   - What if etcd is restored from a snapshot? rewind.go
package transport
