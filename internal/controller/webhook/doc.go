// Package webhook checks changes of the configuration before the API server stores them. It denies
// changes that would make the configuration invalid, and warns about valid changes that are
// probably mistakes. It has no rules of its own: it calls package config with the
// configuration, including the change. It also converts BGPPeers between their versions.
//
// Nothing relies on these checks. The controller and the speakers also report invalid objects, and
// keep using their last valid versions. Therefore the webhook accepts a change that it cannot check.
//
// # Certificates
//
// client-go's util/cert creates the certificate. This package stores it in a Secret for all
// replicas, serves it, and writes its CA certificate into the webhook configuration. Two libraries
// do the same, but Herald does not use them:
//   - open-policy-agent/cert-controller v0.16.0 reads the certificate from a mounted Secret. The
//     kubelet updates the mounted files up to a minute late. During that time, the API server
//     trusts only the new CA, and rejects the old certificate. The library also watches all Secrets
//     of the namespace, and does not create a missing Secret.
//   - cert-manager v1.21.2 also replaces its CA without a period in which both CAs are trusted. It
//     needs another program to write the caBundle, and adds a dozen modules.
//
// # Limits
//
// Every pod can reach the webhook. connections.go limits connections and TLS handshakes, and
// limits.go limits requests. They count the CPU time of all clients together, because the size of a
// request does not bound its cost: a review may parse the whole configuration. Limits for each
// client alone would also grow with the number of pods. Each stored change earns more CPU time.
//
// # Where to look
//
//   - webhook.go answers a request, and hides the objects that the user may not read. kinds.go
//     lists the kinds.
//   - review.go finds the reasons to deny a change, and warnings.go finds the warnings.
//     references.go supplies objects that do not exist yet, and scope.go leaves out unrelated ones.
//   - preview.go gives the plugin the same answers without a server.
//   - conversion.go converts BGPPeers.
//   - certificates.go keeps the Secret and the caBundles up to date, and credentials.go renews
//     their content.
//   - server.go sets up TLS and HTTP.
package webhook
