package reports

import (
	"strings"
	"testing"

	"pestle/checker"
	"pestle/internal/gap"
)

func TestFailedCommandIsNotBlamedOnPestleOrTheSeed(t *testing.T) {
	ended := Run{HarnessError: "the heal command of fault 1 failed, so the fault may still be active"}
	if text := Conclusion("d", ended, checker.Verdict{}, SummaryOptions{}); ended.errorHeadline() != commandHeadline || strings.Contains(text, "doctor") {
		t.Errorf("%s\n%s", ended.errorHeadline(), text)
	}
	weak := checker.Verdict{Status: checker.Inconclusive, Reason: "the command of fault 1 did not work: false failed"}
	weak.Gaps = []gap.Gap{gap.New(gap.CommandFailed, "command", weak.Reason)}
	if text := Conclusion("d", Run{}, weak, SummaryOptions{}); !strings.Contains(text, "Correct the command") {
		t.Error(text)
	}
}

func TestAdministrativeFaultsReadWell(t *testing.T) {
	for kind, want := range map[string]string{"remove": "removal of a broker (broker-2)", "topics": "change of other topics (broker-2)", "kill": "kill of broker-2"} {
		if got := (&effectiveFault{kind: kind, links: [][2]string{{"broker-2"}}}).name(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
