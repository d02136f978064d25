// Package snapshot reads the cluster for all parts of the controller. A [Source] runs on every
// replica. After each change, it parses the configuration once, and publishes an immutable
// [Snapshot]. Services are not in it. An invalid object counts with its last valid version.
//
// The state of a feature does not belong into the Snapshot. The feature derives it in a function
// that it passes to [Source.BeforePublishing].
//
//   - snapshot.go: what does a snapshot hold?
//   - source.go: when is one taken, and which objects does the webhook see?
//   - reads.go: what if the installation lacks a kind, or still has objects of an old MetalLB?
//   - surroundings.go: when are the addresses of the control plane read, and how long does a report
//     outlast its speaker?
//   - membersight.go: when do the pools pause because the address of the API server is unknown?
//   - formermembers.go: how long does that address stay reserved without its pod?
package snapshot
