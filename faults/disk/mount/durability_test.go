//go:build linux

package mount

import (
	"os"
	"path/filepath"
	"testing"

	"pestle/faults"
	"pestle/internal/durability"
	"pestle/internal/testsize"
)

func TestMain(m *testing.M) {
	durability.PerformIfChild()
	os.Exit(m.Run())
}

func TestDurability(t *testing.T) {
	testsize.Slow(t)
	models := []string{faults.ModelTotal, faults.ModelUntorn, faults.ModelPOSIX, faults.ModelPOSIX}
	durability.Check(t, durability.FUSE, uint64(len(models)), func(t *testing.T, c durability.Case, seed uint64) durability.Files {
		m, _, dir := over(t)
		must(t, os.Remove(filepath.Join(dir, "a")))
		durability.WriteInitial(t, m.Real())
		m.TrackNames()
		if c.Has(durability.FailedFsync) {
			must(t, m.Impose(faults.Fault{Ref: 1, Kind: faults.FsyncError, Count: 1}, seed))
		}
		c.Run(t, dir)
		_, err := m.CutPower(models[seed%uint64(len(models))], seed)
		must(t, err)
		return durability.Read(t, dir)
	})
}
