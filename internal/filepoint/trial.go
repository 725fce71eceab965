package filepoint

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Point is one file operation of the workload.
type Point struct {
	Op    Op
	Path  string // normalised, and relative to the data directory
	Step  Step
	Count int // counts the operations with this Op and Path since the step began, from 1
}

// String returns "OPERATION PATH STEP COUNT".
func (p Point) String() string {
	return fmt.Sprintf("%s %s %s %d", p.Op, p.Path, p.Step.Name(), p.Count)
}

// ParsePoint is the inverse of Point.String.
func ParsePoint(text string) (Point, error) {
	const fields = 4
	words := strings.Fields(text)
	if len(words) != fields {
		return Point{}, errors.New("a point has four words: an operation, a path, a step and a count")
	}
	step, isStep := findStep(words[2])
	count, err := strconv.Atoi(words[3])
	switch {
	case !slices.Contains(Ops(), Op(words[0])):
		return Point{}, fmt.Errorf("%q is not one of the operations %v", words[0], Ops())
	case !isStep:
		return Point{}, fmt.Errorf("%q is not a step of the workload, such as publish-1", words[2])
	case err != nil || count < 1:
		return Point{}, fmt.Errorf("the count %q is not a positive number", words[3])
	}
	return Point{Op: Op(words[0]), Path: words[1], Step: step, Count: count}, nil
}

// Trial is a fault at a point. The zero Trial has no fault.
type Trial struct {
	Fault Fault
	Point
}

// String returns "FAULT OPERATION PATH STEP COUNT", or "" for the zero Trial.
func (t Trial) String() string {
	if t.Fault == "" {
		return ""
	}
	return string(t.Fault) + " " + t.Point.String()
}

// ParseTrial is the inverse of Trial.String for a trial with a fault.
func ParseTrial(text string) (Trial, error) {
	word, rest, _ := strings.Cut(text, " ")
	fault := Fault(word)
	if !slices.Contains(Faults(), fault) {
		return Trial{}, fmt.Errorf("%q is not one of the faults %v", word, Faults())
	}
	point, err := ParsePoint(rest)
	if err != nil {
		return Trial{}, err
	}
	if !fault.Suits(point.Op) {
		return Trial{}, fmt.Errorf("the fault %s does not apply to the operation %s", fault, point.Op)
	}
	return Trial{Fault: fault, Point: point}, nil
}

// Matches reports whether each word of a pattern matches the word in the same place of the trial's
// name. The pattern may have fewer words, and "|" separates the alternatives for one.
func (t Trial) Matches(pattern string) bool {
	words := strings.Fields(t.String())
	for i, wanted := range strings.Fields(pattern) {
		if i >= len(words) || !matchesWord(wanted, words[i]) {
			return false
		}
	}
	return true
}

// Extends reports whether a pattern matches the trial, or a milder one at the same point. A broker that
// fails a kill there also fails a power loss, so a pattern for a known bug must cover both.
func (t Trial) Extends(pattern string) bool {
	milder := t
	switch t.Fault {
	case TornWrite, PowerLoss:
		milder.Fault = Kill
	case RetriedSync:
		milder.Fault = LostSync
	}
	return t.Matches(pattern) || milder.Matches(pattern)
}

func matchesWord[Word ~string](alternatives string, word Word) bool {
	return slices.ContainsFunc(strings.Split(alternatives, "|"), func(one string) bool { return Matches(one, string(word)) })
}

// CheckPattern returns an error if a pattern for Trial.Matches has a word that no trial can have.
func CheckPattern(pattern string) error {
	const fields = 5
	words := strings.Fields(pattern)
	if len(words) == 0 || len(words) > fields {
		return errors.New("a pattern has one to five words: a fault, an operation, a path, a step and a count")
	}
	words = append(words, "*", "*", "*")
	var steps []string
	for _, s := range slices.Concat(Script()...) {
		steps = append(steps, s.Name())
	}
	return errors.Join(checkWord(words[0], "faults", Faults()), checkWord(words[1], "operations", Ops()), checkWord(words[3], "steps", steps))
}

func checkWord[Word ~string](alternatives, what string, known []Word) error {
	for one := range strings.SplitSeq(alternatives, "|") {
		if !slices.ContainsFunc(known, func(word Word) bool { return matchesWord(one, word) }) {
			return fmt.Errorf("%q matches none of the %s %v", one, what, known)
		}
	}
	return nil
}

// Describe returns the trial as a noun phrase, such as "a failed sync of appendonlydir in a compaction".
func (t Trial) Describe() string {
	call := t.Op.Noun() + " of " + ShortPath(t.Path)
	if t.Op == Rename {
		call = "rename to " + ShortPath(t.Path)
	}
	call += " in " + t.Step.Verb.Noun()
	switch t.Fault {
	case Kill:
		return "a kill before the " + call
	case TornWrite:
		return "a kill in the middle of the " + call
	case PowerLoss:
		return "a power loss before the " + call
	case RetriedSync:
		return "a failed " + call + ", whose data no later sync saves"
	case ShortWrite:
		return "a partial " + call
	case DiskFull:
		return "a full disk at the " + call
	case LostSync:
		return "a failed " + call + " and a power loss"
	}
	return "a failed " + call
}
