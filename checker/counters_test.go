package checker

import (
	"slices"
	"testing"
)

// The code of a released counter never changes, even if all labels are reworded.
func TestStaticReleasedCountersKeepTheirCodes(t *testing.T) {
	reworded := Counters()
	for i := range reworded {
		reworded[i].Label = "in other words: " + reworded[i].Label
	}
	rows := releasedRows(t, "released-counters.tsv", 2)
	if len(rows) != len(reworded) {
		t.Errorf("testdata/released-counters.tsv has %d counters, Counters has %d", len(rows), len(reworded))
	}
	for _, row := range rows {
		slug, code := row[0], row[1]
		p := Property{Slug: slug, Counters: counts{code: 7}}
		if got := p.countsIn(reworded); len(got) != 1 || got[0].Code != code || got[0].Label == code || p.Count(code) != 7 {
			t.Errorf("%+v is read as %+v, want the code %q", p, got, code)
		}
	}
}

func TestStaticEveryReportedCounterIsListed(t *testing.T) {
	for _, p := range verdictOf(t, testConfig(), clean.events(t)).Properties {
		for _, c := range p.Counts() {
			if c.Label == c.Code && !slices.Contains(Counters(), c.Counter) {
				t.Errorf("%s reports the counter %q, which Counters does not list", p.Slug, c.Code)
			}
		}
	}
}

func TestOvertakenMessageIsCountedUntilDelivered(t *testing.T) {
	const overtaken script = `
		0   h  phase boot
		100 p1 attempt 1
		101 p1 ack 1
		110 p1 attempt 2
		111 p1 ack 2
		120 o1 consume p1-2 @2`
	for want, s := range []script{overtaken.edit(t, "+ 130 o1 consume p1-1 @1"), overtaken} {
		if got := verdictOf(t, testConfig(), s.events(t)).property(t, NoDataLoss).Counters["messages-passed-over"]; got != int64(want) {
			t.Errorf("%d messages are passed over, want %d", got, want)
		}
	}
}
