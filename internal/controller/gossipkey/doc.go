// Package gossipkey creates the Secret that holds the key for gossip encryption. The speakers mount
// the Secret, and cannot start without it. The Secret must not be deleted together with the
// controller's Deployment.
//
// If somebody deletes the Secret or the key, the leader restores the same key. It backs off if a
// program keeps deleting the key. A leader that has never seen the key creates a new key. The
// speakers then switch to the new key without a restart.
package gossipkey
