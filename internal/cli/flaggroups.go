package cli

import (
	"regexp"
	"strings"
)

// Cobra reports a violated flag group only as text.
var (
	exclusiveFlags = regexp.MustCompile(`^if any flags in the group \[.*\] are set none of the others can be; \[(.*)\] were all set$`)
	requiredFlags  = regexp.MustCompile(`^at least one of the flags in the group \[(.*)\] is required$`)
)

// explainFlagGroups rewrites Cobra's errors about flag groups, and returns other errors unchanged.
func explainFlagGroups(message string) string {
	if m := exclusiveFlags.FindStringSubmatch(message); m != nil {
		return "--" + strings.ReplaceAll(m[1], " ", " and --") + " cannot be used together; give only one of them"
	}
	if m := requiredFlags.FindStringSubmatch(message); m != nil {
		return "give --" + strings.ReplaceAll(m[1], " ", " or --")
	}
	return message
}
