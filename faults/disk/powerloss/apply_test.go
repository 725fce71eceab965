package powerloss

import (
	"bytes"
	"testing"

	"pestle/history/random"
)

// onePage is a medium with a new file, and then one write that sets the first byte of each sector of a page.
type onePage struct {
	named, sized bool
	durable      [PageSize]byte
}

var written = bytes.Repeat(append([]byte{1}, make([]byte, SectorSize-1)...), PageSize/SectorSize)

func (*onePage) Operation(i int) Operation {
	return []Operation{{IsEntry: true, Name: 1}, {File: 1, After: written}}[i]
}

func (p *onePage) KeepEntry(int)                         { p.named = true }
func (p *onePage) KeepSize(int)                          { p.sized = true }
func (p *onePage) KeepSector(_ int, s int64, b []byte)   { copy(p.durable[s*SectorSize:], b) }
func (p *onePage) ReadDurable(_ int, s int64, to []byte) { copy(to, p.durable[s*SectorSize:]) }
func (p *onePage) StoreGarbage(_ int, s int64, b []byte) { copy(p.durable[s*SectorSize:], b) }

func TestAPrefixSurvivesWhole(t *testing.T) {
	for first, want := range []Loss{{Dropped: 2}, {Kept: 1, Dropped: 1}, {Kept: 2}} {
		var p onePage
		loss := Lot{Policy: Prefix, First: first, N: 2}.Apply(&p, nil)
		if loss != want || p.named != (first > 0) || p.sized != (first > 1) || bytes.Equal(p.durable[:], written) != (first > 1) {
			t.Errorf("a prefix of %d gives %+v, the name %v and the size %v", first, loss, p.named, p.sized)
		}
	}
}

func TestOnlyTheHarsherPoliciesTearAndGarble(t *testing.T) {
	for policy := range Policies {
		var total Loss
		for key := range uint64(200) {
			var p onePage
			loss := Lot{Policy: policy, N: 2, Key: key}.Apply(&p, random.New(key, "garbage"))
			total.Torn += loss.Torn
			total.Garbage += loss.Garbage
			for at, b := range p.durable {
				if b != 0 && written[at] == 0 {
					t.Fatalf("policy %d with key %d changed byte %d, which no write changed", policy, key, at)
				}
			}
		}
		if (total.Torn > 0) != (policy >= Torn) || (total.Garbage > 0) != (policy == Garbled) {
			t.Errorf("policy %d gives %+v", policy, total)
		}
	}
}
