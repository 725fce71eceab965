package disk

import (
	"errors"
	"testing"

	"pestle/history/random"
)

func TestCapacityLimitsTheSumOfAllFiles(t *testing.T) {
	d := New(random.New(1, "disk"), Options{})
	d.SetCapacity(100)
	first, second := d.Link(1), d.Link(2)
	if _, err := d.Extend(first, 70); err != nil {
		t.Fatal(err)
	}
	if d.Free() != 30 {
		t.Errorf("%d bytes are free, want 30", d.Free())
	}
	if _, err := d.Extend(second, 31); !errors.Is(err, ErrNoSpace) {
		t.Errorf("an extension beyond the capacity gives %v", err)
	}
	if _, _, err := d.WriteAt(second, 0, make([]byte, 31)); !errors.Is(err, ErrNoSpace) {
		t.Errorf("a write beyond the capacity gives %v", err)
	}
	if _, _, err := d.WriteAt(first, 0, make([]byte, 100)); err != nil {
		t.Errorf("a write up to the capacity gives %v", err)
	}
	d.Unlink(1)
	if _, err := d.Extend(second, 100); err != nil || d.Used() != 100 {
		t.Errorf("after a removal, an extension gives %v, and %d bytes are used", err, d.Used())
	}
}
