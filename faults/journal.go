package faults

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
)

// Entry records the outcome of one fault. It is one line of faults.ndjson.
//
// Times are nanoseconds since the start of the chaos phase. -1 (Never)
// means that the event did not happen.
type Entry struct {
	Ref       int    `json:"ref"`              // position of the fault in the plan, starting at 1
	Kind      Kind   `json:"kind"`             // a kind from the catalog
	Target    string `json:"target"`           // the process that the fault hit
	Asked     int64  `json:"asked"`            // when the world was asked to inject the fault
	Effective int64  `json:"effective"`        // when the fault first took effect
	Ended     int64  `json:"ended"`            // when the process was restarted, or its disk, clock or network was healed
	Lateness  int64  `json:"lateness"`         // time from when the fault was due until it took effect, in ns
	Reason    Reason `json:"reason,omitempty"` // a code for why the fault did not take effect
	Note      string `json:"note,omitempty"`   // human-readable evidence of the effect, or why there was none
}

// MaxEntry is the maximum length of a line of faults.ndjson, in bytes.
const MaxEntry = 4096

// AppendEntry appends e to dst as one JSON line, including the newline. An overlong note is
// truncated.
func AppendEntry(dst []byte, e Entry) []byte {
	const room = MaxEntry / 8 // byte budget for the strings: JSON escapes a byte as up to six
	e.Target, e.Note = shorten(e.Target, room/2), shorten(e.Note, room/2)
	line, err := json.Marshal(e)
	if err != nil {
		panic(fmt.Sprintf("faults: encode entry of fault %d: %v", e.Ref, err)) // only integers and strings: cannot fail
	}
	return append(append(dst, line...), '\n')
}

func shorten(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return s[:n]
}

// ParseEntry parses one line of faults.ndjson, with or without its newline. The error says
// what is wrong; the caller adds file and line number.
func ParseEntry(line []byte) (Entry, error) {
	if len(line) > MaxEntry {
		return Entry{}, fmt.Errorf("a line of the fault log has %d bytes; at most %d are allowed", len(line), MaxEntry)
	}
	e := Entry{Asked: Never, Effective: Never, Ended: Never}
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&e); err != nil {
		return Entry{}, fmt.Errorf("read a line of the fault log: %w", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Entry{}, fmt.Errorf("a line of the fault log has more than one object")
	}
	if _, ok := Find(e.Kind); !ok || e.Ref < 1 || e.Asked < Never || e.Effective < Never || e.Ended < Never || e.Lateness < 0 {
		return Entry{}, fmt.Errorf("the fault log's line for fault %d (%s) has a value that is out of its range", e.Ref, e.Kind)
	}
	return e, nil
}
