package disk

import (
	"bytes"
	"slices"
	"testing"

	"pestle/history/random"
)

func TestAMirrorFollowsADiskAndItsRehearsals(t *testing.T) {
	for seed := range uint64(30) {
		chance := random.New(seed, "mirror")
		d, stranger := instant(seed), instant(seed+100)
		var m Mirror
		previous := d.Durable()
		follow := func(d *Disk) {
			t.Helper()
			version, want := m.Version, d.Durable()
			if m.Update(d); !sameFiles(m.Files, want) {
				t.Fatalf("seed %d: the mirror differs from the disk", seed)
			}
			if m.Version == version && !sameFiles(previous, want) {
				t.Fatalf("seed %d: the files changed, but the version did not", seed)
			}
			previous, version = want, m.Version
			if m.Update(d); m.Version != version {
				t.Fatalf("seed %d: the version changed, but the disk did not", seed)
			}
		}
		for range 100 {
			changeAtRandom(d, chance)
			follow(d)
			if changeAtRandom(stranger, chance); chance.Permille(300) {
				follow(stranger)
			}
			before, other := d.Durable(), d.Rehearse(chance)
			for range 3 {
				changeAtRandom(other, chance)
			}
			if chance.Permille(300) {
				follow(other)
			}
			if !sameFiles(d.Durable(), before) {
				t.Fatalf("seed %d: a change of a rehearsal reached the original disk", seed)
			}
		}
	}
}

func sameFiles(a, b []Kept) bool {
	return slices.EqualFunc(a, b, func(x, y Kept) bool { return x.Name == y.Name && bytes.Equal(x.Content, y.Content) })
}

func changeAtRandom(d *Disk, chance *random.Stream) {
	name := uint64(1 + chance.Below(3))
	n, exists := d.Lookup(name)
	switch action := chance.Below(12); {
	case !exists:
		d.Link(name)
	case action == 0:
		d.Rename(name, name%3+1)
	case action == 1:
		d.Crash(PowerLoss)
	case action < 4:
		_ = d.EndSync(d.BeginSync(Inode{})) // no fault is injected
	case action < 7:
		_ = d.EndSync(d.BeginSync(n))
	default:
		_, _, _ = d.WriteAt(n, chance.Below(2*pageSize), bytes.Repeat([]byte{byte(chance.Below(256))}, int(1+chance.Below(pageSize))))
		d.EndWrite()
	}
}

func TestAFileKeepsItsEditionOnlyWhileItsDurableBytesStay(t *testing.T) {
	const probed = 64
	repeats := 0
	for seed := range uint64(30) {
		chance := random.New(seed, "edition")
		d := instant(seed)
		seen := map[Edition][]byte{}
		for range 100 {
			changeAtRandom(d, chance)
			for name := range uint64(probed) {
				edition := d.Edition(name)
				content, _ := d.CleanBytes(name, 0, edition.size)
				earlier, isKnown := seen[edition]
				if isKnown && !bytes.Equal(earlier, content) {
					t.Fatalf("seed %d: file %d changed within an edition", seed, name)
				}
				if isKnown && len(content) > 0 {
					repeats++
				}
				seen[edition] = content
			}
		}
	}
	if repeats == 0 {
		t.Error("no file kept its edition")
	}
}
