package external

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"pestle/history"
)

const (
	// MaxLine is the longest line that a program may write, in bytes. It has room for the
	// largest message of the workload in base64.
	MaxLine = 96 << 20

	// maxQuoted is how many bytes of a line an error message quotes.
	maxQuoted = 400

	// maxCount is the largest round or delivery count that a history can hold.
	maxCount = math.MaxInt32
)

var (
	validPosition = regexp.MustCompile(`^[0-9A-Za-z/._:-]{1,128}$`)
	logPosition   = regexp.MustCompile(`^[0-9]{1,9}/[0-9]{1,18}$`)
)

// causes are the values of "cause" in an answer.
var causes = []string{history.CauseErrorCode, history.CauseAborted, history.CauseAbortedByTarget, history.CauseOther}

// parse decodes one line of a program's output. It makes the checks that do not depend on
// the request.
func parse(line []byte) (Answer, error) {
	a := Answer{line: excerpt(line)}
	if !bytes.HasPrefix(bytes.TrimSpace(line), []byte("{")) {
		return a, errors.New("it wrote a line that is not a JSON object; write logs to standard error")
	}
	if err := json.Unmarshal(line, &a); err != nil {
		if bytes.Equal(bytes.TrimSpace(line), []byte("{")) {
			return a, errors.New("it spread a JSON object over several lines; write each answer on one line")
		}
		return a, explainJSON(err)
	}
	switch {
	case a.ID == nil && a.Event == "":
		return a, errors.New(`it wrote a line with neither "id" nor "event"; write logs to standard error`)
	case a.ID == nil && isLogEvent(a.Event) && !logPosition.MatchString(a.Position):
		return a, fmt.Errorf(`the "position" of the event %s is %.40q; it must be PARTITION/OFFSET, such as "2/40"`, a.Event, a.Position)
	case a.Round > maxCount:
		return a, fmt.Errorf(`an event has "round": %d; it may be at most %d`, a.Round, maxCount)
	case a.Refused && a.Error == nil:
		return a, errors.New(`an answer has "refused" but no "error"`)
	case a.Cause != "" && !slices.Contains(causes, a.Cause):
		return a, fmt.Errorf(`an answer has "cause": %.40q; write one of %s`, a.Cause, strings.Join(causes, ", "))
	}
	return a, nil
}

func isLogEvent(event string) bool { return event == EventAssigned || event == EventCommitted }

func explainJSON(err error) error {
	if _, ok := errors.AsType[base64.CorruptInputError](err); ok {
		return fmt.Errorf("a body is not standard base64 with padding: %w", err)
	}
	wrong, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return fmt.Errorf("it wrote a line that is not valid JSON: %w", err)
	}
	want := "a whole number"
	switch kind := wrong.Type.Kind(); {
	case kind == reflect.String:
		want = "a string"
	case kind == reflect.Bool:
		want = "true or false"
	case wrong.Type == reflect.TypeFor[[]byte]():
		want = "a base64 string"
	case kind == reflect.Slice:
		want = "a list"
	case kind == reflect.Map, kind == reflect.Struct:
		want = "an object"
	}
	return fmt.Errorf("the field %.60q has a JSON %.40s where the protocol has %s", wrong.Field, wrong.Value, want)
}

// expectation is the part of a request that is needed to check its answer.
type expectation struct {
	op    string
	count int // the number of bodies of a send, or the limit of a fetch
}

// check returns an error if a is not a valid answer. brokers lists the valid broker names.
func (x expectation) check(a Answer, brokers []string) error {
	if a.Error != nil {
		if len(a.Deliveries) > 0 {
			return errors.New(`an answer has both "error" and "deliveries"; deliver the messages first, and return the error from the next fetch`)
		}
		return nil
	}
	switch x.op {
	case OpHello:
		if a.Protocol != Protocol {
			return fmt.Errorf(`its answer to hello must have "protocol": %d`, Protocol)
		}
		if a.Parallel < 0 {
			return errors.New(`"parallel" in its answer to hello must be at least 1`)
		}
	case OpSend:
		return checkPositions(x.op, a.Positions, x.count)
	case OpKept:
		return checkPositions(x.op, a.Positions, len(a.Bodies))
	case OpFetch:
		if len(a.Deliveries) > x.count {
			return fmt.Errorf(`it answered fetch with %d deliveries, but "most" was %d`, len(a.Deliveries), x.count)
		}
		for _, d := range a.Deliveries {
			if err := d.check(brokers); err != nil {
				return err
			}
		}
	case OpReady:
		if a.Ready == nil {
			return errors.New(`its answer to ready has no field "ready"`)
		}
	}
	return nil
}

func checkPositions(op string, positions []string, bodies int) error {
	if positions != nil && len(positions) != bodies {
		return fmt.Errorf(`its answer to %s has %d positions for %d bodies; give one for each body, or leave "positions" out`, op, len(positions), bodies)
	}
	for _, position := range positions {
		if err := checkPosition(position); err != nil {
			return err
		}
	}
	return nil
}

func checkPosition(position string) error {
	if !validPosition.MatchString(position) {
		return fmt.Errorf("the position %.40q is not valid; a position is 1 to 128 characters from 0-9, A-Z, a-z and /._:-", position)
	}
	// The checker would take the text before the slash for a partition, and compare the order
	// of messages only within it.
	if strings.Contains(position, "/") && !logPosition.MatchString(position) {
		return fmt.Errorf(`the position %.40q has a "/", so it must be PARTITION/OFFSET, such as "2/40"; if the system is not a log, use another character`, position)
	}
	return nil
}

func (d Delivery) check(brokers []string) error {
	switch {
	case len(d.Handle) == 0 || string(d.Handle) == "null":
		return errors.New(`a delivery has no "handle"`)
	case d.Body == nil:
		return errors.New(`a delivery has no "body"`)
	case d.Attempts < 0:
		return fmt.Errorf(`a delivery has "attempts": %d; the first delivery is attempt 1`, d.Attempts)
	case d.Attempts > maxCount:
		return fmt.Errorf(`a delivery has "attempts": %d; it may be at most %d`, d.Attempts, maxCount)
	case d.Broker != "" && !slices.Contains(brokers, d.Broker):
		return fmt.Errorf(`a delivery has "broker": %.40q; use a name from hello (%s), or leave the field out`, d.Broker, strings.Join(brokers, ", "))
	}
	return checkPosition(d.Position)
}

// excerpt returns the start and the end of a line, in a form that is safe to print.
func excerpt(line []byte) string {
	if len(line) <= maxQuoted {
		return printable(string(line))
	}
	return printable(fmt.Sprintf("%s … %s (%d bytes)", line[:maxQuoted/2], line[len(line)-maxQuoted/2:], len(line)))
}

// printable replaces control characters and invalid UTF-8, which could disturb a terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case unicode.IsControl(r):
			return unicode.ReplacementChar
		}
		return r
	}, text)
}
