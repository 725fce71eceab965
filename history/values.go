package history

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// number reads an integer from 0 up to the given maximum.
func (o *object) number(most uint64) (uint64, error) {
	start := o.rest
	token := o.numberToken()
	digits, ok := wholeDigits(token)
	if !ok {
		return 0, fmt.Errorf("must be a whole number ≥ 0, not %s; write it without quotes, sign or fraction", excerpt(start))
	}
	n, err := strconv.ParseUint(digits, 10, 64)
	if err != nil || n > most {
		return 0, fmt.Errorf("%.40s exceeds the maximum of %d", token, most)
	}
	return n, nil
}

// numberToken consumes the characters that a JSON number can consist of.
func (o *object) numberToken() []byte {
	rest := bytes.TrimLeft(o.rest, "0123456789+-.eE")
	token := o.rest[:len(o.rest)-len(rest)]
	o.rest = rest
	return token
}

// wholeDigits returns the decimal digits of a JSON number that is whole and has no
// sign. It works on the text, because a float cannot hold a time in nanoseconds.
func wholeDigits(token []byte) (string, bool) {
	if _, count := digits(token); count > 0 && count == len(token) {
		return string(token), true
	}
	if !json.Valid(token) || token[0] == '-' {
		return "", false
	}
	mantissa, power, scaled := strings.Cut(strings.ToLower(string(token)), "e")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	shift := -len(fraction)
	if scaled {
		exponent, err := strconv.ParseInt(power, 10, 8)
		if err != nil {
			return "", false
		}
		shift += int(exponent)
	}
	all := whole + fraction + strings.Repeat("0", max(shift, 0))
	point := max(len(all)+min(shift, 0), 0)
	return "0" + all[:point], strings.Trim(all[point:], "0") == ""
}

// takeLiteral consumes white space, and then a JSON literal such as null if it comes next.
func (o *object) takeLiteral(literal string) (found bool) {
	o.space()
	o.rest, found = cutPrefix(o.rest, literal)
	return found
}

// skip consumes the value of a key that is ignored. Lines are flat, so that no input
// can make the parser recurse.
func (o *object) skip() error {
	if o.takeLiteral("null") || o.takeLiteral("true") || o.takeLiteral("false") {
		return nil
	}
	start := o.rest
	if len(start) > 0 && start[0] == '"' {
		_, err := o.token()
		return err
	}
	if !json.Valid(o.numberToken()) {
		return fmt.Errorf("must be a string, number, true, false or null, not %s; nested objects and arrays are not allowed", excerpt(start))
	}
	return nil
}
