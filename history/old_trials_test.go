package history

import (
	"errors"
	"testing"

	"pestle/internal/appnote"
)

func TestATrialWithoutAClassGetsOneFromItsName(t *testing.T) {
	var p Parser // Shared, so that most lines match the template of an earlier one.
	for class, names := range map[appnote.Class][]string{
		appnote.Deployment: {"deploy/worker/join", "stop/db", "restart/worker/0"},
		appnote.Crash:      {"kill/db", "kill/db/0", "kill-after/db", "kill-process/db", "kill-error/db", "hold/db", "hold-kill/db", "restart/worker/1", "restart/worker/10"},
		appnote.Outage:     {"outage/long-idle", "outage/application-db-1/recent"},
		appnote.FailedCall: {"reset/db", "lost-reply/db", "late-reply/db", "http-503/api", "http-429/api", "disk-full/log", "idle-reset/db"},
		appnote.SilentPeer: {"silence/db", "idle-silence/db"},
		appnote.BadInput:   {"input/empty"},
		"":                 {"", "killer/db"},
	} {
		for _, name := range names {
			line := AppendLine(nil, Event{Seq: 1, T: 1, Src: "harness", Ev: Note, What: NoteAppStruck, Pos: name})
			var reused Event
			alone, err := ParseLine(line)
			if err := errors.Join(err, p.Parse(line, &reused)); err != nil {
				t.Fatal(err)
			}
			if alone.Channel != string(class) || reused != alone {
				t.Errorf("%q has the classes %q and %q, want %q", name, alone.Channel, reused.Channel, class)
			}
		}
	}
}

func TestAStoredClassIsKept(t *testing.T) {
	stored := Event{Seq: 1, T: 1, Src: "harness", Ev: Note, What: NoteAppTrial, Pos: "kill/db", Channel: string(appnote.Outage)}
	if got, err := ParseLine(AppendLine(nil, stored)); got != stored {
		t.Errorf("got %+v, %v", got, err)
	}
}
