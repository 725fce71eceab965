package workload

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strconv"
)

// This file writes and finds the ids of inputs in the forms that applications take.

// The values of Input.IDForm, each with its form of producer-1-57.
const (
	IDText    = ""        // producer-1-57
	IDUUID    = "uuid"    // 70657374-6c65-4001-a000-000000000057
	IDInteger = "integer" // 1210000576
)

// An integer id has ten digits: three for integerBase plus the producer, six for the counter,
// and a check digit. It fits an int32, is far above usual serials and amounts, and as a Unix
// time lies before 2015.
const (
	MaxIntegerProducer = 19      // the highest producer number that IDInteger can express
	MaxIntegerCounter  = 999_999 // the highest counter that IDInteger can express

	integerBase   = 120
	integerDigits = 10
)

const (
	uuidFormat = "70657374-6c65-4%03d-a000-%012d"
	uuidMark   = "pestle" // the first six bytes
	uuidSize   = 16
)

// Text returns the id as the application sees it.
func (in Input) Text(id ID) string {
	switch in.IDForm {
	case IDUUID:
		return fmt.Sprintf(uuidFormat, id.Producer, id.Counter)
	case IDInteger:
		digits := fmt.Appendf(nil, "%d%06d", integerBase+id.Producer, id.Counter)
		return string(append(digits, checkDigit(digits)))
	}
	return id.String()
}

// FindIDs returns every id in the text that has the input's form, in order and with repeats.
// The text may be binary. A UUID is also found in upper case, without hyphens, and as 16 bytes.
func (in Input) FindIDs(text []byte) (ids []ID) {
	next := nextTextID
	switch in.IDForm {
	case IDUUID:
		next = nextUUID
	case IDInteger:
		next = nextInteger
	}
	for id, end := next(text, 0); end > 0; id, end = next(text, end) {
		ids = append(ids, id)
	}
	return ids
}

// FindID returns the first message id of the form producer-<n>-<counter> in a text.
func FindID(text []byte) (id ID, found bool) {
	id, end := nextTextID(text, 0)
	return id, end > 0
}

// findAnyID returns an id of any form. It prefers the forms that are least likely to occur by
// chance.
func findAnyID(text []byte) (id ID, found bool) {
	for _, next := range [...]func([]byte, int) (ID, int){nextTextID, nextUUID, nextInteger} {
		if id, end := next(text, 0); end > 0 {
			return id, true
		}
	}
	return ID{}, false
}

// nextTextID returns the first id at or after the offset from, and the offset of its end, which
// is 0 if there is none. So do nextUUID and nextInteger.
func nextTextID(text []byte, from int) (ID, int) {
	for {
		at := bytes.Index(text[from:], []byte(producerPrefix))
		if at < 0 {
			return ID{}, 0
		}
		at += from
		from = at + len(producerPrefix)
		if end := skipDigits(text, from); end < len(text) && text[end] == '-' {
			end = skipDigits(text, end+1)
			if id, err := ParseID(string(text[at:end])); err == nil {
				return id, end
			}
		}
	}
}

func nextUUID(text []byte, from int) (ID, int) {
	for at := from; at+uuidSize <= len(text); at++ {
		var digits []byte
		end := at
		switch {
		case string(text[at:at+len(uuidMark)]) == uuidMark:
			end += uuidSize
			digits = hex.AppendEncode(nil, text[at:end])
		case string(text[at:at+8]) == uuidFormat[:8]:
			for ; end < len(text) && len(digits) < 2*uuidSize; end++ {
				if text[end] != '-' {
					digits = append(digits, text[end])
				}
			}
		}
		if len(digits) < 2*uuidSize || !bytes.EqualFold(digits[8:13], []byte("6c654")) || !bytes.EqualFold(digits[16:20], []byte("a000")) {
			continue
		}
		if id := (ID{int(decimal(digits[13:16])), decimal(digits[20:])}); id.Producer > 0 && id.Counter > 0 {
			return id, end
		}
	}
	return ID{}, 0
}

func nextInteger(text []byte, from int) (ID, int) {
	for at, end := from, 0; at < len(text); at = end + 1 {
		end = skipDigits(text, at)
		if end-at != integerDigits || text[end-1] != checkDigit(text[at:end-1]) {
			continue
		}
		fraction := at >= 2 && text[at-1] == '.' && isDigit(text[at-2])
		id := ID{int(decimal(text[at:at+3])) - integerBase, decimal(text[at+3 : end-1])}
		if !fraction && id.Producer > 0 && id.Producer <= MaxIntegerProducer && id.Counter > 0 {
			return id, end
		}
	}
	return ID{}, 0
}

func checkDigit(digits []byte) byte {
	sum := 0
	for _, d := range digits {
		sum += int(d - '0')
	}
	return '0' + byte(sum%10)
}

// decimal returns the value of at most 19 digits, or 0 if they are not a number.
func decimal(digits []byte) uint64 {
	n, _ := strconv.ParseUint(string(digits), 10, 64)
	return n
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func skipDigits(text []byte, from int) int {
	for from < len(text) && isDigit(text[from]) {
		from++
	}
	return from
}
