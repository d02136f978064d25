package lb

import (
	"fmt"
	"strings"
	"time"
)

// Silence is the word of one speaker that another node has stopped answering, or answers again.
type Silence struct {
	Node NodeName
	// For is how long the node had been silent when the speaker reported it.
	For time.Duration
	// Over means that the node answers again, and has not rebooted.
	Over bool
}

const (
	silentFor    = " is silent for "
	answersAgain = " answers again"
	// maxSilences limits the lines that ParseSilences reads. A speaker reports only a few nodes.
	maxSilences = 64
)

// JoinSilences returns the message of the condition [SilentNodes], with one line for each node.
func JoinSilences(all []Silence) string {
	return join(all, "\n", func(s Silence) string {
		if s.Over {
			return string(s.Node) + answersAgain
		}
		return fmt.Sprint(string(s.Node), silentFor, s.For.Round(time.Millisecond))
	})
}

// ParseSilences reads the result of JoinSilences. It skips other lines.
func ParseSilences(text string) (out []Silence) {
	for line := range strings.SplitSeq(text, "\n") {
		node, rest, _ := strings.Cut(line, silentFor)
		if d, err := time.ParseDuration(rest); err == nil && d >= 0 {
			out = append(out, Silence{Node: NodeName(node), For: d})
		} else if node, over := strings.CutSuffix(line, answersAgain); over {
			out = append(out, Silence{Node: NodeName(node), Over: true})
		}
		if len(out) == maxSilences {
			break
		}
	}
	return out
}
