package access

import "context"

type urgentKey struct{}

// Urgently marks the requests for which the clients of a Service wait, because a node has died.
// That node may have run the API server of this process, or the leader of etcd. So package
// transport gives up a silent connection sooner, and sends a request again if it fails or hangs. A
// marked write other than a creation may arrive twice: it must name the version of its object, or
// have the same effect each time.
func Urgently(ctx context.Context) context.Context {
	return context.WithValue(ctx, urgentKey{}, true)
}

// IsUrgent reports whether a context comes from [Urgently].
func IsUrgent(ctx context.Context) bool { return ctx.Value(urgentKey{}) != nil }
