package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/services/check"
)

// trialRun has a crash that meets input 2, and a deployment that meets input 4. Inputs 3 and 5 show the
// recoveries.
const trialRun script = `
	0 h app text=at-least-once
	0 h phase warm-up
	10 h app-started target=application-1
	100 p1 attempt 1
	101 p1 ack 1
	110 h app-handled target=application-1 id=producer-1-1
	200 h app-effect id=producer-1-1
	300 h phase chaos
	1000 h app-trial pos=kill/db
	1100 p1 attempt 2
	1101 p1 ack 2
	1110 h app-handled target=application-1 id=producer-1-2
	1200 h app-struck pos=kill/db id=producer-1-2 text=crash
	1300 h app-checked
	1350 h app-effect id=producer-1-2
	1400 p1 attempt 3
	1401 p1 ack 3
	1410 h app-handled target=application-1 id=producer-1-3
	1420 h app-read
	1500 h app-effect id=producer-1-3
	1501 h app-recovered
	3000 h app-trial pos=stop/db
	3100 p1 attempt 4
	3101 p1 ack 4
	3110 h app-handled target=application-1 id=producer-1-4
	3200 h app-struck pos=stop/db id=producer-1-4 text=deployment
	3300 h app-checked
	3350 h app-effect id=producer-1-4
	3400 p1 attempt 5
	3401 p1 ack 5
	3410 h app-handled target=application-1 id=producer-1-5
	3500 h app-effect id=producer-1-5
	3501 h app-recovered
	20000 h phase heal
	20001 h phase drain
	60000 h app-final`

// verdictOfTrials checks an edited trialRun. In an edit's text, commas stand for spaces.
func verdictOfTrials(t *testing.T, edits ...string) Verdict {
	t.Helper()
	events := trialRun.edit(t, edits...).events(t)
	for i := range events {
		events[i].Text = strings.ReplaceAll(events[i].Text, ",", " ")
	}
	cfg := Config{Producers: []string{"producer-1"}, Recovery: 5e9, MsgTimeout: 3e9, Required: []string{NoLostEffects, ApplicationProgress}}
	return verdictOf(t, cfg, events)
}

// summarize returns a verdict's status, its violations, and the cells that are neither held nor untested.
func summarize(v Verdict) string {
	words := []string{string(v.Status)}
	for _, p := range v.Properties {
		for _, each := range p.Violations {
			if word := each.Code + "@" + each.FaultClass; !slices.Contains(words, word) {
				words = append(words, word)
			}
		}
	}
	for _, row := range v.Classes {
		for i, c := range []Cell{row.NoLoss, row.NoRepeat, row.Recovery} {
			if c.Status != CellHeld && c.Status != CellNotTested {
				words = append(words, fmt.Sprintf("%s/%s=%s", row.Class, []string{"loss", "repeat", "recovery"}[i], c.Status))
			}
		}
		if row.SetAside > 0 {
			words = append(words, row.Class+"/set-aside")
		}
	}
	return strings.Join(words, " ")
}

func promised(class, list string) []string {
	return []string{"+ 1 h app-promised pos=" + class + " text=" + list}
}

var (
	lostInCrash      = []string{"- 1350 h app-effect id=producer-1-2"}
	lostInDeployment = []string{"- 3350 h app-effect id=producer-1-4"}
	usualPromises    = promised("crash", "no-loss,recovery")
	crashMayLose     = promised("crash", "recovery")
	badInputMayStop  = []string{"+ 1 h app-promised pos=bad-input"}
)

// stallIn returns the edits for a third trial from which the application does not recover.
func stallIn(name string) []string {
	edits := []string{"+ 5000 h app-trial pos=" + name, "+ 5100 h app-struck text=trouble pos=" + name, "+ 5200 h app-checked", "+ 18000 h app-read", "+ 19000 h app-stalled"}
	for n := 6; n <= 8; n++ {
		edits = append(edits, fmt.Sprintf("+ %d p1 attempt %d", n*1000, n), fmt.Sprintf("+ %d p1 ack %d", n*1000+1, n))
	}
	return edits
}

var crashLoop = slices.Repeat([]string{"+ 9000 h app-exited target=application-1 text=exit,1:,bad,JSON"}, check.FailedStarts)

func TestPromisesByClass(t *testing.T) {
	var (
		onceInDeployments = promised("deployment", "no-loss,no-repeat,recovery")
		takenUpAgain      = []string{"+ 3250 h app-handled target=application-1 id=producer-1-2"}
		setAside          = []string{"+ 1360 h app-set-aside target=application-1 id=producer-1-2 peer=Redis text=failed"}
		foundAs           = func(how string) []string {
			return []string{"+ 59999 h app-located id=producer-1-2 text=jobs pos=" + how}
		}
		sentTwice   = []string{"+ 4000 p1 attempt 9", "+ 4001 p1 unknown 9 what=not-waited-for", "+ 4002 p1 attempt 9 try=2", "+ 4003 p1 ack 9 try=2", "+ 4100 h app-effect id=producer-1-9", "+ 4200 h app-effect id=producer-1-9"}
		lastOfCrash = []string{"+ 1600 p1 attempt 9", "+ 1601 p1 ack 9"}
	)
	for _, test := range []struct {
		name, want string
		edits      []string
	}{
		{"a correct service", "pass", usualPromises},
		{"a loss in each class", "fail input-without-effect@crash input-without-effect@deployment deployment/loss=violated crash/loss=violated",
			slices.Concat(usualPromises, lostInCrash, lostInDeployment)},
		{"a stored run", "fail input-without-effect@ crash/loss=violated", lostInCrash},
		{"a loss that is not promised", "pass crash/loss=violated-not-promised", slices.Concat(crashMayLose, lostInCrash)},
		{"a loss in another class", "fail input-without-effect@deployment deployment/loss=violated", slices.Concat(crashMayLose, lostInDeployment)},
		{"an input that both faults met", "fail input-without-effect@deployment deployment/loss=violated crash/loss=inconclusive",
			slices.Concat(crashMayLose, lostInCrash, takenUpAgain)},
		{"an input that still waited at the next fault", "fail input-without-effect@deployment deployment/loss=violated crash/loss=inconclusive",
			slices.Concat(crashMayLose, lastOfCrash)},
		{"the same after a wait for it", "pass crash/loss=violated-not-promised", slices.Concat(crashMayLose, lastOfCrash, []string{"+ 2900 h app-drained"})},
		{"an untraced input whose companion waited", "fail input-without-effect@deployment deployment/loss=violated crash/loss=inconclusive",
			slices.Concat(crashMayLose, lostInCrash, []string{"+ 20 h app-untraced", "+ 1150 p1 attempt 9", "+ 1151 p1 ack 9", "+ 3360 h app-effect id=producer-1-9"})},
		{"a loss while a check stops an instance", "fail input-without-effect@deployment deployment/loss=violated crash/loss=inconclusive",
			slices.Concat(crashMayLose, lastOfCrash, []string{"+ 1700 h fault stop application-2 effective 7", "+ 1800 h fault stop application-2 ended 7", "+ 2900 h app-drained"})},
		{"a loss before any fault", "fail input-without-effect@", slices.Concat(crashMayLose, []string{"- 200 h app-effect id=producer-1-1", "+ 150 p1 attempt 9", "+ 151 p1 ack 9", "+ 250 h app-effect id=producer-1-9"})},

		{"a silence that was cut short", "pass silent-peer/recovery=inconclusive", []string{
			"+ 5000 h app-trial pos=silence/db", "+ 5100 h app-struck pos=silence/db", "+ 5200 h app-wait-cut pos=recovery", "+ 5300 h app-checked", "+ 5400 h app-recovered",
		}},

		{"a repeat without a promise", "pass crash/repeat=violated-not-promised", []string{"+ 1360 h app-effect id=producer-1-2"}},
		{"a repeat of a crash that is delivered during a deployment", "pass crash/repeat=violated-not-promised",
			slices.Concat(onceInDeployments, takenUpAgain, []string{"+ 3360 h app-effect id=producer-1-2"})},
		{"a repeat of an input that was sent twice on purpose", "pass", slices.Concat(onceInDeployments, sentTwice)},
		{"a third effect of that input", "fail effect-repeated@deployment deployment/repeat=violated", slices.Concat(onceInDeployments, sentTwice, []string{"+ 4300 h app-effect id=producer-1-9"})},
		{"a repeat of a deployment", "fail effect-repeated@deployment deployment/repeat=violated", slices.Concat(onceInDeployments, []string{"+ 3360 h app-effect id=producer-1-4"})},
		{"a deployment that repeats finished work", "fail effect-repeated@deployment deployment/repeat=violated", slices.Concat(onceInDeployments, []string{"+ 3360 h app-effect id=producer-1-3"})},
		{"a third effect in a deployment", "fail effect-repeated@deployment deployment/repeat=violated crash/repeat=inconclusive",
			slices.Concat(onceInDeployments, takenUpAgain, []string{"+ 3360 h app-effect id=producer-1-2", "+ 3370 h app-effect id=producer-1-2"})},

		{"an input that is set aside", "pass crash/set-aside", slices.Concat(usualPromises, lostInCrash, setAside)},
		{"a dead letter", "pass crash/set-aside", slices.Concat(usualPromises, lostInCrash, foundAs("failed"))},
		{"a dead letter against a promise", "fail input-set-aside@crash crash/loss=violated crash/set-aside",
			slices.Concat(promised("crash", "no-loss,no-dead-letter"), lostInCrash, setAside)},
		{"an input in a queue", "fail input-stranded@crash crash/loss=violated", slices.Concat(usualPromises, lostInCrash, setAside, foundAs("queued"))},
		{"the same after a short wait", "inconclusive crash/loss=inconclusive", slices.Concat(usualPromises, lostInCrash, foundAs("queued"), []string{"+ 59000 h app-wait-cut pos=drain"})},
		{"a record without a queue", "fail input-without-effect@crash crash/loss=violated", slices.Concat(usualPromises, lostInCrash, foundAs("recorded"))},

		{"a stall", "fail application-stopped-working@silent-peer silent-peer/loss=inconclusive silent-peer/recovery=violated", slices.Concat(usualPromises, stallIn("silence/db"))},
		{"a hang", "fail waits-on-silent-connection@silent-peer silent-peer/recovery=violated",
			slices.Concat(usualPromises, []string{"+ 5000 h app-trial pos=silence/db", "+ 5100 h app-struck pos=silence/db", "+ 9000 h app-hung", "+ 9100 h app-recovered"})},
		{"a crash loop after a malformed input", "fail application-stopped-working@bad-input bad-input/loss=inconclusive bad-input/recovery=violated",
			slices.Concat(usualPromises, stallIn("input/empty"), crashLoop)},
		{"the same without a promise", "pass bad-input/loss=inconclusive bad-input/recovery=violated-not-promised", slices.Concat(badInputMayStop, stallIn("input/empty"), crashLoop)},
		{"a loss before that crash loop", "fail input-without-effect@crash crash/loss=violated bad-input/loss=inconclusive bad-input/recovery=violated-not-promised",
			slices.Concat(usualPromises, badInputMayStop, lostInCrash, []string{"+ 4900 h app-drained"}, stallIn("input/empty"), crashLoop)},
		{"the same with messages behind the loop", "fail input-without-effect@crash crash/loss=violated bad-input/loss=inconclusive bad-input/recovery=violated-not-promised",
			slices.Concat(usualPromises, badInputMayStop, lostInCrash, []string{"+ 4900 h app-drained", "+ 4901 h app-backlog", "- 60000 h app-final", "+ 60000 h app-final size=4"}, stallIn("input/empty"), crashLoop)},
		{"the same without a wait for it", "inconclusive crash/loss=inconclusive bad-input/loss=inconclusive bad-input/recovery=violated-not-promised",
			slices.Concat(usualPromises, badInputMayStop, lostInCrash, stallIn("input/empty"), crashLoop)},
		{"a crash loop that began before its trial", "fail application-stopped-working@ bad-input/loss=inconclusive bad-input/recovery=inconclusive",
			slices.Concat(usualPromises, stallIn("input/empty"), crashLoop, slices.Repeat([]string{"+ 4000 h app-exited target=application-1"}, check.FailedStarts))},
		{"an effect of a malformed input", "pass bad-input/recovery=inconclusive", []string{"+ 5000 h app-trial pos=input/empty", "+ 5100 h app-struck pos=input/empty", "+ 5200 h app-effect text=NULL"}},
	} {
		t.Run(test.name, func(t *testing.T) {
			if got := summarize(verdictOfTrials(t, test.edits...)); got != test.want {
				t.Errorf("got  %s\nwant %s", got, test.want)
			}
		})
	}
}

func TestClassWithoutAFaultIsNotTested(t *testing.T) {
	for _, row := range verdictOfTrials(t, "+ 5000 h app-trial pos=outage/short", "+ 5100 h app-missed pos=outage/short").Classes {
		want := Cell{Status: CellNotTested, Promised: true}
		if row.Class == "crash" || row.Class == "deployment" {
			want = Cell{Status: CellHeld, Promised: true, Faults: 1}
		}
		if row.NoLoss != want || row.Recovery != want {
			t.Errorf("got %+v, want %+v", row, want)
		}
	}
}

func TestLossThatIsNotPromisedIsCountedAndQuoted(t *testing.T) {
	v := verdictOfTrials(t, slices.Concat(crashMayLose, lostInCrash)...)
	if got := v.property(t, NoLostEffects).Obligations.Excused["not-promised"]; got != 1 {
		t.Errorf("%d obligations are excused", got)
	}
	if len(v.Tolerated) != 1 || v.Tolerated[0].Example.Headline != "crash loses input producer-1-2" {
		t.Errorf("got %+v", v.Tolerated)
	}
}

func TestInputIsCalledLostOnlyIfItsQueueIsVisible(t *testing.T) {
	v := verdictOfTrials(t, append(slices.Clone(lostInCrash), "- 60000 h app-final", "+ 60000 h app-final text=unknown")...)
	if got := v.property(t, NoLostEffects).Violations[0].Headline; got != "crash leaves input producer-1-2 without an effect" {
		t.Errorf("got %q", got)
	}
}

func TestCrashLoopIsNamedWithItsExit(t *testing.T) {
	v := verdictOfTrials(t, slices.Concat(stallIn("outage/short"), crashLoop)...).property(t, ApplicationProgress).Violations[0]
	if v.Headline != "the process application-1 is in a crash loop after trouble" || !strings.HasSuffix(v.Detail, "exit 1: bad JSON") {
		t.Errorf("got %+v", v)
	}
}

func TestListedFaultsHaveClasses(t *testing.T) {
	lost := "- 900 h app-effect id=producer-1-2"
	stop := []string{"+ 1000 h fault stop application-1 effective 2", "+ 1100 h fault stop application-1 ended 2"}
	for want, edits := range map[string][]string{
		"crash/loss=violated-not-promised":                 {lost},
		"deployment/loss=violated crash/loss=inconclusive": append([]string{lost}, stop...),
		"outage/loss=violated":                             {lost, "+ 2 h app-store target=application-1"},
	} {
		events := applicationRun.edit(t, append(edits, crashMayLose...)...).events(t)
		if got := summarize(verdictOf(t, applicationConfig(), events)); !strings.HasSuffix(got, " "+want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFingerprintWithoutAClassCoversEveryClass(t *testing.T) {
	const released = "4363f891"
	plain := IdentifyCause(NoLostEffects, check.CauseNoEffect, "")
	crash, outage := plain.After("crash").Fingerprint, plain.After("outage").Fingerprint
	for _, c := range []struct {
		named, found string
		want         bool
	}{
		{released, released, true}, {released, crash, true}, {crash, crash, true},
		{crash, outage, false}, {crash, released, false}, {"f0cc505b", crash, false},
	} {
		if got := Covers(c.named, c.found); got != c.want {
			t.Errorf("Covers(%s, %s) = %v", c.named, c.found, got)
		}
	}
	if crash != "f4d40e01" {
		t.Errorf("the fingerprint of a loss after a crash has changed to %s", crash)
	}
}

func TestARepeatBeforeAnyFaultIsTheFirstExample(t *testing.T) {
	inCrash := []string{"- 0 h app text=at-least-once", "+ 0 h app text=exactly-once", "+ 1360 h app-effect id=producer-1-2"}
	for name, test := range map[string]struct {
		edits []string
		want  string
	}{
		"only in a crash":     {nil, "crash repeats the effect of input producer-1-2"},
		"also in the warm-up": {[]string{"+ 250 h app-effect id=producer-1-1"}, "input producer-1-1 has its effect again, before any fault"},
	} {
		t.Run(name, func(t *testing.T) {
			verdict := verdictOfTrials(t, slices.Concat(inCrash, test.edits)...)
			i := slices.IndexFunc(verdict.Properties, func(p Property) bool { return p.Slug == NoRepeatedEffects })
			if got := verdict.Properties[i].Violations[0].Headline; got != test.want {
				t.Errorf("got  %q\nwant %q", got, test.want)
			}
		})
	}
}

func TestAStoreIsBlamedOnlyForAnInputThatNeverLeftIt(t *testing.T) {
	storeCrash := slices.Concat(usualPromises, []string{
		"+ 2 h app-store target=application-mqtt-1",
		"+ 5000 h app-trial pos=outage/mqtt", "+ 7200 h app-struck pos=outage/mqtt", "+ 7300 h app-checked",
		"+ 7400 p1 attempt 7", "+ 7401 p1 ack 7", "+ 7500 h app-effect id=producer-1-7", "+ 7501 h app-recovered",
	})
	fault := func(kind string) []string {
		return []string{"+ 5200 h fault " + kind + " application-mqtt-1 effective 7", "+ 7100 h fault " + kind + " application-mqtt-1 ended 7"}
	}
	ackedBefore := []string{"+ 5100 p1 attempt 6", "+ 5101 p1 ack 6"}
	const byStore, byService = "fail input-lost-in-store@outage outage/loss=violated", "fail input-without-effect@outage outage/loss=violated"
	for name, test := range map[string]struct {
		want  string
		edits []string
	}{
		"acked before the crash":       {byStore, slices.Concat(fault("kill"), ackedBefore)},
		"an instance has had it":       {byService, slices.Concat(fault("kill"), ackedBefore, []string{"+ 5110 h app-handled target=application-1 id=producer-1-6"})},
		"an instance may have had it":  {byService, slices.Concat(fault("kill"), ackedBefore, []string{"+ 20 h app-untraced"})},
		"sent after the crash":         {byService, slices.Concat(fault("kill"), []string{"+ 5300 p1 attempt 6", "+ 5301 p1 ack 6"})},
		"acked by the restarted store": {byService, slices.Concat(fault("kill"), []string{"+ 5100 p1 attempt 6", "+ 7150 p1 ack 6"})},
		"the store stopped gracefully": {byService, slices.Concat(fault("stop"), ackedBefore)},
	} {
		if got := summarize(verdictOfTrials(t, slices.Concat(storeCrash, test.edits)...)); got != test.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, test.want)
		}
	}
}
