//det:ring0

package scenarios

import (
	"fmt"
	"strings"

	"pestle/internal/form"
)

// defaultsName is the file name under which Parse reads the default channels and faults.
// It never appears in a message.
const defaultsName = "built-in defaults"

// isDefault reports whether the value at a path comes from the default channels or faults.
func (s Scenario) isDefault(path string) bool {
	return strings.HasPrefix(s.file.Where[path], defaultsName+":")
}

// fromCommandLine reports whether the value at a path was given with --set.
func (s Scenario) fromCommandLine(path string) bool {
	return strings.HasPrefix(s.file.Where[path], "--set ")
}

// nearestWritten returns path if the user wrote that key, or else the nearest enclosing
// mapping that the user wrote. The empty path means the whole file.
func (s Scenario) nearestWritten(path string) string {
	for path != "" && (!s.hasKey(path) || s.isDefault(path)) {
		path = path[:max(0, strings.LastIndexByte(path, '.'))]
	}
	return path
}

// contradiction returns an error about the key at path. If the user did not write the key,
// the error points to the nearest enclosing mapping in the user's file and says how to
// override the default.
func (s Scenario) contradiction(path, format string, args ...any) error {
	return fmt.Errorf("%s: %s %s%s", s.file.Where[s.nearestWritten(path)], path, fmt.Sprintf(format, args...), s.overrideAdvice(path))
}

// overrideAdvice says that the value at a path is a default and how to override it. It
// returns "" for a value that the user wrote, and for a missing key without a default.
func (s Scenario) overrideAdvice(path string) string {
	if s.isDefault("faults") && strings.HasPrefix(s.file.Where[path], hazardsName) {
		return " (the default, faults: hazards, adds this channel; list the faults to run without it)"
	}
	key, _ := s.file.Keys.At(form.Pattern(path))
	if s.nearestWritten(path) == path || !s.isDefault(path) && key.Default == "" {
		return ""
	}
	for _, list := range []string{"workload.channels", "faults"} {
		if strings.HasPrefix(path, list) && s.isDefault(list) {
			return fmt.Sprintf(" (this value is a default, because the scenario has no %s; add that key, or use --set %s=VALUE)", list, path)
		}
	}
	return fmt.Sprintf(" (this value is a default; set it in the scenario, or use --set %s=VALUE)", path)
}

// defaultAdvice returns the given advice if the scenario omits the key at path, and ""
// otherwise. It is for errors that a key's default value causes.
func (s Scenario) defaultAdvice(path, advice string) string {
	if s.hasKey(path) {
		return ""
	}
	return advice
}
