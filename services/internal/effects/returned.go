package effects

import (
	"bytes"
	"unicode"
)

// This file finds an input by the id that the service has returned for it.

// shortestSearched is the length from which a returned id counts anywhere in a record. A shorter one
// could be any number, so it must be the whole record.
const shortestSearched = 8

// Returned records the id that the service has given to an input. If it gives one id twice, that stays
// the first input's.
func (l *Ledger) Returned(input, id string) {
	if id != "" && l.returned[id] == "" {
		l.returned[id] = input
		if len(id) >= shortestSearched {
			l.searched = append(l.searched, id)
		}
	}
}

// returnedIn returns one effect for each input whose returned id a record has. A record without such an
// id may belong to a request whose answer was lost, so it is no effect.
func (l *Ledger) returnedIn(record []byte) (list []effect) {
	record = bytes.TrimSpace(record)
	if input := l.returned[string(record)]; input != "" {
		return []effect{{id: input}}
	}
	for _, id := range l.searched {
		if hasWhole(record, id) {
			list = append(list, effect{id: l.returned[id]})
		}
	}
	return list
}

// hasWhole reports whether a record has an id with no letter or digit next to it.
func hasWhole(record []byte, id string) bool {
	continues := func(at int) bool {
		return at >= 0 && at < len(record) && (unicode.IsLetter(rune(record[at])) || unicode.IsDigit(rune(record[at])))
	}
	for from := 0; ; from++ {
		at := bytes.Index(record[from:], []byte(id))
		if at < 0 {
			return false
		}
		from += at
		if !continues(from-1) && !continues(from+len(id)) {
			return true
		}
	}
}
