// Package allocator shares the decisions of package ipam among the control loops: services assigns,
// probe confirms addresses or puts them into quarantine, and configstatus reads the usage. It adds
// the lock, the clock, and the grace period for addresses that have left all pools.
//
// It does no I/O, and its methods may be called from any goroutine. Only the leader loads it:
// Prepare, a list of all Services, then Load.
package allocator
