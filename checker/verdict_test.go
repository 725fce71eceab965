package checker

import (
	"fmt"
	"strings"
	"testing"
)

// The run's status is the worst status of the required properties: fail, then inconclusive,
// then pass. Optional and inapplicable properties do not count.
func TestRunStatus(t *testing.T) {
	const (
		lossy  = "- 1005 o1 consume p1-4 @6" // no-data-loss fails
		asleep = "- 2000 h phase quiet"      // both liveness properties are inconclusive
		awake  = "- 6000 h phase quiet-end"
	)
	for _, test := range []struct {
		edits    []string
		required []string
		promised func(*Config)
		status   Status
	}{
		{nil, nil, nil, Pass},
		{[]string{lossy}, nil, nil, Fail},
		{[]string{asleep, awake}, nil, nil, Inconclusive},
		{[]string{lossy, asleep, awake}, nil, nil, Fail},
		{[]string{lossy}, []string{NoDataCorruption, MessageOrdering}, nil, Fail},
		{[]string{asleep, awake}, []string{ProducerProgress}, nil, Inconclusive},
		{[]string{asleep, awake}, []string{NoDataLoss}, nil, Pass},
		{[]string{lossy}, nil, func(c *Config) { c.Unpromised = map[string]string{NoDataLoss: "in memory only"} }, Pass},
		{[]string{"- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6"}, nil, func(c *Config) { c.Order = OrderNone }, Pass},
	} {
		cfg := testConfig()
		cfg.Required = test.required
		if test.promised != nil {
			test.promised(&cfg)
		}
		if v := verdictOf(t, cfg, clean.edit(t, test.edits...).events(t)); v.Status != test.status {
			t.Errorf("%q with %q required: want %s, got %s", test.edits, test.required, test.status, explain(v))
		}
	}
}

func TestUnpromisedIsNotApplicable(t *testing.T) {
	cfg := testConfig()
	cfg.Order = OrderNone
	cfg.Unpromised = map[string]string{NoDataLoss: "in memory only"}
	v := verdictOf(t, cfg, clean.edit(t, "- 1005 o1 consume p1-4 @6", "+ 1008 o1 consume p1-4 @6", "- 1006 s1 consume p1-4 @6").events(t))
	for slug, reason := range map[string]string{NoDataLoss: "in memory only", MessageOrdering: "the target does not guarantee message order"} {
		p := v.property(t, slug)
		if p.Status != NotApplicable || p.Reason != reason || p.Required || len(p.Violations) > 0 || p.Total > 0 {
			t.Errorf("%s: %+v, want not-applicable (%s)", slug, p, reason)
		}
	}
}

// Lines missing from the history could hide a violation, so the run cannot pass. The
// remaining lines are still checked.
func TestLostLinesForbidAPass(t *testing.T) {
	drop := func(s script, at int64) Verdict {
		var kept = s.events(t)
		for i := range kept {
			if kept[i].T == (at+1000)*1e6 {
				kept = append(kept[:i], kept[i+1:]...)
				break
			}
		}
		return verdictOf(t, testConfig(), kept)
	}
	v := drop(clean, 115) // Drop a finish event; the message must not count as lost.
	if want := "the history is missing 1 line: consumer-shared-2 is missing 1 line before line 4"; v.Status != Inconclusive || v.Reason != want {
		t.Errorf("without a finish: %s (%s), want inconclusive (%s)", v.Status, v.Reason, want)
	}
	v = drop(clean.edit(t, "- 1006 s1 consume p1-4 @6"), 1008) // Drop a consume event.
	if p := v.property(t, NoDataLoss); v.Status != Fail || p.Total != 1 || v.Reason == "" {
		t.Errorf("without a consume: want fail of no-data-loss and the lost line named, got %s", explain(v))
	}
}

func TestOnlyTheFirstViolationsAreKept(t *testing.T) {
	s := clean
	const phantoms = maxHeld + 7
	for i := range phantoms {
		s += script(fmt.Sprintf("\n7500 o1 consume p1-%d @%d", 1000+i, 1000+i))
	}
	c := New(testConfig())
	for _, e := range s.events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	p := c.Verdict().property(t, NoPhantomMessages)
	if len(p.Unlisted) != min(phantoms-MaxViolations, maxUnlisted) {
		t.Errorf("%d of %d violations are unlisted", len(p.Unlisted), phantoms)
	}
	if p.Total != phantoms || len(p.Violations) != MaxViolations || len(c.early.held) != maxHeld {
		t.Errorf("%d violations of %d kept and %d consumes held, want %d of %d and %d",
			len(p.Violations), p.Total, len(c.early.held), MaxViolations, phantoms, maxHeld)
	}
}

// The checker's cost stays bounded when a target duplicates one message endlessly.
func TestManyCopiesStayCheap(t *testing.T) {
	s := clean
	for i := range 3 * maxPositions {
		s += script(fmt.Sprintf("\n7500 s1 consume p1-4 @%d\n7500 s1 requeue p1-4 @%d", 1000+i, 1000+i))
	}
	c := New(testConfig())
	for _, e := range s.events(t) {
		if err := c.Observe(&e); err != nil {
			t.Fatal(err)
		}
	}
	p := c.Verdict().property(t, DeliveryGuarantee)
	m := c.run.producerByName["producer-1"].open[4]
	if p.Total != 3*maxPositions || len(m.positions) > maxPositions || len(m.deliveries) > 2*maxPositions {
		t.Errorf("%d violations, %d positions and %d deliveries kept of %d copies",
			p.Total, len(m.positions), len(m.deliveries), 3*maxPositions)
	}
}

func TestStaticCatalogAndFilesAgree(t *testing.T) {
	v := New(Config{}).Verdict()
	for i, entry := range Catalog() {
		if v.Properties[i].Slug != entry.Slug || v.Properties[i].Class != entry.Class || entry.Statement == "" || entry.Needs == "" {
			t.Errorf("catalog entry %+v does not match property %+v", entry, v.Properties[i])
		}
	}
	for i, name := range ClaimNames() {
		if v.Claims[i].Name != name {
			t.Errorf("claim %d is %s, want %s", i, v.Claims[i].Name, name)
		}
	}
}

func TestMissingSplitsTheReason(t *testing.T) {
	v := verdictOf(t, testConfig(), script("0 h phase boot").events(t))
	missing := v.Missing()
	if strings.Join(missing, "; ") != v.Reason || len(missing) != 1+len(Core())+len(ClaimNames()) {
		t.Errorf("%q is split into %q", v.Reason, missing)
	}
}

func TestAFrequentCauseDoesNotHideAnother(t *testing.T) {
	var f findings
	for range 2 * MaxViolations {
		f.add(Violation{Code: "frequent"})
	}
	f.add(Violation{Code: "rare"})
	f.add(Violation{Code: "rarer"})
	if len(f.list) != MaxViolations || f.list[MaxViolations-2].Code != "rare" || f.list[MaxViolations-1].Code != "rarer" {
		t.Errorf("kept %v", f.list)
	}
}

func TestAVerdictListsViolationsFromTheWholeRun(t *testing.T) {
	const total, stride = 1025, 40
	var f findings
	for i := range int64(total) {
		f.add(Violation{T: i, Code: "lost"})
	}
	listed, unlisted := f.sample()
	if len(listed) != MaxViolations || len(unlisted) != total-MaxViolations {
		t.Fatalf("%d violations are listed, and %d are not", len(listed), len(unlisted))
	}
	for i, v := range listed {
		want := i
		if i >= firstViolations {
			want = firstViolations - 1 + (i-firstViolations+1)*stride
		}
		if v.T != int64(want) {
			t.Errorf("entry %d is violation %d, want %d", i, v.T, want)
		}
	}
}
