// Package probe is the controller's part of conflict detection. A Service gets a new address at
// once, but shows it only after a speaker has found no other machine with that address. A used
// address goes into quarantine, and the Service is decided again. Package ipam has those rules.
//
//   - survey.go: which speakers can probe an address, and which conflicts do they report? The
//     [Survey] follows the snapshots on every replica.
//   - prober.go: who is asked, and for how long? The prober runs on the leader. It writes a request
//     into the ConfigurationState of one speaker, and reads the answer there. A speaker whose
//     frames wait for the budget of a link reports its progress, and gets more time.
//   - request.go: in which form does a speaker get the request?
//
// Package services turns the conflicts into conditions of Services.
package probe
