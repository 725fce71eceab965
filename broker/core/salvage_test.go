package core

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/step"
)

// salvage runs Salvage on the rig's disk and returns the surviving bodies of each topic,
// and the damage found.
func (r *rig) salvage() (left map[string][]string, damaged int, damages []string) {
	var s Salvage
	var salts []uint64
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		if salt, ok := journal.Salt(seq, r.disk[seq].cached); ok {
			salts = append(salts, salt)
		}
	}
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		s.Feed(seq, salts, r.disk[seq].cached)
	}
	left = map[string][]string{}
	for _, t := range s.Topics() {
		left[t.Name] = []string{}
		for _, m := range t.Messages {
			body := r.disk[m.Where.File].cached[m.Where.Offset : m.Where.Offset+m.Size]
			if journal.Sum(body) != m.Sum {
				damaged++
				continue
			}
			left[t.Name] = append(left[t.Name], string(body))
		}
	}
	return left, damaged, s.Damages()
}

// Wherever a journal is damaged, its intact messages can be salvaged.
func TestSalvage(t *testing.T) {
	r := newRig(t, step.Config{FileSize: 16 << 10})
	cl, p := r.consumer("t", "ch", 1), r.dial()
	r.consumer("t", "slow", 0).hangUp()
	var want []string
	for i := range 60 {
		body := fmt.Sprintf("%d %s", i, strings.Repeat("x", 500))
		p.publish("t", body)
		want = append(want, body)
	}
	for _, n := range cl.deliveries() {
		cl.Finish(n.ID) // Finish the message on only one channel.
	}
	p.publish("done", "a")
	wantBodies(t, finishAll(r.consumer("done", "ch", 1)), "a")
	r.pass(second)
	r.kill()
	left, damaged, damages := r.salvage()
	wantBodies(t, left["t"], want...)
	if len(left["done"]) > 0 || damaged > 0 || len(damages) > 0 {
		t.Errorf("of an intact journal: %v of a topic without messages, %d damaged, %v", left["done"], damaged, damages)
	}
	refused := 0
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		f := r.disk[seq]
		for at := 4; at < len(f.cached); at += 1021 {
			f.cached[at] ^= 1
			if r.tryStart() == nil {
				f.cached[at] ^= 1
				continue // The damage hit unused space or looks like a torn write.
			}
			refused++
			left, _, damages := r.salvage()
			missing := 0
			for _, body := range want {
				if !slices.Contains(left["t"], body) {
					missing++
				}
			}
			if missing > 1 || len(damages) == 0 && at > journal.FileHeaderSize {
				t.Errorf("one bit at %d of file %d costs %d messages, and it says %q", at, seq, missing, damages)
			}
			f.cached[at] ^= 1
		}
	}
	if refused < 20 {
		t.Errorf("%d damages were refused: too little was tried", refused)
	}
}

// Salvage works when the journal's only file has a damaged header, so that no other file
// can supply the salt.
func TestSalvageOfTheOnlyFileWithoutItsHeader(t *testing.T) {
	r := newRig(t, step.Config{})
	r.consumer("t", "ch", 0)
	r.dial().publish("t", "a", "b")
	r.pass(second)
	r.kill()
	if len(r.disk) != 1 {
		t.Fatalf("there are %d files", len(r.disk))
	}
	r.disk[1].cached[20] ^= 1
	if r.tryStart() == nil {
		t.Fatal("the node starts without the header of its journal")
	}
	left, _, _ := r.salvage()
	wantBodies(t, left["t"], "a", "b")

	file := r.disk[1].cached
	for at := range 4 << 10 { // Destroy everything that could reveal the salt.
		file[at] = 0xa5
	}
	for at := 4 << 10; at < len(file); at++ {
		file[at] ^= 0x5a
	}
	if _, _, damages := r.salvage(); len(damages) == 0 {
		t.Error("nothing can be read, and nobody is told")
	}
}
