package lot

import "testing"

// TestAllOrNoOperationsOftenSurvive checks that even with many pending operations, a quarter of the
// names, sizes and sectors keep all of their operations and a quarter keep none.
func TestAllOrNoOperationsOftenSurvive(t *testing.T) {
	all, none := 0, 0
	for i := range uint64(4000) {
		switch (Lot{Policy: Paged, Key: 1, N: 1000}).Sector(1, int64(i)*PageSize/SectorSize) {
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
