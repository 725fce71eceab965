// Package runnote has one type for each note about brokers and their clients whose line borrows the
// fields Size, Defer or Held of a history.Event. Only the methods below each type know which.
// Package appnote does the same for the notes about a service.
//
//	line := runnote.Line[history.Event](runnote.Memory{Broker: "broker-1", Bytes: 1 << 20})
//
//	if line.What == history.NoteMemory {
//		used = runnote.Read[runnote.Memory](&line).Bytes
//	}
//
// Durations are in ns.
//
// To add a note, name it in package history. If its line needs Size, Defer or Held, give it a type
// here, or in package appnote if it is about a service. Write and read it only through that type.
// TestStaticOnlyTypedNotesBorrowFields in package history lists the functions that may use those
// fields.
package runnote

// Note is one of the types of this package that can be written.
type Note interface{ write() fields }

// Line returns the line that stores a note. E is history.Event.
func Line[E event[K], K ~string](n Note) E {
	f := n.write()
	return E(line[K]{
		Ev: "note", What: f.What, ID: f.ID, Topic: f.Topic, Channel: f.Channel, Pos: f.Pos, Target: f.Target, Text: f.Text,
		Try: f.Try, Attempts: f.Attempts, Size: f.Size, Defer: f.Defer, Held: f.Held,
	})
}

// Read returns the note that a history.Event stores. The caller must know that it is of the kind N.
func Read[N reader[N], E event[K], K ~string](e *E) N {
	l := line[K](*e)
	var n N
	return n.read(fields{
		What: l.What, ID: l.ID, Topic: l.Topic, Channel: l.Channel, Pos: l.Pos, Target: l.Target, Text: l.Text,
		Try: l.Try, Attempts: l.Attempts, Size: l.Size, Defer: l.Defer, Held: l.Held,
	})
}

type reader[N any] interface{ read(fields) N }

// fields are those fields of a history.Event that the notes use.
type fields struct {
	What, ID, Topic, Channel, Pos, Target, Text string
	Try, Attempts, Size, Held                   int
	Defer                                       int64
}

// SinceAsked returns how long before a delivery the client had asked for the message, or 0 if that
// is unknown. A delivery is no note, but it borrows a field as they do.
func SinceAsked[E event[K], K ~string](delivery *E) int64 { return line[K](*delivery).Defer }

// SetSinceAsked stores the result of SinceAsked.
func SetSinceAsked[E event[K], K ~string](delivery *E, since int64) {
	l := line[K](*delivery)
	l.Defer = since
	*delivery = E(l)
}

// ClampDuration replaces a negative duration in a note of any kind with 0, because a history cannot store it.
func ClampDuration[E event[K], K ~string](note *E) {
	l := line[K](*note)
	l.Defer = max(0, l.Defer)
	*note = E(l)
}
