package steps

import (
	"slices"
	"testing"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

// failedCalls returns the number of calls that the instances have been ordered to fail since the last call.
func (p *player) failedCalls() (count int) {
	for _, l := range p.instances {
		for len(l.orders) > 0 {
			if verb := (<-l.orders).Verb; verb == tracer.Impair || verb == tracer.Fail {
				count++
			}
		}
	}
	return count
}

func TestOnlyTheSameCallForTheSameInputFailsAgain(t *testing.T) {
	const (
		publishing = "< queue JOB $; !> queue PUBLISH invoices amount currency $; > queue ACK receipt"
		encrypted  = "< queue JOB $; !> tlsapi CHARGE card $; < tlsapi DONE; > queue ACK receipt"
		storing    = "< queue JOB $; lock /data/app.db; !page /data/app.db header; page /data/app.db $; unlock /data/app.db"
		updating   = "@api-1 < caller POST $; @api-1 page /data/app.db $; " + storing
	)
	for name, c := range map[string]struct {
		usual, then string
		want        int
	}{
		"a retry":                        {charging, "> api CHARGE card $", 1},
		"a redelivery elsewhere":         {charging, "@app-2 < queue JOB $; @app-2 > api CHARGE card $", 1},
		"another input":                  {charging, "< queue JOB order-99; > api CHARGE card order-99", 0},
		"a statement not yet prepared":   {charging, "< queue JOB $; > api+ PARSE insert into charges values $", 1},
		"a note about the failure":       {charging, "> api UPDATE attempts of the order $", 0},
		"a dead letter":                  {publishing, "< queue JOB $; > queue PUBLISH dead amount currency $", 0},
		"an encrypted retry":             {encrypted, "> tlsapi CHARGE card $", 1},
		"another encrypted input":        {encrypted, "< queue JOB order-9; > tlsapi CHARGE card order-9", 0},
		"a transaction":                  {storing, storing, 1},
		"a batch":                        {updating, "< queue JOB $; < queue JOB order-99; page /data/app.db $ order-99", 1},
		"a buffer that is flushed later": {storing, "< queue JOB order-99; page /data/app.db $ order-99", 1},
		"a page shared with that input":  {updating, "< queue JOB order-99; page /data/app.db $ order-99", 0},
	} {
		p := newPlayer()
		steps := slices.DeleteFunc(p.learn(idlePolls, c.usual), func(s Step) bool { return s.Service == "api" })
		id := p.nextInput()
		p.Arm(steps[0].Key, func(Hit) {})
		p.play(c.usual, id)
		p.Poison(tracer.Reset)
		p.running.Wait()
		if got := p.failedCalls(); got != 1 {
			t.Fatalf("%s: %d calls failed at first", name, got)
		}
		p.play(c.then, id)
		if got := p.failedCalls(); got != c.want {
			t.Errorf("%s: %d further calls failed, want %d", name, got, c.want)
		}
		p.EndFailure()
		p.play(c.usual, id)
		if got := p.failedCalls(); got != 0 {
			t.Errorf("%s: %d calls failed after the heal", name, got)
		}
	}
}

func TestAStatementAfterACheckFailsAgainOnANewConnection(t *testing.T) {
	const prepared = "< queue JOB $; > api BIND lookup $; < api NONE; !> api EXECUTE save amount currency $; > queue ACK receipt"
	p := newPlayer()
	steps := p.learn(idlePolls, prepared)
	id := p.nextInput()
	p.Arm(steps[1].Key, func(Hit) {})
	p.play(prepared, id)
	p.Poison(tracer.Reset)
	p.running.Wait()
	p.failedCalls()
	for _, c := range []struct {
		then string
		want int
	}{
		{"< queue JOB $; > api+ PARSE select from charges where $; < api+ ROW $", 0},
		{"> api+ PARSE insert into charges values $", 1},
		{"> api+ UPDATE attempts of the order $", 0},
	} {
		p.play(c.then, id)
		if got := p.failedCalls(); got != c.want {
			t.Errorf("%q: %d calls failed, want %d", c.then, got, c.want)
		}
	}
}

func TestTheAttemptsAtAMalformedInputAreItsDeliveries(t *testing.T) {
	for transcript, want := range map[string]int{
		"< queue JOB broken; > queue NACK; < queue JOB broken":                 2,
		"< caller POST broken; > queue PUBLISH broken; < queue JOB broken":     1,
		"< queue HEADER broken; < queue BODY broken":                           1,
		"< queue JOB ^; > queue NACK; < queue JOB order-1; > queue ACK broken": 1,
	} {
		p := newPlayer()
		p.CountReads([]string{"broken"})
		p.play(transcript, "broken input")
		got := 0
		for _, n := range p.notes {
			if _, ok := n.(appnote.Attempted); ok {
				got++
			}
		}
		if got != want {
			t.Errorf("%q has %d attempts, want %d", transcript, got, want)
		}
	}
}
