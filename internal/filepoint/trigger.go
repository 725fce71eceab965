package filepoint

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxPattern is the length of the longest pattern, in bytes.
const maxPattern = 512

// MessageFiles is the pattern for the files that hold the workload's messages, whatever their names are.
const MessageFiles = "{messages}"

// Trigger selects the file operations that a fault waits for. It is written as "rename *.manifest".
type Trigger struct {
	Op      Op
	Pattern string // for the end of a path; "." is the data directory; or MessageFiles
}

// IsTrigger reports whether a text is meant as a Trigger, and not as the name of a place in a broker's code.
func IsTrigger(text string) bool { return strings.Contains(text, " ") }

// ParseTrigger is the inverse of Trigger.String.
func ParseTrigger(text string) (Trigger, error) {
	op, pattern, _ := strings.Cut(text, " ")
	t := Trigger{Op: Op(op), Pattern: strings.Trim(pattern, " ")}
	switch {
	case !slices.Contains(Ops(), t.Op):
		return Trigger{}, fmt.Errorf("%.32q is no file operation; allowed: %s", op, JoinOps(Ops()))
	case t.Pattern == "" || len(t.Pattern) > maxPattern:
		return Trigger{}, fmt.Errorf("the operation needs a pattern of 1 to %d bytes, such as *.log", maxPattern)
	case strings.ContainsFunc(t.Pattern, isReserved):
		return Trigger{}, errors.New("the pattern cannot have white space, ? or |; its only wildcard is *")
	case !isPlainPath(t.Pattern):
		return Trigger{}, errors.New("the pattern must be the end of a path in the data directory, without .. or a / at either end")
	}
	return t, nil
}

// isReserved reports whether a character in a pattern is probably a mistake.
func isReserved(c rune) bool { return c == ' ' || c == '?' || c == '|' || !unicode.IsPrint(c) }

// JoinOps lists operations for an error message.
func JoinOps(ops []Op) string {
	var names []string
	for _, op := range ops {
		names = append(names, string(op))
	}
	return strings.Join(names, ", ")
}

func (t Trigger) String() string { return CallName(t.Op, t.Pattern) }

// CallName names an operation on a path that is relative to the data directory.
func CallName(op Op, path string) string { return string(op) + " " + path }

// messagesMark ends a MessageCallName.
const messagesMark = " (a file for messages)"

// MessageCallName is CallName for a file that MessageFiles stands for.
func MessageCallName(op Op, path string) string { return CallName(op, path) + messagesMark }

// Selects reports whether a CallName or a MessageCallName has the trigger's operation, and a path whose
// last elements match its pattern.
func (t Trigger) Selects(call string) bool {
	call, onMessages := strings.CutSuffix(call, messagesMark)
	op, path, _ := strings.Cut(call, " ")
	if t.Pattern == MessageFiles {
		return Op(op) == t.Op && onMessages
	}
	return Op(op) == t.Op && Matches("*/"+t.Pattern, "/"+path)
}

// isPlainPath is fs.ValidPath, whose package deterministic code may not import.
func isPlainPath(path string) bool {
	if path == "." {
		return true
	}
	for element := range strings.SplitSeq(path, "/") {
		if element == "" || element == "." || element == ".." {
			return false
		}
	}
	return utf8.ValidString(path)
}
