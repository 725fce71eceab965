package report

import (
	"testing"

	"pestle/history"
	"pestle/internal/appnote"
)

// followFailing returns what a report says after some attempts at equal intervals, and the notes that follow them.
func followFailing(attempts int, interval int64, then ...appnote.Note) FailingInput {
	var tally Tally
	observe := func(at int64, note appnote.Note) {
		e := history.AppNote(note)
		e.T = at
		tally.observeAttempts(&e)
	}
	observe(0, appnote.TrialBegan{Trial: appnote.Trial{What: "a fault"}})
	for i := range int64(attempts) {
		observe(i*interval, appnote.Attempted{})
	}
	for _, note := range then {
		observe(60*minute, note)
	}
	return tally.FailingInputs[0]
}

func TestTheFateOfAnInputThatKeptFailing(t *testing.T) {
	const id = "producer-1-1"
	healed := appnote.Watched{Input: id, For: 60 * minute}
	effect := appnote.Effect{Input: id}
	for name, test := range map[string]struct {
		then []appnote.Note
		want string
	}{
		"an effect":                  {[]appnote.Note{healed, effect}, fateDone},
		"an effect before the heal":  {[]appnote.Note{appnote.Watched{Input: id, Done: true}}, fateDoneEarly},
		"a dead letter":              {[]appnote.Note{healed, appnote.DeadLetter{Input: id}}, fateSetAside},
		"an empty queue":             {[]appnote.Note{healed, appnote.Overdue{Input: id}}, fateGone},
		"freed by a later fault":     {[]appnote.Note{healed, appnote.Overdue{Input: id}, effect}, fateGone},
		"a queue that is not seen":   {[]appnote.Note{healed, appnote.Overdue{Input: id, BacklogUnknown: true}}, fateNoEffect},
		"still in its queue":         {[]appnote.Note{healed, appnote.Located{Input: id, As: appnote.Queued}, appnote.Overdue{Input: id}}, fateStranded},
		"a place that is not read":   {[]appnote.Note{healed, appnote.Located{Input: id, As: appnote.Unread}, appnote.Overdue{Input: id}}, fateUnknown},
		"an effect after a cut wait": {[]appnote.Note{healed, appnote.Undecided{Input: id}, effect}, fateUnknown},
		"another input's effect":     {[]appnote.Note{healed, appnote.Effect{Input: "producer-1-2"}}, fateUnknown},
	} {
		if got := followFailing(5, minute, test.then...).Fate; got != test.want {
			t.Errorf("%s: the fate is %s, want %s", name, got, test.want)
		}
	}
}

func TestTheSentenceAboutAnInputThatKeptFailing(t *testing.T) {
	const id = "producer-1-1"
	malformed := appnote.Watched{For: 60 * minute}
	for _, test := range []struct {
		input FailingInput
		want  string
		warns bool
	}{
		{followFailing(5, minute, malformed), "A fault gets 5 attempts in 4 minutes, and no more in the next 56 minutes.", false},
		{followFailing(12, 5*minute, malformed), "A fault is still being retried after 12 attempts in 55 minutes.", true},
		{
			followFailing(5, minute, appnote.Watched{Input: id, Others: 4}, appnote.DeadLetter{Input: id}),
			"With a fault, input producer-1-1 is set aside after 5 attempts in 4 minutes. The other inputs go on.", false,
		},
		{
			followFailing(1000, second/1000, appnote.Watched{Input: id, Others: 4, HeldUp: 3}, appnote.Effect{Input: id}),
			"With a fault, input producer-1-1 is done once the call works again, after 1,000 attempts without a pause. It holds up 3 of 4 other inputs.", true,
		},
	} {
		if got := test.input.sentence(); got != test.want {
			t.Errorf("got  %s\nwant %s", got, test.want)
		}
		if got := test.input.needsWarning(); got != test.warns {
			t.Errorf("%q is a warning: %v, want %v", test.want, got, test.warns)
		}
	}
}
