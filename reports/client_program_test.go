package reports

import (
	"strings"
	"testing"

	"pestle/checker"
)

func summaryOfClientRun(t *testing.T, run Run, v checker.Verdict) string {
	t.Helper()
	var text strings.Builder
	if err := WriteSummary(&text, "", run, v, SummaryOptions{}); err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(text.String()), " ")
}

func TestClientProgramIsBlamedOnlyForWhatItCanCause(t *testing.T) {
	for _, c := range []struct {
		slug, code      string
		nothing, blamed bool
		hint            string
	}{
		{slug: checker.NoDataLoss, blamed: true, hint: "acknowledges a send only after"},
		{slug: checker.NoDataLoss, nothing: true, blamed: true, hint: "delivered no message"},
		{slug: checker.DeliveryGuarantee, code: "refused-message-appeared", blamed: true, hint: "says refused only"},
		{slug: checker.Drain, blamed: true},
		{slug: checker.ComesBack, nothing: true},
	} {
		text := summaryOfClientRun(t, Run{Client: &ClientProgram{Command: "c", DeliveredNothing: c.nothing}}, checker.Verdict{Status: checker.Fail,
			Properties: []checker.Property{{Slug: c.slug, Status: checker.Fail, Total: 1, Violations: []checker.Violation{{Code: c.code}}}}})
		if strings.Contains(text, "may be at fault") != c.blamed || !strings.Contains(text, c.hint) {
			t.Errorf("%+v: %s", c, text)
		}
	}
}

func TestPassShowsItsWarningsAndThatSideEffectsWereNotChecked(t *testing.T) {
	const limit, warning = "Side effects were not checked", "broker-1 was slow."
	pass := checker.Verdict{Status: checker.Pass}
	if text := summaryOfClientRun(t, Run{Client: &ClientProgram{Command: "c"}, Warnings: []string{warning}}, pass); !strings.Contains(text, limit) || !strings.Contains(text, warning) {
		t.Error(text)
	}
	if text := summaryOfClientRun(t, Run{}, pass); strings.Contains(text, limit) {
		t.Error(text)
	}
}
