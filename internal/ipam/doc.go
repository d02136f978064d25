// Package ipam assigns addresses to Services, and explains why a Service gets none.
//
// An [Allocator] holds no state that a restart could lose. After a restart, RestoreReservations,
// SetPools and Restore rebuild its state from the statuses of pools and Services. The caller then
// calls Assign for each Service, in the order of [Allocator.Load]. The Allocator has no clock,
// goroutine or I/O: the same calls give the same decisions.
//
// A Service keeps its address while the pools allow the address and the Service requests no other.
// Otherwise, it gets the address of a recently deleted Service with the same name, or the address
// that it remembers. If there is none, it gets the first free address of the first allowed pool
// that is not full.
//
// Which file answers which question:
//
//   - What happens in one call of Assign? assign.go. The parts that it updates are the fields of
//     the Allocator, in allocator.go.
//   - Which addresses does a Service get? decide.go. It asks keep.go what may stay, need.go which
//     pools fit, and find.go what is free.
//   - How does it get several of a family? several.go has the steps, listed.go meets a list, and
//     further.go a count.
//   - Why does it get none? causes.go has the wording and the remedy of each cause. full.go tells
//     apart why pools have no address. explain.go answers without recording anything. guesscause.go
//     finds the cause in a message.
//   - Who gets an address that becomes free? waiting.go has the lists, and serve.go works through them.
//   - When may the status show an address? After the previous Service has stopped showing it
//     (handover.go), and after a probe (probes.go). Until then, a Service that moves also holds
//     what it had (moves.go).
//   - What if another machine uses the address? It goes into quarantine (quarantine.go), and the
//     Service is decided again. crowds.go chooses the pace of the probes. blocked.go has all causes
//     for which no Service may get a free address.
//   - Who may share an address? sharing.go. What if a change breaks these rules for a moment?
//     disputes.go.
//   - How does a restored Service get its address back, and which free addresses do other Services
//     avoid? wishes.go.
//   - What if a Service shows an address that Herald has not assigned to it? shown.go.
//   - How does a Service get its address back when a wrong edit of a pool is undone? displaced.go.
//   - How do pools with nodeAddresses work? A Service gets a claim to its ports (ports.go,
//     onnodes.go). nodelist.go turns the claim into addresses.
//   - What if the network of a pool with followNetwork changes? renumber.go moves the Services.
package ipam
