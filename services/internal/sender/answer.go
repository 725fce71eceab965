package sender

import (
	"cmp"
	"errors"
	"strings"
)

// The outcomes of a try, as a program writes them.
const accepted, refused, unknown = "accepted", "refused", "unknown"

// answer is the outcome of a try, with an optional reason.
type answer struct{ outcome, reason string }

// parseAnswer reports whether a line of a program's output is an answer.
func parseAnswer(line string) (answer, bool) {
	const separators = " \t:,\r\n"
	end := strings.IndexAny(line+"\n", separators)
	a := answer{line[:end], strings.Trim(line[end:], separators)}
	return a, a.outcome == accepted || a.outcome == refused || a.outcome == unknown
}

// refusal is the error of a try that surely had no effect.
type refusal struct{ error }

// err returns the answer as the result of a try.
func (a answer) err() error {
	words := strings.Fields(strings.ToValidUTF8(a.reason[:min(len(a.reason), quotedBytes)], ""))
	err := errors.New(cmp.Or(strings.Join(words, " "), a.outcome))
	switch a.outcome {
	case accepted:
		return nil
	case refused:
		return refusal{err}
	}
	return err
}
