package powerloss

import "testing"

// Even with many unsynced operations, a power loss must often keep all or none of them.
// Each extreme should occur for a quarter of the directory entries, file sizes and sectors.
func TestAllOrNoOperationsOftenSurvive(t *testing.T) {
	all, none := 0, 0
	for i := range uint64(4000) {
		switch (Lot{Policy: Paged, Key: 1, N: 1000}).sector(1, int64(i)*PageSize/SectorSize) {
		case 0:
			none++
		case 1000:
			all++
		}
	}
	if min(all, none) < 900 || max(all, none) > 1100 {
		t.Errorf("of 4000 parts %d keep everything and %d nothing", all, none)
	}
}
