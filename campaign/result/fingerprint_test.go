package result

import (
	"testing"

	"pestle/checker"
	"pestle/reports"
)

const (
	formerLoss  = "acked but neither consumed nor stored after a proven drain"
	currentLoss = "acked message neither delivered nor still stored at the end of the drain"
)

func TestFingerprintKeepsItsResults(t *testing.T) {
	for sentence, want := range map[string]string{formerLoss: "139fe18d", currentLoss: "2347772a"} {
		if got := Fingerprint(checker.NoDataLoss, sentence); got != want {
			t.Errorf("%q: %s, want %s", sentence, got, want)
		}
	}
	for _, c := range checker.Causes() {
		if got := Fingerprint(c.Property, c.Text); got != c.Fingerprint {
			t.Errorf("%s: %s, want %s", c.Code, got, c.Fingerprint)
		}
	}
}

func TestRecordsOfAnyWordingAreOneFinding(t *testing.T) {
	var records []Record
	for _, v := range []Violation{{Cause: formerLoss}, {Cause: currentLoss}, {Cause: "reworded", Code: "acked-message-lost"}} {
		v.Property = checker.NoDataLoss
		line, err := AppendRecord(nil, Record{Outcome: reports.Failed, Violations: []Violation{v}})
		if err != nil {
			t.Fatal(err)
		}
		r, err := ParseRecord(line)
		if err != nil {
			t.Fatal(err)
		}
		records = append(records, r)
	}
	if got := File(records); len(got) != 1 || got[0].Code != "acked-message-lost" || len(got[0].Runs) != 3 {
		t.Errorf("filed as %+v, want one finding of three runs", got)
	}
}
