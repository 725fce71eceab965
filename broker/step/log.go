package step

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Attr is one key and value of a log line. Keys are in snake_case. The usual ones are
// group, term, node, peer, index, file, offset, bytes, message_id, conn, remote, error and
// reason. The key "advice" holds what the operator should do.
type Attr struct {
	Key   string
	Value any // An int64, a uint64 or a string.
}

type integer interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Int returns an attribute with an integer value.
func Int[T integer](key string, value T) Attr {
	if value < 0 {
		return Attr{key, int64(value)}
	}
	return Attr{key, uint64(value)}
}

// String returns an attribute with a string value.
func String(key, value string) Attr { return Attr{key, value} }

// Err returns the attribute "error".
func Err(err error) Attr { return Attr{"error", err.Error()} }

// Advice returns the attribute "advice", which says what the operator should do.
func Advice(text string) Attr { return Attr{"advice", text} }

// IDs returns an attribute that lists node IDs, such as "1,2,4".
func IDs(key string, ids []uint64) Attr {
	var list []byte
	for i, id := range ids {
		if i > 0 {
			list = append(list, ',')
		}
		list = strconv.AppendUint(list, id, 10)
	}
	return Attr{key, string(list)}
}

// Info logs a routine event. The message must be a constant; values go in the attributes.
func (fx *Effects) Info(message string, attrs ...Attr) { fx.LogAt(Info, message, attrs...) }

// Warn logs a problem that the node works around. The message must be a constant.
func (fx *Effects) Warn(message string, attrs ...Attr) { fx.LogAt(Warn, message, attrs...) }

// Error logs a problem that needs the operator's attention. The message must be a constant.
func (fx *Effects) Error(message string, attrs ...Attr) { fx.LogAt(Error, message, attrs...) }

// LogAt logs a line at the given level. The message must be a constant.
func (fx *Effects) LogAt(level Level, message string, attrs ...Attr) {
	fx.Add(Effect{Kind: FxLog, Level: level, Text: message, Attrs: slices.Clone(attrs)})
}

// LogLead logs that this node became the leader of a group.
func (fx *Effects) LogLead(group uint32, term uint64) {
	fx.Info("became leader", Int("group", group), Int("term", term))
	fx.List[len(fx.List)-1].Leads = group
}

// Line formats a log request as its message followed by its attributes, as in "became
// leader group=3 term=4". It is for callers that have no structured logger.
func (e *Effect) Line() string {
	if len(e.Attrs) == 0 {
		return e.Text
	}
	line := []byte(e.Text)
	for _, a := range e.Attrs {
		if s, ok := a.Value.(string); ok && (s == "" || strings.ContainsAny(s, " =\"\n")) {
			line = fmt.Appendf(line, " %s=%q", a.Key, s)
		} else {
			line = fmt.Appendf(line, " %s=%v", a.Key, a.Value)
		}
	}
	return string(line)
}
