// Package guards finds out whether the safeguards of an installation are in place, and says what the controller leaves undone without them.
//
//   - podpolicy.go: does the admission policy confine writes to pods? Package nodefailure asks before each removal, on every replica.
//   - reporter.go: what does the leader say in its log and its ConfigurationState? That includes the missing permission to watch the pods
//     for the address of the API server, which package snapshot notices.
package guards
