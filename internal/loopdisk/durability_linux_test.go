package loopdisk

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"pestle/internal/durability"
	"pestle/internal/testsize"
)

func TestMain(m *testing.M) {
	durability.PerformIfChild()
	os.Exit(m.Run())
}

func TestDurability(t *testing.T) {
	testsize.Slow(t)
	if !Available() {
		t.Skip("needs root and loop devices")
	}
	durability.Check(t, durability.RealDisk, 1, func(t *testing.T, c durability.Case, _ uint64) durability.Files {
		initial := t.TempDir()
		durability.WriteInitial(t, initial)
		d, err := New(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		defer d.Close()
		if err := d.Load(initial); err != nil {
			t.Fatal(err)
		}
		c.Run(t, strings.Replace(d.Root(), "self", fmt.Sprint(os.Getpid()), 1))
		if err := d.CutPower(); err != nil {
			t.Fatal(err)
		}
		return durability.Read(t, d.Root())
	})
}
