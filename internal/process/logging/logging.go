// Package logging creates the logger of a process. The logger writes JSON lines, including the
// messages of client-go, controller-runtime and memberlist. [Exit] reports the error that ends
// the process.
package logging

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/go-logr/logr"
)

// Levels are the values of the flag --log-level, from the most verbose to the least verbose.
var Levels = []string{"all", "debug", "info", "warn", "error", "none"}

// New returns a logger that writes one JSON object per line with the keys ts (RFC 3339), level,
// caller and msg. The level must be one of [Levels].
func New(w io.Writer, lvl string) (log.Logger, error) {
	i := slices.Index(Levels, lvl)
	if i < 0 {
		return nil, fmt.Errorf("unknown log level %q: want one of %s", lvl, strings.Join(Levels, ", "))
	}
	allow := []level.Option{
		level.AllowAll(), level.AllowDebug(), level.AllowInfo(), level.AllowWarn(), level.AllowError(), level.AllowNone(),
	}[i]
	l := log.NewJSONLogger(log.NewSyncWriter(w))
	l = level.NewFilter(l, allow)
	return log.With(l, "ts", log.TimestampFormat(time.Now, time.RFC3339Nano), "caller", log.DefaultCaller), nil
}

// Logr returns a logr.Logger that writes the messages of libraries to the logger l. lvl is that
// logger's level, one of [Levels]. Info messages of libraries are logged at level debug, because
// they are meant for developers.
func Logr(l log.Logger, lvl string) logr.Logger {
	return logr.New(&sink{logger: l, verbosity: verbosity(lvl)})
}

// verbosity returns the highest logr verbosity that is logged at the given log level. For the
// meaning of the verbosity values, see
// https://github.com/kubernetes/community/blob/master/contributors/devel/sig-instrumentation/logging.md.
func verbosity(lvl string) int {
	switch lvl {
	case "all":
		return 10
	case "debug":
		return 4
	}
	return -1
}

type sink struct {
	logger    log.Logger
	name      string
	verbosity int
}

// Init does nothing.
func (s *sink) Init(logr.RuntimeInfo) {}

// Enabled returns false for messages that are not logged, so that client-go does not format the
// body of every request.
func (s *sink) Enabled(v int) bool { return v <= s.verbosity }

// Info logs at level debug.
func (s *sink) Info(_ int, msg string, keysAndValues ...any) {
	s.write(level.Debug(s.logger), msg, keysAndValues)
}

// Error logs at level error.
func (s *sink) Error(err error, msg string, keysAndValues ...any) {
	if err != nil {
		keysAndValues = append([]any{"error", err.Error()}, keysAndValues...)
	}
	s.write(level.Error(s.logger), msg, keysAndValues)
}

func (s *sink) write(l log.Logger, msg string, keysAndValues []any) {
	kv := []any{"msg", msg}
	if s.name != "" {
		kv = append(kv, "logger", s.name)
	}
	_ = l.Log(append(kv, printable(keysAndValues)...)...) // there is nowhere to report a failure to log
}

// printable converts values to types that can be encoded as JSON. Libraries may log values that
// JSON cannot encode, such as structs with channels.
func printable(keysAndValues []any) []any {
	out := make([]any, len(keysAndValues))
	for i, v := range keysAndValues {
		switch v.(type) {
		case string, bool, int, int32, int64, uint, uint32, uint64, float64, nil:
			out[i] = v
		default:
			out[i] = fmt.Sprint(v)
		}
	}
	return out
}

// WithValues returns a sink that adds the key-value pairs to each line.
func (s *sink) WithValues(keysAndValues ...any) logr.LogSink {
	return &sink{logger: log.With(s.logger, printable(keysAndValues)...), name: s.name, verbosity: s.verbosity}
}

// WithName returns a sink with the given name appended to the current name, separated by a dot.
func (s *sink) WithName(name string) logr.LogSink {
	if s.name != "" {
		name = s.name + "." + name
	}
	return &sink{logger: s.logger, name: name, verbosity: s.verbosity}
}
