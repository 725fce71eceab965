package archive

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/campaign/result"
	"pestle/checker"
	"pestle/reports"
)

func failing(cause, code string) result.Record {
	return result.Record{Outcome: reports.Failed, Violations: []result.Violation{{Property: checker.NoDataLoss, Cause: cause, Code: code}}}
}

// A failure must still count as one finding after a release rewords the description of its
// cause. This holds whether the old runs are still on disk or only in the database.
func TestARewordedCauseIsOneFinding(t *testing.T) {
	const formerSentence = "acked but neither consumed nor stored after a proven drain"
	for _, onlyRows := range []bool{false, true} {
		folder := t.TempDir()
		a := opened(t, folder)
		writeCampaign(t, filepath.Join(folder, "old"), 10, failing(formerSentence, ""))
		if onlyRows {
			if err := a.Take(folder); err != nil {
				t.Fatal(err)
			}
			if _, err := a.db.Exec(`UPDATE met SET fingerprint = '139fe18d'; UPDATE finding SET fingerprint = '139fe18d', cause = ?`, formerSentence); err != nil {
				t.Fatal(err)
			}
			if err := os.RemoveAll(filepath.Join(folder, "old")); err != nil {
				t.Fatal(err)
			}
		}
		writeCampaign(t, filepath.Join(folder, "new"), 20, failing("any other words", "acked-message-lost"))
		if err := a.Take(folder); err != nil {
			t.Fatal(err)
		}
		lines, err := a.Lines()
		if err != nil {
			t.Fatal(err)
		}
		if f := lines[0].Findings; len(f) != 1 || f[0].Fingerprint != "2347772a" || f[0].Code != "acked-message-lost" || f[0].State != Ongoing || f[0].Met != 2 {
			t.Errorf("only rows %t: %+v, want one ongoing finding 2347772a", onlyRows, f)
		}
		changes, err := a.Compare("old", "new")
		if err != nil || len(changes[0].Findings) != 1 {
			t.Errorf("only rows %t: compared %+v, error %v", onlyRows, changes, err)
		}
	}
}
