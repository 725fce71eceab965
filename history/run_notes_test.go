package history

import (
	"reflect"
	"testing"

	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
)

type comparableNote interface {
	comparable
	runnote.Note
}

// wantLine checks that a note is stored as the line, and that read gives it back.
func wantLine[N comparableNote](t *testing.T, note N, read func(*Event) N, line Event) {
	t.Helper()
	line.Ev = Note
	if got := runnote.Line[Event](note); got != line {
		t.Errorf("%T is stored as %+v, want %+v", note, got, line)
	}
	wantNote(t, note, read, line)
}

// wantNote checks that a line is read as the note, which must set each of its fields.
func wantNote[N comparable](t *testing.T, note N, read func(*Event) N, line Event) {
	t.Helper()
	if got := read(&line); got != note {
		t.Errorf("%+v is read as %+v, want %+v", line, got, note)
	}
	for field, value := range reflect.ValueOf(note).Fields() {
		if value.IsZero() {
			t.Errorf("the example of %T does not set %s", note, field.Name)
		}
	}
}

// Stored histories have these lines, so they must never change.
func TestRunNotesKeepTheirLines(t *testing.T) {
	wantLine(t, runnote.Starved{Broker: "broker", For: 1}, runnote.Read,
		Event{What: NoteStarved, Target: "broker", Defer: 1})
	wantLine(t, runnote.ClientStarved{Client: "client", For: 1}, runnote.Read,
		Event{What: NoteClientStarved, Target: "client", Defer: 1})
	wantLine(t, runnote.Memory{Broker: "broker", Bytes: 1, Entries: 2}, runnote.Read,
		Event{What: NoteMemory, Target: "broker", Size: 1, Held: 2})
	wantLine(t, runnote.Storage{Broker: "broker", Bytes: 1}, runnote.Read,
		Event{What: NoteStorage, Target: "broker", Size: 1})
	wantLine(t, runnote.Housekeeping{Broker: "broker", Activity: "activity", Times: 1}, runnote.Read,
		Event{What: NoteHousekeeping, Target: "broker", Text: "activity", Size: 1})
	wantLine(t, runnote.Instance{Broker: "broker", ID: "id", Took: 1}, runnote.Read,
		Event{What: NoteInstance, Target: "broker", Text: "id", Defer: 1})
	wantLine(t, runnote.Leads{Broker: "broker", Group: 1}, runnote.Read,
		Event{What: NoteLeads, Target: "broker", Size: 1})
	wantLine(t, runnote.Received{Broker: "broker", Bytes: 1}, runnote.Read,
		Event{What: NoteReceived, Target: "broker", Size: 1})
	wantLine(t, runnote.Membership{What: NoteAdded, Broker: "broker", Voters: 1}, runnote.Read,
		Event{What: NoteAdded, Target: "broker", Size: 1})
	wantLine(t, runnote.Rebooted{After: 1, Why: "why"}, runnote.Read,
		Event{What: NoteRebooted, Defer: 1, Text: "why"})
	wantLine(t, runnote.Listed{Directory: "directory", Brokers: "brokers", Took: 1}, runnote.Read,
		Event{What: NoteListed, Target: "directory", Text: "brokers", Defer: 1})
	wantLine(t, runnote.Retention{Topic: "topic", Age: 1, Bytes: 2, Messages: 3}, runnote.Read,
		Event{What: NoteRetention, Topic: "topic", Defer: 1, Size: 2, Held: 3})
	wantLine(t, runnote.Credit{Channel: "channel", Ready: 1, For: 2}, runnote.Read,
		Event{What: NoteCredit, Channel: "channel", Size: 1, Defer: 2})
	wantLine(t, runnote.Deaf{Channel: "channel", For: 1}, runnote.Read,
		Event{What: NoteDeaf, Channel: "channel", Defer: 1})
	wantLine(t, runnote.Settled{Took: 1}, runnote.Read,
		Event{What: NoteSettled, Defer: 1})
	wantLine(t, runnote.TransactionStep{What: NoteCommitting, Transaction: 1, Message: "message", Position: "position", Broker: "broker", Ago: 2}, runnote.Read,
		Event{What: NoteCommitting, Try: 1, ID: "message", Pos: "position", Target: "broker", Defer: 2})
	wantLine(t, runnote.KeysStuck{Replica: "replica", Waited: 1, Why: "why"}, runnote.Read,
		Event{What: NoteKeysStuck, Target: "replica", Defer: 1, Text: "why"})
	wantLine(t, runnote.AdminCall{Replicas: 1}, runnote.Read,
		Event{What: NoteAdminCall, Size: 1})
	wantLine(t, runnote.AdminDone{Broker: "broker", Attempts: 1, TimedOut: 2}, runnote.Read,
		Event{What: NoteAdminDone, Target: "broker", Attempts: 1, Held: 2})
	wantLine(t, runnote.AdminFailed{Waited: 1}, runnote.Read,
		Event{What: NoteAdminFailed, Defer: 1})
	wantLine(t, runnote.TopicDeclared{Traits: "traits", Replicas: 1}, runnote.Read,
		Event{What: sidetopic.NoteDeclared, Text: "traits", Size: 1})
	wantLine(t, runnote.TopicRule{Rule: "rule", Number: 1}, runnote.Read,
		Event{What: sidetopic.NoteRule, Text: "rule", Size: 1})
	wantLine(t, runnote.TopicRequest{Name: "name", Lane: "lane", Message: "message", Replicas: 1}, runnote.Read,
		Event{What: sidetopic.NoteRequest, Text: "name", Channel: "lane", ID: "message", Size: 1})
	wantLine(t, runnote.TopicWait{What: sidetopic.NoteStuck, Lane: "lane", InVain: 1, Detail: "detail"}, runnote.Read,
		Event{What: sidetopic.NoteStuck, Channel: "lane", Defer: 1, Text: "detail"})
}

func TestADeliveryKeepsTheTimeSinceItWasAskedFor(t *testing.T) {
	e := Event{Ev: Consume, ID: "producer-1-1", Size: 3}
	runnote.SetSinceAsked(&e, 7)
	if want := (Event{Ev: Consume, ID: "producer-1-1", Size: 3, Defer: 7}); e != want {
		t.Errorf("the line is %+v, want %+v", e, want)
	}
	if got := runnote.SinceAsked(&e); got != 7 {
		t.Errorf("SinceAsked = %d, want 7", got)
	}
}

func TestOnlyANegativeDurationIsClamped(t *testing.T) {
	for after, want := range map[int64]int64{-1: 0, 5: 5} {
		e := runnote.Line[Event](runnote.Rebooted{After: after})
		runnote.ClampDuration(&e)
		if got := runnote.Read[runnote.Rebooted](&e).After; got != want {
			t.Errorf("%d is clamped to %d, want %d", after, got, want)
		}
	}
}
