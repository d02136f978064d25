// Package configstatus is the only writer of the status of configuration objects. It runs on the
// leader, in rounds with a pause between them. Each round computes every status from the latest
// snapshot and the allocator, and writes those that differ.
//
// Statuses are also the controller's memory. They hold the last valid version of an object, so that
// all processes use the same one. That of a pool holds the quarantine, the followed networks, and
// the addresses of deleted Services, whose names a reader of pools can see for that time.
//
//   - configstatus.go: the loop, the condition Valid, and the status of pools.
//   - peerstatus.go: the summary of the sessions of a BGPPeer.
package configstatus
