package datadir

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"pestle/broker/step"
)

// spottyFile counts its reads, and fails those that cover the byte at bad.
type spottyFile struct {
	File
	bad   int64
	heals bool // it fails only once
	reads int
}

func (f *spottyFile) ReadAt(p []byte, at int64) (int, error) {
	f.reads++
	if at <= f.bad && f.bad < at+int64(len(p)) {
		if f.heals {
			f.bad = -1
		}
		return 0, errors.New("bad sector")
	}
	return f.File.ReadAt(p, at)
}

// readRig is a disk with the journal files 1 and 2, which hold random bytes.
type readRig struct {
	*Disk
	content map[uint64][]byte
	first   *spottyFile
	results []Done
}

func newReadRig(bad int64) *readRig {
	r := &readRig{content: map[uint64][]byte{}}
	r.Disk = New(newMemFS(nil), func(list ...Done) { r.results = append(r.results, list...) })
	for _, n := range []uint64{2, 1} {
		r.content[n] = make([]byte, 4*maxSpan)
		_, _ = rand.NewChaCha8([32]byte{byte(n)}).Read(r.content[n]) // never fails
		r.first = &spottyFile{File: &memFile{data: r.content[n]}, bad: bad}
		r.setFile(n, r.first)
	}
	return r
}

// backlog returns reads of count messages in file 1, with small gaps.
func backlog(count int, size int64) (reads []step.Effect) {
	for i := range count {
		reads = append(reads, step.Effect{File: 1, Offset: int64(i) * (size + 40), N: size, Token: uint64(i)})
	}
	return reads
}

func TestNeighborsShareOneRead(t *testing.T) {
	r := newReadRig(-1)
	r.ExecuteReads(backlog(300, 1000))
	if len(r.results) != 300 || r.first.reads != 2 {
		t.Errorf("got %d results from %d reads, want 300 from 2", len(r.results), r.first.reads)
	}
}

func TestABadSectorFailsOnlyItsOwnMessage(t *testing.T) {
	reads := backlog(5, 1000)
	r := newReadRig(reads[3].Offset + 1)
	r.ExecuteReads(reads)
	for i := range reads {
		if ev := r.results[i].Event; ev.Failed != (i == 3) {
			t.Errorf("message %d: failed is %v: %s", i, ev.Failed, ev.Text)
		}
	}
}

func TestAnErrorThatDoesNotRecurIsStillReported(t *testing.T) {
	r := newReadRig(0)
	r.first.heals = true
	r.ExecuteReads(backlog(5, 1000))
	for i := range 5 {
		if ev := r.results[i].Event; ev.Failed != (i == 4) {
			t.Errorf("message %d: failed is %v: %s", i, ev.Failed, ev.Text)
		}
	}
}

// The reads overlap, jump back, and change the file. Each buffer is overwritten when it is released.
func TestEachReadGetsItsOwnBytesInOrder(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	r := newReadRig(-1)
	r.spares.OnPut = func(buffer []byte) { clear(buffer) }
	for range 200 {
		var reads []step.Effect
		next := step.Effect{File: 1, Offset: 8 * maxGap}
		for i := range 12 {
			next.Offset += next.N + random.Int64N(2*maxGap) - maxGap/2
			next.N, next.Token = random.Int64N(maxSpan/4), uint64(i)
			if random.IntN(8) == 0 {
				next.File = 3 - next.File
			}
			reads = append(reads, next)
		}
		r.results = nil
		r.ExecuteReads(reads)
		for i, e := range reads {
			ev := r.results[i].Event
			if ev.Token != e.Token || !bytes.Equal(ev.Data, r.content[e.File][e.Offset:][:e.N]) {
				t.Fatalf("read %d of %+v got the token %d and %d wrong bytes", i, reads, ev.Token, len(ev.Data))
			}
			r.Release(r.results[i].Buffer)
		}
	}
}
