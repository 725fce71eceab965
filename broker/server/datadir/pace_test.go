package datadir

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestAFileIsFilledSlowlyOnlyWhileThereIsTime(t *testing.T) {
	const size = 8*pacedBlock + 1
	for name, c := range map[string]struct {
		meanwhile func(*Disk) // runs during the second pause
		pauses    time.Duration
	}{
		"nothing happens":        {func(*Disk) {}, 9},
		"the file is needed":     {func(d *Disk) { d.PaceCreation(false) }, 2},
		"the journal grows fast": {func(d *Disk) { d.written.Add(size / 4) }, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := New(osDir(t.TempDir()), nil)
			defer func() { _ = d.Close() }()
			d.PaceCreation(true)
			time.AfterFunc(3*pacedRest/2, func() { c.meanwhile(d) })
			began := time.Now()
			if err := d.Create(1, size); err != nil {
				t.Fatal(err)
			}
			if got, err := d.file(1).Size(); err != nil || got != size || time.Since(began) != c.pauses*pacedRest {
				t.Errorf("%s: %d bytes after %v (%v), want %d after %d pauses", name, got, time.Since(began), err, size, c.pauses)
			}
		})
	}
}
