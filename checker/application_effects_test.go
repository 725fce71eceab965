package checker

import (
	"slices"
	"strings"
	"testing"
)

// twoEffectsRun is a passing run of an application that writes a row exactly once, and sends a mail at
// least once. A crash hits the second input.
const twoEffectsRun script = `
	0 h app text=exactly-once
	0 h app-effect-name peer=row text=exactly-once
	0 h app-effect-name peer=mail text=at-least-once
	0 h phase warm-up
	10 h app-started target=application-1
	100 p1 attempt 1
	101 p1 ack 1
	200 h app-effect id=producer-1-1 peer=row
	201 h app-effect id=producer-1-1 peer=mail
	300 h phase chaos
	350 h app-trial pos=kill/2 text=crash channel=crash
	400 p1 attempt 2
	401 p1 ack 2
	410 h app-struck pos=kill/2 text=crash channel=crash id=producer-1-2
	900 h app-effect id=producer-1-2 peer=row
	901 h app-effect id=producer-1-2 peer=mail
	20000 h app-checked
	20100 p1 attempt 3
	20101 p1 ack 3
	20200 h app-effect id=producer-1-3 peer=mail
	20201 h app-effect id=producer-1-3 peer=row
	20300 h app-recovered
	20400 h phase drain
	40000 h app-final
	40001 h phase verify
	40002 h phase end`

func withoutConsumers() Config {
	cfg := applicationConfig()
	cfg.Streams = nil
	return cfg
}

func TestAViolationNamesItsEffect(t *testing.T) {
	const (
		noRow  = "- 900 h app-effect id=producer-1-2 peer=row"
		noMail = "- 901 h app-effect id=producer-1-2 peer=mail"
	)
	overdue := []string{"+ 19000 h app-read", "+ 19001 h app-overdue id=producer-1-2"}
	for name, test := range map[string]struct {
		edits []string
		want  string // the code, the effect and the headline of each violation
	}{
		"both effects":    {nil, ""},
		"a lost mail":     {[]string{noMail}, "input-without-effect [mail] crash loses the effect mail of input producer-1-2"},
		"a lost input":    {[]string{noRow, noMail}, "input-without-effect [row mail] crash loses input producer-1-2"},
		"a repeated mail": {[]string{"+ 950 h app-effect id=producer-1-2 peer=mail"}, ""},
		"a repeated row":  {[]string{"+ 950 h app-effect id=producer-1-2 peer=row"}, "effect-repeated [row] crash repeats the effect row of input producer-1-2"},
		"two mails are no row": {
			[]string{noRow, "+ 950 h app-effect id=producer-1-2 peer=mail"}, "input-without-effect [row] crash loses the effect row of input producer-1-2",
		},
		"a mail that is overdue, and comes later": {
			slices.Concat(overdue, []string{noMail, "+ 20150 h app-effect id=producer-1-2 peer=mail"}),
			"input-without-effect [mail] crash loses the effect mail of input producer-1-2",
		},
		"a row that disappears": {
			[]string{"+ 39999 h app-effect-gone id=producer-1-1 peer=row"}, "effect-disappeared [row] the effect row of input producer-1-1 disappears after crash",
		},
		"a mail without an input": {
			[]string{"+ 950 h app-effect id=producer-1-9 peer=mail"}, "effect-without-input [mail] the application had the effect mail without a valid input",
		},
		"a row of a refused input": {
			[]string{"+ 20250 p1 attempt 4", "+ 20251 p1 fail 4", "+ 20252 h app-effect id=producer-1-4 peer=row"},
			"effect-of-refused-input [row] the application had the effect row without a valid input",
		},
	} {
		t.Run(name, func(t *testing.T) {
			v := verdictOf(t, withoutConsumers(), twoEffectsRun.edit(t, test.edits...).events(t))
			var got []string
			for _, slug := range ofApplications {
				for _, each := range v.property(t, slug).Violations {
					got = append(got, each.Code+" ["+each.Effect+"] "+each.Headline)
				}
			}
			if strings.Join(got, "; ") != test.want {
				t.Errorf("got %q, want %q: %s", got, test.want, explain(v))
			}
		})
	}
}

func TestAnEffectThatIsNeverFoundIsNamedAndViolatesNothing(t *testing.T) {
	run := twoEffectsRun.edit(t, "- 201 h app-effect id=producer-1-1 peer=mail", "- 901 h app-effect id=producer-1-2 peer=mail", "- 20200 h app-effect id=producer-1-3 peer=mail")
	p := verdictOf(t, withoutConsumers(), run.events(t)).property(t, NoLostEffects)
	if p.Status != Inconclusive {
		t.Errorf("the status is %s", p.Status)
	}
	if !strings.Contains(p.Reason, "no input had the effect mail") {
		t.Errorf("the reason is %q", p.Reason)
	}
}
