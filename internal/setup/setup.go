// Package setup marks the errors that keep a run from testing anything, and that the user has to
// correct: a broker that rejects its flags, a refused login, a service that does not start. Such
// an error is neither a violation nor a failure of Pestle.
//
// The mark is part of the error's text, because only the text leaves a container or a virtual
// machine, and only the text is saved with a run.
//
//	return setup.Error(setup.Target, err, "Correct target.running.")
//
//	if p, ok := setup.Parse(run.HarnessError); ok {
//		fmt.Println(p.Cause, p.Advice)
//	}
package setup

import (
	"fmt"
	"strings"
)

// Part is what could not be set up.
type Part string

// The parts of a run that the user sets up.
const (
	Target      Part = "the target"
	Application Part = "the application"
)

const (
	failed = " could not be set up: "
	hint   = "  hint: "
)

// Error marks cause as a mistake in the setup of a part. The first line of cause says what
// happened, and further lines are indented by two spaces. advice is one line of full sentences,
// or "". A cause that is nil or already marked is returned as it is.
func Error(part Part, cause error, advice string) error {
	if cause == nil {
		return nil
	}
	if _, marked := Parse(cause.Error()); marked {
		return cause
	}
	if advice != "" {
		advice = "\n" + hint + advice
	}
	return fmt.Errorf("%s%s%w%s", part, failed, cause, advice)
}

// Problem holds the arguments of Error.
type Problem struct {
	Part          Part
	Cause, Advice string
}

// Parse reports whether text is that of an Error, which may have been wrapped, and whose lines may
// have been joined with semicolons.
func Parse(text string) (Problem, bool) {
	for _, part := range []Part{Target, Application} {
		if _, rest, ok := strings.Cut(text, string(part)+failed); ok {
			cause, advice, hasHint := strings.CutLast(rest, hint)
			if hasHint {
				cause = strings.TrimRight(cause, "; \n")
			}
			return Problem{Part: part, Cause: cause, Advice: advice}, true
		}
	}
	return Problem{}, false
}
