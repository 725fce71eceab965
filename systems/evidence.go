package systems

import (
	"fmt"
	"regexp"
)

// LogClassifier is a System that helps reports to rank the lines of its logs. Time stamps,
// levels, stack traces and panics are recognised without it.
type LogClassifier interface {
	LogPatterns() LogPatterns
}

// LogPatterns holds regular expressions in RE2 syntax, which are matched without regard to
// case. They apply to a log entry after its time stamp, including the lines of a stack
// trace. If several lists match, the first of Ignore, Serious, Expected and Error decides.
//
// Entries that differ only in their numbers are ranked together, so a pattern should not
// depend on the value of a number.
type LogPatterns struct {
	Ignore   []string // entries that reports omit, such as a start-up banner that is logged as a warning
	Serious  []string // signs of damaged, lost or diverged data, at any log level
	Expected []string // normal consequences of faults, such as a lost connection to a peer
	Error    []string // errors that the log level does not mark as such

	// Variable matches the parts of an entry that differ between its repeats, such as random
	// IDs. Numbers and words with digits need no pattern.
	Variable []string
}

// Check returns an error that names the first pattern that is not valid.
func (p LogPatterns) Check() error {
	for _, list := range []struct {
		name     string
		patterns []string
	}{{"ignore", p.Ignore}, {"serious", p.Serious}, {"expected", p.Expected}, {"error", p.Error}, {"variable", p.Variable}} {
		for _, pattern := range list.patterns {
			compiled, err := regexp.Compile("(?i:" + pattern + ")")
			if _, alone := regexp.Compile(pattern); alone != nil {
				err = alone
			}
			if err != nil {
				return fmt.Errorf("the %s pattern %q is not a regular expression: %w", list.name, pattern, err)
			}
			if compiled.MatchString("") {
				return fmt.Errorf("the %s pattern %q matches every line; make it more specific", list.name, pattern)
			}
		}
	}
	return nil
}
