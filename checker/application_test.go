package checker

import (
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/services/check"
)

var ofApplications = []string{NoLostEffects, NoRepeatedEffects, NoPhantomEffects, EffectOrder, ApplicationProgress}

// applicationRun is a passing run of an application that promises exactly-once and order by
// key. With two keys, the odd inputs share one.
const applicationRun script = `
	0 h app text=exactly-once size=2
	0 h phase warm-up
	10 h app-started target=application-1
	100 p1 attempt 1
	101 p1 ack 1
	102 o1 consume p1-1 @1
	200 h app-effect id=producer-1-1
	300 h phase chaos
	400 p1 attempt 2
	401 p1 ack 2
	402 o1 consume p1-2 @2
	410 h fault kill application-1 effective 1
	500 p1 attempt 3
	501 p1 ack 3
	502 o1 consume p1-3 @3
	600 p1 attempt 5
	601 p1 ack 5
	602 o1 consume p1-5 @4
	700 h fault kill application-1 ended 1
	900 h app-effect id=producer-1-2
	901 h app-effect id=producer-1-3
	902 h app-effect id=producer-1-5
	2000 h phase quiet
	2100 p1 attempt 6
	2101 p1 ack 6
	2102 o1 consume p1-6 @5
	2500 h app-effect id=producer-1-6
	19000 h app-read defer=50
	20000 h phase quiet-end
	20001 h phase drain
	20100 p1 attempt 7
	20101 p1 ack 7
	20101 p1 sentinel 7
	20102 o1 consume p1-7 @6
	20200 h drained ordered
	20500 h app-effect id=producer-1-7
	40000 h app-final
	40001 h phase verify
	40002 h phase end`

func applicationConfig() Config {
	return Config{
		Streams:   []Stream{{Topic: testTopic, Channel: "ordered", Consumers: []string{"consumer-ordered-1"}}},
		Producers: []string{"producer-1"}, Order: OrderPartition, Recovery: 5e9, MsgTimeout: 3e9,
	}
}

func TestApplicationProperties(t *testing.T) {
	declared := func(as string) []string { return []string{"- 0 h app text=exactly-once size=2", "+ 0 h app " + as} }
	moved := func(id, from, to string) []string {
		return []string{"- " + from + " h app-effect id=producer-1-" + id, "+ " + to + " h app-effect id=producer-1-" + id}
	}
	var (
		lost    = []string{"- 900 h app-effect id=producer-1-2"}
		twice   = []string{"+ 950 h app-effect id=producer-1-2"}
		resent  = []string{"+ 350 p1 attempt 2", "+ 390 p1 unknown 2"}
		held    = []string{"- 40000 h app-final", "+ 40000 h app-final size=1"}
		unsure  = []string{"+ 800 p1 attempt 4", "+ 810 p1 unknown 4"}
		late    = moved("6", "2500", "19500")
		swapped = moved("3", "901", "903")
		restart = []string{"+ 910 h fault kill broker-1 effective 2", "+ 920 h fault kill broker-1 ended 2", "+ 930 h ready broker-1"}
		// The harness waits from 3 s to 19.1 s for the effect of input 8.
		exits = func(target string) []string {
			return append(slices.Repeat([]string{"+ 4000 h app-exited target=" + target}, check.FailedStarts), "- 19000 h app-read defer=50",
				"+ 2700 h app-trial pos=outage/application-db-1/recent", "+ 2800 h app-struck pos=outage/application-db-1/recent")
		}
		stall = func(target string) []string {
			return []string{
				"- 2000 h phase quiet", "- 20000 h phase quiet-end", "+ 2600 h app-recovered", "+ 3000 h app-checked" + target,
				"+ 3100 p1 attempt 8", "+ 3101 p1 ack 8", "+ 19100 h app-stalled" + target, "+ 19500 h app-effect id=producer-1-8",
			}
		}
		served = []string{"+ 3102 o1 consume p1-8 @7"}
		// The harness writes no heartbeat from 3 s on, because the machine stands still or the clock jumps.
		silent     = slices.Concat(stall(""), served, []string{"+ 2900 h tick"})
		skipping   = []string{"+ 2650 h app-clock defer=1000"}
		second     = " target=application-2"
		slow       = moved("1", "200", "299") // the start takes 289 ms
		barelyLate = slices.Concat(late, slow, []string{"- 19000 h app-read defer=50", "+ 7300 h app-read defer=50"})
		inATopic   = declared("text=exactly-once size=2 topic=out")
	)
	for _, test := range []struct {
		name  string
		want  string // the properties that do not pass, with their status or cause
		saved string // name in testdata, if the history is saved
		edits []string
	}{
		{"a correct application", "", "", nil},
		{"an input without an effect", "no-lost-effects:input-without-effect", NoLostEffects, lost},
		{"an effect that disappears", "no-lost-effects:effect-disappeared", "", []string{"+ 39999 h app-effect-gone id=producer-1-2"}},
		{"an input that the broker still holds", "no-lost-effects:inconclusive no-repeated-effects:inconclusive", "histories/application-has-not-finished", slices.Concat(lost, held)},
		{"an application that is still at work", "no-lost-effects:inconclusive", "", slices.Concat(lost, moved("7", "20500", "39900"))},
		{"an unknown send without an effect", "", "histories/application-skips-an-unknown-send", unsure},
		{"an unknown send with an effect", "", "histories/application-applies-an-unknown-send", append(slices.Clone(unsure), "+ 950 h app-effect id=producer-1-4")},

		{"a second effect", "no-repeated-effects:effect-repeated", NoRepeatedEffects, twice},
		{"a second effect that is removed", "", "", append(slices.Clone(twice), "+ 39999 h app-effect-gone id=producer-1-2")},
		{"a second effect of a resent input", "no-repeated-effects:effect-repeated", "", slices.Concat(twice, resent)},
		{"an effect for each copy", "", "histories/application-applies-each-copy", slices.Concat(twice, resent, declared("text=once-per-copy size=2"))},
		{"more effects than copies", "no-repeated-effects:effect-repeated", "", slices.Concat(twice, declared("text=once-per-copy size=2"))},
		{"a second effect with at-least-once", "no-repeated-effects:not-applicable", "", slices.Concat(twice, declared("text=at-least-once size=2"))},
		{"a second output without a position", "no-repeated-effects:effect-repeated", "", slices.Concat(twice, inATopic)},
		{"the same after a broker's restart", "", "", slices.Concat(twice, inATopic, restart)},
		{"a second row after a broker's restart", "no-repeated-effects:effect-repeated", "", slices.Concat(twice, restart)},

		{"an effect of an input that nobody sent", "no-phantom-effects:effect-without-input", NoPhantomEffects, []string{"+ 950 h app-effect id=producer-1-99"}},
		{"an effect without an id", "no-phantom-effects:effect-without-input", "", []string{"+ 950 h app-effect text=NULL"}},
		{"an effect of a refused input", "no-phantom-effects:effect-of-refused-input", "", []string{"+ 800 p1 attempt 4", "+ 810 p1 fail 4", "+ 950 h app-effect id=producer-1-4"}},

		{"one key out of order", "effect-order:effect-overtaken", EffectOrder, swapped},
		{"different keys out of order", "", "histories/application-reorders-different-keys", moved("2", "900", "903")},
		{"overlapping sends out of order", "", "", append(slices.Clone(swapped), "- 501 p1 ack 3", "+ 650 p1 ack 3")},
		{"no promise of order", "effect-order:not-applicable", "", slices.Concat(swapped, declared("text=exactly-once"))},

		{"no effect in a quiet window", "application-progress:no-effect-in-quiet-window", ApplicationProgress, late},
		{"a store that could not be read meanwhile", "", "", append(slices.Clone(late), "- 19000 h app-read defer=50")},
		{"a starved instance", "", "histories/application-is-starved", append(slices.Clone(late), "+ 18000 h app-starved target=application-1 defer=14000")},
		{"an application that stops for good", "no-lost-effects:inconclusive no-repeated-effects:inconclusive application-progress:application-stopped-working", "",
			append(slices.Clone(held), "- 20500 h app-effect id=producer-1-7")},

		{"a slow start long ago", "application-progress:no-effect-in-quiet-window", "", barelyLate},
		{"a slow start after a restart", "", "", append(slices.Clone(barelyLate), "+ 1999 h app-started target=application-1 try=2")},
		{"newest inputs without effects, and no backlog", "no-lost-effects:inconclusive application-progress:application-stopped-working", "",
			[]string{"- 902 h app-effect id=producer-1-5", "- 2500 h app-effect id=producer-1-6", "- 20500 h app-effect id=producer-1-7", "- 19000 h app-read defer=50"}},
		{"an input that stays in the broker", "no-lost-effects:input-stranded no-repeated-effects:inconclusive", "",
			append(slices.Clone(lost), "- 40000 h app-final", "+ 40000 h app-final size=1 defer=19000")},
		{"an input whose lease may not have ended", "no-lost-effects:inconclusive no-repeated-effects:inconclusive", "",
			append(slices.Clone(lost), "- 40000 h app-final", "+ 40000 h app-final size=1 defer=9000")},

		{"no recovery", "application-progress:application-stopped-working", "", slices.Concat(stall(""), served)},
		{"no recovery of the broker either", "application-progress:inconclusive", "", stall("")},
		{"no recovery without CPU", "application-progress:inconclusive", "", slices.Concat(stall(""), served, []string{"+ 18000 h app-starved target=application-1 defer=14000"})},
		{"no recovery on a machine that stands still", "application-progress:inconclusive", "", silent},
		{"no recovery while the clock jumps", "application-progress:application-stopped-working", "", slices.Concat(silent, skipping)},
		{"no recovery without CPU while the clock jumps", "application-progress:inconclusive", "",
			slices.Concat(silent, skipping, []string{"+ 18000 h app-starved target=application-1 defer=14000"})},
		{"a machine that stands still after the last jump", "application-progress:inconclusive", "",
			slices.Concat(silent, skipping, []string{"+ 2700 h app-clock defer=1000 text=peer"})},
		{"a machine that stands still in a wait that was cut", "application-progress:inconclusive", "",
			slices.Concat(silent, skipping, []string{"+ 19050 h app-wait-cut pos=recovery"})},
		{"no recovery as far as the store could be read", "application-progress:inconclusive", "", slices.Concat(stall(""), served, []string{"- 19000 h app-read defer=50"})},
		{"a store that cannot start", "application-progress:application-stopped-working", "", slices.Concat(stall(""), served, exits("application-db-1"))},
		{"a crash loop beside a slow store", "application-progress:application-stopped-working", "", slices.Concat(stall(""), served, exits("application-1"))},
		{"a crash loop without a broker", "application-progress:inconclusive", "", slices.Concat(stall(""), exits("application-1"))},
		{"no recovery of one instance", "application-progress:instance-stopped-working", "", slices.Concat(stall(second), served)},
		{"an instance that never works alone", "", "", slices.Concat(stall(second), served, []string{"+ 19400 h app-dependent" + second})},

		{"effects that cannot be read", strings.Join(ofApplications, ":inconclusive ") + ":inconclusive", "",
			append(slices.Clone(lost), "- 40000 h app-final", "+ 40000 h app-unreadable text=locked")},
	} {
		t.Run(test.name, func(t *testing.T) {
			events := applicationRun.edit(t, test.edits...).events(t)
			if test.saved != "" {
				events = asSaved(t, test.saved, events)
			}
			v := verdictOf(t, applicationConfig(), events)
			var got []string
			for _, slug := range ofApplications {
				if p := v.property(t, slug); p.Total == 1 {
					got = append(got, slug+":"+p.Violations[0].Code)
				} else if p.Status != Pass {
					got = append(got, slug+":"+string(p.Status))
				}
			}
			if strings.Join(got, " ") != test.want {
				t.Errorf("got %q, want %q: %s", got, test.want, explain(v))
			}
		})
	}
}

func TestApplicationWithoutAnyEffectIsInconclusive(t *testing.T) {
	events := slices.DeleteFunc(applicationRun.events(t), func(e history.Event) bool { return e.What == history.NoteEffect })
	v := verdictOf(t, applicationConfig(), number(events))
	for _, slug := range ofApplications {
		if p := v.property(t, slug); p.Status != Inconclusive || !strings.Contains(p.Reason, "no effect was found") {
			t.Errorf("%s is %s: %s", slug, p.Status, p.Reason)
		}
	}
}

func TestARunThatEndsEarlyNamesAnInputWithoutAnEffect(t *testing.T) {
	events := applicationRun.edit(t, "- 900 h app-effect id=producer-1-2", "- 20500 h app-effect id=producer-1-7", "- 40000 h app-final").events(t)
	const want = "1 acked input had no effect although later ones had, such as producer-1-2"
	if got := verdictOf(t, applicationConfig(), events).property(t, NoLostEffects).Reason; !strings.Contains(got, want) {
		t.Errorf("the reason is %q", got)
	}
}

func TestLossThatATrialWasAimedAtComesFirstAndNamesIt(t *testing.T) {
	events := applicationRun.edit(t, "- 900 h app-effect id=producer-1-2", "- 901 h app-effect id=producer-1-3",
		"+ 350 h app-trial", "+ 510 h app-struck try=2 pos=kill/second id=producer-1-3 text=crash").events(t)
	list := verdictOf(t, applicationConfig(), events).property(t, NoLostEffects).Violations
	if len(list) != 2 || list[0].Headline != "crash loses input producer-1-3" || list[1].Headline != "input producer-1-2 is lost after crash" || list[0].Trial != "kill/second" || list[1].Trial != "kill/second" {
		t.Errorf("got %+v", list)
	}
}

func TestRepeatIsNotBlamedOnATrialThatTheInputSurvived(t *testing.T) {
	events := applicationRun.edit(t, "- 900 h app-effect id=producer-1-2", "+ 350 h app-trial", "+ 420 h app-struck try=1 pos=kill/first id=producer-1-2",
		"+ 1000 h app-checked", "+ 4000 h app-read", "+ 5000 h app-effect id=producer-1-2", "+ 6000 h app-trial", "+ 6100 h app-struck try=2 pos=kill/second", "+ 7000 h app-effect id=producer-1-2").events(t)
	if list := verdictOf(t, applicationConfig(), events).property(t, NoRepeatedEffects).Violations; len(list) != 1 || list[0].Trial != "kill/second" {
		t.Errorf("got %+v", list)
	}
}

func TestInputThatAnAPIAcceptsDoesNotContradictAKillOfTheBroker(t *testing.T) {
	const outage script = `
		0 h app text=at-least-once
		100 h fault kill broker-1 effective 1
		3000 p1 attempt 1
		3001 p1 ack 1
		9000 h fault kill broker-1 ended 1`
	for want, cfg := range []Config{{Producers: []string{"producer-1"}}, applicationConfig()} {
		c := New(cfg)
		for _, e := range outage.events(t) {
			if err := c.Observe(&e); err != nil {
				t.Fatal(err)
			}
		}
		if got := c.ContradictedFaults(); len(got) != want {
			t.Errorf("with %d channels of Pestle's own, the faults %v are contradicted", len(cfg.Streams), got)
		}
	}
}
