package stream

import (
	"bytes"

	"pestle/history"
	"pestle/internal/secret"
)

// withoutSecrets hides the secrets in the free text of an event. It leaves alone what the checker
// follows: ids, names, positions and codes.
func withoutSecrets(e history.Event, h *secret.Hider) history.Event {
	if h.IsEmpty() || e.Text == "" && e.Peer == "" {
		return e
	}
	e.CompleteCause() // from the text as it was
	if e.Ev == history.Fail || e.Ev == history.Unknown || e.What == history.NoteDisconnected {
		e.Text = h.Quoted(e.Text)
	} else {
		e.Text = h.Own(e.Text)
	}
	e.Peer = h.Own(e.Peer)
	return e
}

// HideInLine returns a line of a history as a Writer with h would have written it.
func HideInLine(line []byte, h *secret.Hider) []byte {
	if !bytes.Contains(line, []byte(`"text"`)) && !bytes.Contains(line, []byte(`"peer"`)) {
		return line
	}
	e, err := history.ParseLine(line)
	if err != nil { // it is torn
		return []byte(h.Quoted(string(line)))
	}
	if hidden := withoutSecrets(e, h); hidden != e {
		return history.AppendLine(nil, hidden)
	}
	return line
}
