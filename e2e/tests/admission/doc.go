// Package admission tests the admission webhook with two replicas of the controller: denials,
// warnings, certificates, and changes while no controller is running. It also tests the admission
// policy that confines the controller's account.
package admission
