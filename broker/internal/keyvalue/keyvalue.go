// Package keyvalue reads the JSON objects with which users configure topics and channels. It
// is strict: an unknown or repeated key is an error, and each error names the key and the
// values that it accepts. It also defines the tagged form in which a setting is stored.
//
//	keys, err := keyvalue.Read(body, keyvalue.Int("max_attempts", &n, 0, 1000), keyvalue.Duration("backoff", &d, 0, keyvalue.Hour))
//
//det:ring0
package keyvalue

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Field is one key that an object may have.
type Field struct {
	Key  string
	Want string                  // describes the valid values, such as "true or false"
	Set  func(value []byte) bool // stores a JSON value, and reports whether it is valid
}

// Read stores the values of a JSON object in their fields, and returns the keys that the
// object has. A key whose value is null counts as absent.
func Read(body []byte, fields ...Field) (present []string, err error) {
	d := json.NewDecoder(bytes.NewReader(body))
	if first, err := d.Token(); err != nil || first != json.Delim('{') {
		return nil, fmt.Errorf("the body must be a JSON object; its keys may be %s", keysOf(fields))
	}
	var seen []string
	for d.More() {
		token, err := d.Token()
		var value json.RawMessage
		if err == nil {
			err = d.Decode(&value)
		}
		if err != nil {
			return nil, syntaxError(d, err)
		}
		key, _ := token.(string)
		i := slices.IndexFunc(fields, func(f Field) bool { return f.Key == key })
		switch {
		case i < 0:
			return nil, fmt.Errorf("unknown key %.64q; the keys are %s", key, keysOf(fields))
		case slices.Contains(seen, key):
			return nil, fmt.Errorf("the key %q occurs twice", key)
		case string(value) == "null":
		case !fields[i].Set(value):
			return nil, fmt.Errorf("%s must be %s, not %.80s", key, fields[i].Want, value)
		default:
			present = append(present, key)
		}
		seen = append(seen, key)
	}
	if _, err := d.Token(); err != nil {
		return nil, syntaxError(d, err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("the body has more text after the JSON object")
	}
	return present, nil
}

func syntaxError(d *json.Decoder, err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errors.New("the body is not valid JSON: it ends before the closing brace")
	}
	return fmt.Errorf("the body is not valid JSON after byte %d: %w", d.InputOffset(), err)
}

func keysOf(fields []Field) string {
	var keys []string
	for _, f := range fields {
		keys = append(keys, f.Key)
	}
	return strings.Join(keys, ", ")
}

// Int returns a field for a whole number from least to most.
func Int(key string, to *int64, least, most int64) Field {
	return Field{key, fmt.Sprintf("a whole number from %d to %d", least, most), func(value []byte) bool {
		n, err := strconv.ParseInt(string(value), 10, 64)
		*to = n
		return err == nil && least <= n && n <= most
	}}
}

// Bool returns a field for true or false.
func Bool(key string, to *bool) Field {
	return Field{key, "true or false", func(value []byte) bool { return json.Unmarshal(value, to) == nil }}
}

// String returns a field for a string that valid accepts. The argument want describes such
// strings.
func String(key string, to *string, want string, valid func(string) bool) Field {
	return Field{key, want, func(value []byte) bool { return json.Unmarshal(value, to) == nil && valid(*to) }}
}

// Duration returns a field for a string such as "1m30s". The result and the limits are in
// nanoseconds.
func Duration(key string, to *int64, least, most int64) Field {
	want := fmt.Sprintf(`a duration from %s to %s, written as a string such as "100ms", "30s" or "1h"`, FormatDuration(least), FormatDuration(most))
	return Field{key, want, func(value []byte) (ok bool) {
		var text string
		if json.Unmarshal(value, &text) != nil {
			return false
		}
		*to, ok = ParseDuration(text)
		return ok && least <= *to && *to <= most
	}}
}

// Must returns a value that was decoded from the replicated state. Package state checks every
// setting that enters it, so an error is a bug. Must then panics: a node that continued with a
// default would act differently from the others.
func Must[T any](value T, err error) T {
	if err != nil {
		panic("setting: the replicated state holds an unreadable value: " + err.Error())
	}
	return value
}

// Thousandths is a decimal number times 1,000. It stands in for a float, which deterministic
// code must not use.
type Thousandths int64

// String returns the number in decimal notation.
func (n Thousandths) String() string { return decimal(int64(n), 1000) }

// MarshalJSON returns the number in decimal notation.
func (n Thousandths) MarshalJSON() ([]byte, error) { return []byte(n.String()), nil }

// Decimal returns a field for a number from least to most. It keeps three decimal places.
func Decimal(key string, to *Thousandths, least, most Thousandths) Field {
	return Field{key, fmt.Sprintf("a number from %s to %s", least, most), func(value []byte) bool {
		n, ok := scaled(string(value), 1000)
		*to = Thousandths(n)
		return ok && least <= *to && *to <= most
	}}
}
