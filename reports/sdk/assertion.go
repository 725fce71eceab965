package sdk

import (
	"encoding/json"
	"fmt"
)

// Kind is the type of an assertion.
type Kind uint8

// Assertion kinds, named as in the Antithesis SDK.
const (
	Always              Kind = iota + 1 // evaluated at least once, and true every time
	AlwaysOrUnreachable                 // true whenever it is evaluated
	Sometimes                           // true at least once
	Reachable                           // evaluated at least once
)

// form holds the JSON field values that represent a Kind.
type form struct {
	assert, display string
	mustHit         bool
}

func (k Kind) form() form {
	switch k {
	case Always:
		return form{"always", "Always", true}
	case AlwaysOrUnreachable:
		return form{"always", "AlwaysOrUnreachable", false}
	case Sometimes:
		return form{"sometimes", "Sometimes", true}
	case Reachable:
		return form{"reachability", "Reachable", true}
	}
	panic(fmt.Sprintf("sdk: unknown assertion kind %d", k))
}

// Assertion is one entry of an assertion catalog. Assertions with the same message count as
// the same property.
type Assertion struct {
	Message string
	Kind    Kind
	File    string // Pestle source file that evaluates the assertion
}

type location struct {
	Class       string `json:"class"`
	Function    string `json:"function"`
	File        string `json:"file"`
	BeginLine   int    `json:"begin_line"`
	BeginColumn int    `json:"begin_column"`
}

type assertLine struct {
	Location    location        `json:"location"`
	Details     json.RawMessage `json:"details"`
	AssertType  string          `json:"assert_type"`
	DisplayType string          `json:"display_type"`
	Message     string          `json:"message"`
	ID          string          `json:"id"`
	Hit         bool            `json:"hit"`
	MustHit     bool            `json:"must_hit"`
	Condition   bool            `json:"condition"`
}

// line encodes the assertion as one JSON line. Nil details are encoded as null.
func (a Assertion) line(hit, condition bool, details any) ([]byte, error) {
	written, err := json.Marshal(details)
	if err != nil {
		return nil, fmt.Errorf("encode the details of assertion %q: %w", a.Message, err)
	}
	f := a.Kind.form()
	return encode("antithesis_assert", assertLine{
		Location: location{Class: "pestle", Function: a.Message, File: a.File}, Details: written,
		AssertType: f.assert, DisplayType: f.display, Message: a.Message, ID: a.Message,
		Hit: hit, MustHit: f.mustHit, Condition: condition,
	})
}

// declaration returns the JSON line that declares the assertion without evaluating it.
func (a Assertion) declaration() []byte {
	line, err := a.line(false, false, nil)
	if err != nil {
		panic("sdk: declare " + a.Message + ": " + err.Error()) // strings only: cannot fail
	}
	return line
}

// Version identifies the program that writes the log.
type Version struct {
	Pestle string // Pestle's release
	Go     string // Go version that built Pestle
}

// protocol is the version of the line format that this package writes.
const protocol = "1.1.0"

func (v Version) line() ([]byte, error) {
	type language struct {
		Name    string `json:"name"`
		Version string `json:"version"`
	}
	return encode("antithesis_sdk", struct {
		Language language `json:"language"`
		Protocol string   `json:"protocol_version"`
		SDK      string   `json:"sdk_version"`
	}{language{"Go", v.Go}, protocol, "pestle " + v.Pestle})
}

func setupLine(details any) ([]byte, error) {
	return encode("antithesis_setup", struct {
		Details any    `json:"details"`
		Status  string `json:"status"`
	}{details, "complete"})
}

// encode returns the JSON object {key: value} as one line.
func encode(key string, value any) ([]byte, error) {
	text, err := json.Marshal(map[string]any{key: value})
	if err != nil {
		return nil, fmt.Errorf("encode the %s line: %w", key, err)
	}
	return append(text, '\n'), nil
}
