package history

import (
	"testing"

	"pestle/internal/appnote"
)

// Releases have written these lines, so they never change.
func TestNotesAboutAnApplicationKeepTheirBytes(t *testing.T) {
	const (
		start       = `{"seq":1,"t":2,"src":"harness","ev":"note",`
		input       = "producer-1-1"
		trialFields = `"id":"producer-1-1","try":2,"pos":"kill/db",`
	)
	trial := appnote.Trial{Name: "kill/db", What: "a crash", Step: 2, Instance: "a-1", Input: input}
	for _, c := range []struct {
		note   appnote.Note
		fields string
	}{
		{appnote.Declared{Guarantee: EffectsExactlyOnce, OrderedKeys: 4, OutputTopic: "out"}, `"topic":"out","size":4,"what":"app","text":"exactly-once"`},
		{appnote.Promised{Class: appnote.Crash, Promises: "no-loss recovery"}, `"pos":"crash","what":"app-promised","text":"no-loss recovery"`},
		{appnote.Store{Process: "a-1"}, `"what":"app-store","target":"a-1"`},
		{appnote.Located{Input: input, As: appnote.Failed, Where: "a list"}, `"id":"producer-1-1","pos":"failed","what":"app-located","text":"a list"`},
		{appnote.Backlog{Messages: 2}, `"size":2,"what":"app-backlog"`},
		{appnote.Overdue{Input: input, Backlog: 2}, `"id":"producer-1-1","size":2,"what":"app-overdue"`},
		{appnote.Overdue{Input: input, BacklogUnknown: true}, `"id":"producer-1-1","what":"app-overdue","text":"the backlog is unknown"`},
		{appnote.DeadLetter{Input: input}, `"id":"producer-1-1","what":"app-dead-letter"`},
		{appnote.Blocked{Instance: "a-1", CutOff: true}, `"size":1,"what":"app-blocked","target":"a-1"`},
		{appnote.Copied{Instance: "a-1"}, `"what":"app-copied","target":"a-1"`},
		{appnote.Hung{OnlyInput: true}, `"size":1,"what":"app-hung"`},
		{appnote.TrialBegan{Following: 3}, `"size":3,"what":"app-trial"`},
		{appnote.EffectsFinal{Listed: 2}, `"try":2,"what":"app-final"`},
		{appnote.Outlook{Vacant: true}, `"what":"app-outlook","ref":1`},
		{appnote.Watched{Dropped: true}, `"what":"app-watched","ref":1`},
		{appnote.Drained{}, `"what":"app-drained"`},
		{appnote.Started{Instance: "a-1", Life: 3}, `"try":3,"what":"app-started","target":"a-1"`},
		{appnote.Exited{Instance: "a-1", How: "exit status 1"}, `"what":"app-exited","target":"a-1","text":"exit status 1"`},
		{appnote.Unanswered{Why: "refused"}, `"what":"app-unanswered","text":"refused"`},
		{appnote.SenderHung{Producer: "producer-1"}, `"what":"app-sender-hung","target":"producer-1"`},
		{appnote.SentMalformed{Body: "empty", Outcome: "ack"}, `"pos":"empty","what":"app-malformed","text":"ack"`},
		{appnote.Starved{Instance: "a-1", For: 5}, `"defer":5,"what":"app-starved","target":"a-1"`},
		{appnote.Logged{Instance: "a-1", Input: input, Line: "got it"}, `"id":"producer-1-1","what":"app-logged","target":"a-1","text":"got it"`},
		{appnote.LogTail{Process: "a-1", Lines: "bye"}, `"what":"app-log-tail","target":"a-1","text":"bye"`},
		{appnote.Effect{Input: input, Broker: "broker-1", Position: "7", Deliveries: 2}, `"id":"producer-1-1","pos":"7","attempts":2,"what":"app-effect","target":"broker-1"`},
		{appnote.Effect{Text: "NULL"}, `"what":"app-effect","text":"NULL"`},
		{appnote.EffectDeclared{Name: "mail", Guarantee: EffectsAtLeastOnce, OutputTopic: "out"}, `"topic":"out","what":"app-effect-name","peer":"mail","text":"at-least-once"`},
		{appnote.Effect{Name: "mail", Input: input}, `"id":"producer-1-1","what":"app-effect","peer":"mail"`},
		{appnote.EffectsAbsent{Count: 2}, `"size":2,"what":"app-absent"`},
		{appnote.EffectGone{Name: "mail", Input: input}, `"id":"producer-1-1","what":"app-effect-gone","peer":"mail"`},
		{appnote.EffectGone{Input: input, MissingFor: 5}, `"id":"producer-1-1","defer":5,"what":"app-effect-gone"`},
		{appnote.EffectsRead{Took: 5}, `"defer":5,"what":"app-read"`},
		{appnote.EffectsFinal{Backlog: 3, SteadyFor: 5}, `"size":3,"defer":5,"what":"app-final"`},
		{appnote.EffectsFinal{Malformed: 2}, `"held":2,"what":"app-final"`},
		{appnote.EffectsFinal{BacklogUnknown: true}, `"what":"app-final","text":"the backlog is unknown"`},
		{appnote.EffectsUnknown{Why: "locked"}, `"what":"app-unreadable","text":"locked"`},
		{appnote.Handled{Instance: "a-1", Input: input}, `"id":"producer-1-1","what":"app-handled","target":"a-1"`},
		{appnote.SetAside{Instance: "a-1", Input: input, Where: "Redis", Sample: "ZADD failed"}, `"id":"producer-1-1","what":"app-set-aside","target":"a-1","peer":"Redis","text":"ZADD failed"`},
		{appnote.Untraced{Instance: "a-1", Why: "no ptrace"}, `"what":"app-untraced","target":"a-1","text":"no ptrace"`},
		{appnote.Step{Number: 2, Service: "api", Key: "db", Name: "the write", Sample: "INSERT", Child: true}, `"try":2,"pos":"db","held":1,"what":"app-step","target":"api","peer":"INSERT","text":"the write"`},
		{appnote.Step{Number: 2, SameCall: true}, `"try":2,"what":"app-step","ref":1`},
		{appnote.Step{Number: 2, ByPosition: true}, `"try":2,"size":1,"what":"app-step"`},
		{appnote.Learned{Steps: 2}, `"size":2,"what":"app-learned"`},
		{appnote.Held{Instance: "a-1", Input: input, StepKey: "db", StepName: "the write"}, `"id":"producer-1-1","pos":"db","what":"app-held","target":"a-1","text":"the write"`},
		{appnote.Overtaken{Instance: "a-1"}, `"what":"app-overtaken","target":"a-1"`},
		{appnote.ChildKilled{}, `"what":"app-child-killed"`},
		{appnote.TrialBegan{Trial: trial}, trialFields + `"what":"app-trial","target":"a-1","text":"a crash"`},
		{appnote.Struck{Trial: trial}, trialFields + `"what":"app-struck","target":"a-1","text":"a crash"`},
		{appnote.Outlook{Failed: true}, `"size":1,"what":"app-outlook"`},
		{appnote.OverBudget{Trials: 7}, `"size":7,"what":"app-over-budget"`},
		{appnote.Missed{Trial: trial}, trialFields + `"what":"app-missed","target":"a-1","text":"a crash"`},
		{appnote.Checked{Instance: "a-1"}, `"what":"app-checked","target":"a-1"`},
		{appnote.Recovered{Instance: "a-1"}, `"what":"app-recovered","target":"a-1"`},
		{appnote.Stalled{Instance: "a-1"}, `"what":"app-stalled","target":"a-1"`},
		{appnote.Step{Number: 2, Continues: true}, `"try":2,"attempts":1,"what":"app-step"`},
		{appnote.InvariantRead{Lines: 2, Sample: "a", Failure: "why"}, `"pos":"why","size":2,"what":"app-invariant-read","text":"a"`},
		{appnote.InvariantAwaited{For: 5, InFull: true}, `"size":1,"defer":5,"what":"app-invariant-awaited"`},
		{appnote.Clock{Jumps: 6}, `"batch":6,"what":"app-clock"`},
		{appnote.Clock{Skipped: 5, CoarseJumps: 4, LateJumps: 3, Stopped: "why"}, `"attempts":3,"size":4,"defer":5,"what":"app-clock","text":"why"`},
		{appnote.WaitCut{Wait: appnote.DrainWait, Waited: 5, Planned: 4, Why: "why"}, `"pos":"drain","size":4,"defer":5,"what":"app-wait-cut","text":"why"`},
		{appnote.Step{Number: 2, Medium: appnote.HTTPRequest}, `"try":2,"channel":"http","what":"app-step"`},
		{appnote.Peer{Name: "Redis", Key: "peer-1"}, `"pos":"peer-1","what":"app-peer","text":"Redis"`},
		{appnote.Impaired{Instance: "a-1", Count: 2, Why: "why"}, `"size":2,"what":"app-impaired","target":"a-1","text":"why"`},
		{appnote.Restored{Instance: "a-1", TCPLimit: 5}, `"defer":5,"what":"app-restored","target":"a-1"`},
		{appnote.ErrorStep{Number: 2, Name: "the retry", Keeps: true}, `"try":2,"size":1,"what":"app-error-step","text":"the retry"`},
		{appnote.Attempted{Instance: "a-1", Input: input}, `"id":"producer-1-1","what":"app-attempted","target":"a-1"`},
		{appnote.Watched{Input: input, For: 5, Others: 4, HeldUp: 3, Done: true}, `"id":"producer-1-1","try":1,"size":4,"defer":5,"held":3,"what":"app-watched"`},
		{appnote.Hung{Instance: "a-1", Input: input, For: 5}, `"id":"producer-1-1","defer":5,"what":"app-hung","target":"a-1"`},
		{appnote.Dependent{Instance: "a-1"}, `"what":"app-dependent","target":"a-1"`},
	} {
		line := start + c.fields + "}"
		e := AppNote(c.note)
		e.Seq = 1
		e.T = 2
		e.Src = "harness"
		if got := string(AppendLine(nil, e)); got != line+"\n" {
			t.Errorf("%T is written as\n%swant\n%s", c.note, got, line)
		}
		stored, err := ParseLine([]byte(line))
		if err != nil {
			t.Fatal(err)
		}
		if stored.Pos == trial.Name && e.Channel == "" { // reading has added the class, which has a test of its own
			stored.Channel = ""
		}
		if got := stored.AppNote(); got != c.note {
			t.Errorf("%s is read as %#v", line, got)
		}
	}
}

func TestOtherLinesAreNoNotesAboutAnApplication(t *testing.T) {
	for _, e := range []Event{{Ev: Note, What: NoteTick}, {Ev: Ack, What: NoteEffect}} {
		if got := e.AppNote(); got != nil {
			t.Errorf("%+v is read as %#v", e, got)
		}
	}
}
