package durability

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	PerformIfChild()
	os.Exit(m.Run())
}

// Otherwise a case could show its loss although the implementation had lost nothing.
func TestWithoutAPowerLossEveryClaimHolds(t *testing.T) {
	for _, c := range Cases() {
		if c.Has(FailedFsync) || c.Has(WriteDirect) || c.Has(SyncFileSystem) { // these need a file system of their own
			continue
		}
		dir := t.TempDir()
		WriteInitial(t, dir)
		c.Run(t, dir)
		files := Read(t, dir)
		for _, claim := range []claim{c.survives, c.atRisk} {
			if claim.holds != nil && !claim.holds(files) {
				t.Errorf("%s: %s is missing from %v", c.Name, claim.what, files)
			}
		}
	}
}
