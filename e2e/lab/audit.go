package lab

import (
	"fmt"
	"os"
	"strings"
)

// AuditLog returns the file in which the API server records the requests of the users in
// Options.Audit. Each line is an Event of audit.k8s.io/v1.
func (l *Lab) AuditLog() string { return l.log("audit") }

func (l *Lab) auditPolicy() string { return l.pki("audit-policy.yaml") }

func (l *Lab) writeAuditPolicy(users []string) error {
	if len(users) == 0 {
		return nil
	}
	const policy = `apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules: [{level: Metadata, users: ["%s"]}]
`
	return os.WriteFile(l.auditPolicy(), fmt.Appendf(nil, policy, strings.Join(users, `", "`)), 0o644)
}

// auditArgs returns arguments for the API server. The size limit is in megabytes, and so high that
// the log is never rotated.
func (l *Lab) auditArgs() []string {
	if _, err := os.Stat(l.auditPolicy()); err != nil {
		return nil
	}
	return []string{"--audit-policy-file=" + l.auditPolicy(), "--audit-log-path=" + l.AuditLog(), "--audit-log-maxsize=100000"}
}
