package lb

import (
	"fmt"
	"strings"
)

// InCamelCase returns a reason in the spelling that conditions use: "NoMatchingPool" for
// noMatchingPool.
func (r Reason) InCamelCase() string {
	words := strings.Fields(string(r))
	for i, w := range words {
		words[i] = strings.ToUpper(w[:1]) + w[1:]
	}
	return strings.Join(words, "")
}

// longestMessage is the maximum length of a metav1.Condition message, in characters. A text of at
// most this many bytes always fits.
const longestMessage = 32768

// Lines joins lines into a text that fits into the message of a condition. If the text is too long,
// it ends with the number of omitted lines.
func Lines(beginning string, lines []string) string {
	if text := beginning + strings.Join(lines, "\n"); len(text) <= longestMessage {
		return text
	}
	kept, text := 0, []byte(beginning)
	for room := longestMessage - len("… and 1000000 more"); len(text)+len(lines[kept]) < room; kept++ {
		text = append(append(text, lines[kept]...), '\n')
	}
	return fmt.Sprintf("%s… and %d more", text, len(lines)-kept)
}
