package disk_test

import (
	"bytes"
	"testing"

	"pestle/history/random"
	"pestle/sim/internal/disk"
)

// Rehearse keeps the durable data, produces varying outcomes, and does not modify the
// original disk.
func TestRehearse(t *testing.T) {
	d := disk.New(random.New(1, "disk"), disk.Typical())
	do := func(disk.Outcome) { d.Complete() }
	do(d.Create(1, 64<<10))
	do(d.Write(1, 0, bytes.Repeat([]byte{7}, 4096)))
	do(d.Sync(1))
	do(d.Write(1, 4096, bytes.Repeat([]byte{8}, 32<<10)))
	d.Write(1, 40<<10, []byte{9}) // left in progress
	before, _ := d.Content(1)
	chance, ways := random.New(1, "rehearsal"), map[string]bool{}
	for range 20 {
		after, there := d.Rehearse(chance).Content(1)
		if !there || !bytes.Equal(after[:4096], before[:4096]) {
			t.Fatal("what was durable is gone")
		}
		ways[string(after)] = true
	}
	if len(ways) < 3 {
		t.Errorf("%d ways to lose the power", len(ways))
	}
	d.Complete()
	if after, _ := d.Content(1); !bytes.Equal(after, before) {
		t.Error("the rehearsals have changed the disk")
	}
}
