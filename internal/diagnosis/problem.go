package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Problem is something that an operator should look at.
type Problem struct {
	// Message says what is wrong with which object, and why.
	Message string `json:"message"`
	// Reason is the reason in one word, as in events and conditions.
	Reason string `json:"reason,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	// Command is a command line that shows more details.
	Command string `json:"command,omitempty"`
	// Fix is a command line that changes the cluster, so that the problem ends.
	Fix string `json:"fix,omitempty"`
}

// NewProblem returns a Problem with the remedy for its reason.
func NewProblem(reason, message, command string) Problem {
	info := lb.Explain(reason)
	if info.Reason != "" {
		reason = string(info.Reason)
	}
	return Problem{Message: message, Reason: reason, Remedy: info.Remedy, Command: command}
}

// groupBy puts the elements with the same key into one group. The groups are in order of first
// appearance.
func groupBy[T any, K comparable](all []T, key func(T) K) [][]T {
	var out [][]T
	index := map[K]int{}
	for _, element := range all {
		k := key(element)
		if _, known := index[k]; !known {
			index[k] = len(out)
			out = append(out, nil)
		}
		out[index[k]] = append(out[index[k]], element)
	}
	return out
}

// summarize returns p with the [FirstOf] the messages, or nothing if there are none.
func summarize(messages []string, p Problem) []Problem {
	if len(messages) == 0 {
		return nil
	}
	p.Message = FirstOf(messages[0], len(messages))
	return []Problem{p}
}

// FirstOf describes the first of several objects with the same problem, and counts the rest:
// "node2: no answer (and 3 more)".
func FirstOf(first string, count int) string {
	if count > 1 {
		return fmt.Sprintf("%s (and %d more)", first, count-1)
	}
	return first
}

// Count returns a number with its noun: "1 address", "2 addresses".
func Count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// GetCommand returns the command that shows the given objects in Herald's namespace.
func GetCommand(namespace, objects string) string {
	return "kubectl -n " + namespace + " get " + objects
}

// objectCommand returns the command that shows one object.
func objectCommand(namespace, kind, name string) string {
	return GetCommand(namespace, resourceOf(kind)+" "+ShellWord(name)+" -o yaml")
}

// resourceOf names a kind for kubectl. It adds the API group, because other programs have kinds of
// the same name, such as Calico's BGPPeer.
func resourceOf(kind string) string {
	resource := strings.ToLower(kind)
	if slices.Contains(config.Kinds(), kind) {
		resource += ".metallb.io"
	}
	return resource
}
