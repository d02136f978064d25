package members

import (
	stdlog "log"
	"strings"

	kitlog "github.com/go-kit/log"
	"github.com/go-kit/log/level"
)

// newLogAdapter returns the logger for memberlist. It logs warnings and errors at level info, because most of them are
// about other nodes that do not answer. It logs all other lines at level debug.
func newLogAdapter(logger kitlog.Logger) *stdlog.Logger {
	return stdlog.New(adapter{logger}, "", 0)
}

type adapter struct{ logger kitlog.Logger }

// Write logs one line such as "[DEBUG] memberlist: Stream connection".
func (a adapter) Write(line []byte) (int, error) {
	severity, text, _ := strings.Cut(strings.TrimSpace(string(line)), " ")
	text = strings.TrimPrefix(text, "memberlist: ")
	to := level.Debug(a.logger)
	if severity == "[WARN]" || severity == "[ERR]" {
		to = level.Info(a.logger)
	}
	return len(line), to.Log("msg", "memberlist says", "text", text)
}
