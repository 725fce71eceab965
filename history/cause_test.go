package history

import "testing"

func TestALineWithoutACauseGetsOneFromItsText(t *testing.T) {
	var p Parser // Shared, so that most lines match the template of an earlier one.
	for _, c := range []struct {
		ev               Kind
		what, text, want string
	}{
		{Fail, "", "aborted", CauseAborted},
		{Fail, "", "not committed: EOF", CauseAborted},
		{Fail, "", "the Transaction was aborted", CauseAborted},
		{Fail, "", "TRANSACTION_ABORTABLE try again", CauseAbortedByTarget},
		{Fail, "", "E_BAD_TOPIC PUB topic name", CauseErrorCode},
		{Fail, "", "not sent: connection aborted", CauseOther},
		{Unknown, "", "E_PUB_FAILED", CauseErrorCode},
		{Unknown, "", "EOF", CauseOther},
		{Unknown, "", "commit: transaction aborted", CauseOther},
		{Unknown, "", "not waited for", CauseNotWaitedFor},
		{Unknown, "", "", CauseOther},
		{Fail, CauseOther, "aborted", CauseOther},
		{Fail, CauseAborted, "E_BAD_TOPIC", CauseAborted},
		{Ack, "", "aborted", ""},
	} {
		line := AppendLine(nil, Event{Seq: 1, T: 1, Src: "p", Ev: c.ev, What: c.what, Text: c.text})
		slow, err := ParseLine(line)
		if err != nil || slow.What != c.want {
			t.Errorf("%s: ParseLine gives the cause %q, %v; want %q", line, slow.What, err, c.want)
		}
		var fast Event
		if err := p.Parse(line, &fast); err != nil || fast != slow {
			t.Errorf("%s: a Parser gives %+v, %v; want %+v", line, fast, err, slow)
		}
	}
}
