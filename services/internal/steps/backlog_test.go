package steps

import (
	"strings"
	"testing"
)

func TestAThreadIsHeldInTheMiddleOfABatch(t *testing.T) {
	const fetch, transaction = "< queue JOBS order-11 order-12 order-13 order-14", "lock /data/app.db; page /data/app.db rows; unlock /data/app.db"
	each := func(handling string) (calls []string) {
		for _, id := range strings.Fields("order-11 order-12 order-13 order-14") {
			calls = append(calls, strings.ReplaceAll(handling, "$", id))
		}
		return calls
	}
	for name, c := range map[string]struct {
		usual string
		step  int
		batch []string
		want  int // the index of the part of the batch in which the thread is held
		input string
	}{
		"a call with the id":          {charging, 0, each("> api CHARGE card $; < api DONE; > queue ACK receipt"), 2, "order-13"},
		"a call without it":           {charging, 1, each("> api CHARGE card $; < api DONE; > queue ACK receipt"), 2, ""},
		"one call for all":            {charging, 0, []string{"> api CHARGE card order-11 order-12 order-13 order-14"}, 0, "order-13"},
		"the second of two alike":     {"< queue JOB $;" + transaction + ";" + transaction, 1, each(transaction + ";" + transaction), 2, ""},
		"one acknowledgement for all": {charging, 1, []string{"> queue ACK receipt"}, -1, ""},
	} {
		p := newPlayer()
		steps := p.learn(idlePolls, c.usual)
		var hit Hit
		p.ArmAfter(steps[c.step].Key, 2, func(h Hit) { hit = h })
		p.play(fetch, "")
		got := -1
		for i := 0; i < len(c.batch) && got < 0; i++ {
			if p.play(c.batch[i], "") != 0 {
				got = i
			}
		}
		if got != c.want || hit.Input != c.input {
			t.Errorf("%s: held in part %d with the input %q, want %d and %q", name, got, hit.Input, c.want, c.input)
		}
	}
}
