package core

import (
	"fmt"
	"strings"
	"testing"

	"pestle/broker/step"
)

// With this base, a window has at most 16 KiB, and all of them together can grow by 256 KiB.
const baseWindow, windowBody = 1 << 10, 200

func newWindowRig(t *testing.T) *rig {
	return newRig(t, step.Config{FileSize: 1 << 20, Thresholds: step.Thresholds{OutputWindow: baseWindow}})
}

// stream publishes enough for the largest window, in rounds. The consumers finish their messages if asked to.
func (r *rig) stream(finish bool, consumers ...*connection) {
	p := r.dial()
	for range 6 {
		for range 100 {
			p.Publish("t", []byte(strings.Repeat("x", windowBody)))
		}
		r.settle()
		for _, cl := range consumers {
			for _, n := range cl.deliveries() {
				if finish {
					cl.Finish(n.ID)
				}
			}
		}
		r.settle()
	}
}

// heldOnceStuck makes the consumers stop reading, and returns the output that the node then holds for them.
func (r *rig) heldOnceStuck(consumers ...*connection) (bytes int64) {
	for _, cl := range consumers {
		cl.stuck = true
	}
	r.stream(false)
	for _, cl := range consumers {
		bytes += r.core.UnsentBytes(cl.id)
	}
	if wrong := r.core.Miscounted(); wrong != "" {
		r.t.Error(wrong)
	}
	return bytes
}

func TestWindowGrowsOnlyWhileItsClientFinishesMessages(t *testing.T) {
	for name, x := range map[string]struct {
		finishes bool
		idle     int64
		want     int64
	}{
		"a fast client":                     {finishes: true, want: 16 * baseWindow},
		"a client whose socket buffers all": {finishes: false, want: baseWindow},
		"a client that was fast":            {finishes: true, idle: second, want: baseWindow},
	} {
		r := newWindowRig(t)
		cl := r.consumer("t", "ch", 2500)
		r.stream(x.finishes, cl)
		r.pass(x.idle)
		if held := r.heldOnceStuck(cl); held < x.want || held > x.want+2*windowBody {
			t.Errorf("%s holds %d bytes, want %d and at most one message", name, held, x.want)
		}
	}
}

func TestWindowsShareOneBudget(t *testing.T) {
	r := newWindowRig(t)
	var consumers []*connection
	for i := range 30 {
		consumers = append(consumers, r.consumer("t", fmt.Sprint("c", i), 2500))
	}
	r.stream(true, consumers...)
	most := int64(256*baseWindow + len(consumers)*(baseWindow+2*windowBody))
	if held := r.heldOnceStuck(consumers...); held < most*3/4 || held > most {
		t.Errorf("the consumers hold %d bytes, want nearly %d", held, most)
	}
	r.pass(second)
	late := r.consumer("t", "late", 2500)
	r.stream(true, late)
	if held := r.heldOnceStuck(late); held > 8*baseWindow+2*windowBody {
		t.Errorf("another consumer holds %d bytes, although the stuck ones still have the budget", held)
	}
	for _, cl := range consumers {
		cl.hangUp()
	}
	last := r.consumer("t", "last", 2500)
	r.stream(true, last)
	if held := r.heldOnceStuck(last); held < 16*baseWindow {
		t.Errorf("a consumer holds only %d bytes after the stuck ones have gone", held)
	}
}
