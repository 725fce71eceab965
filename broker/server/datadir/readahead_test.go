package datadir

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"sync/atomic"
	"testing"

	"pestle/broker/step"
)

// coldRig is a disk whose files can be read past the page cache. Its last file is being written.
type coldRig struct {
	*Disk
	t        *testing.T
	content  map[string][]byte
	files    []*spottyFile
	isCached bool
	fails    bool
	direct   atomic.Int64 // bytes that were read past the cache
}

const coldFileSize = 8*blockSize + 5000

func newColdRig(t *testing.T, files uint64) *coldRig {
	fs := newMemFS(nil)
	r := &coldRig{Disk: New(fs, nil), t: t, content: map[string][]byte{}}
	r.ahead.source = r
	r.spares.OnPut = func(buffer []byte) { clear(buffer) }
	data := make([]byte, coldFileSize+files)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // never fails
	for i := range files {
		r.content[FileName(i+1)] = data[i:][:coldFileSize]
		r.files = append(r.files, &spottyFile{File: &memFile{fs: fs, data: r.content[FileName(i+1)]}, bad: -1})
		r.setFile(i+1, r.files[i])
	}
	if err := r.Write(files, 0, nil); err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *coldRig) isUncached(string, int64, int64) bool { return !r.isCached }

func (r *coldRig) readUncached(name string, p []byte, at int64) (int, error) {
	if r.fails {
		return len(p), errors.New("invalid argument")
	}
	n := copy(p, r.content[name][at:])
	r.direct.Add(int64(n))
	return n, nil
}

// read reads the start of a file in steps and checks the bytes. It returns the number of ordinary reads.
func (r *coldRig) read(file uint64, upTo, size int64) int {
	r.t.Helper()
	before := r.files[file-1].reads
	for at := int64(0); at < upTo; at += size {
		want := r.content[FileName(file)][at:min(at+size, upTo)]
		r.report = func(list ...Done) {
			if list[0].Event.Kind != 0 && !bytes.Equal(list[0].Event.Data, want) {
				r.t.Fatalf("wrong bytes at %d of file %d: %s", at, file, list[0].Event.Text)
			}
			r.Release(list[0].Buffer)
		}
		r.ExecuteReads([]step.Effect{{File: file, Offset: at, N: int64(len(want))}})
	}
	for _, b := range r.ahead.blocks {
		<-b.done
	}
	return r.files[file-1].reads - before
}

func TestBacklogIsReadAheadOnceAndOnlyInCompleteFiles(t *testing.T) {
	const size, perFile = 100_000, coldFileSize/100_000 + 1
	r := newColdRig(t, 5)
	for i, want := range []int{blockSize/size + 1, 0, 0, 0, perFile} {
		if got := r.read(uint64(i+1), coldFileSize, size); got != want {
			t.Errorf("file %d took %d ordinary reads, want %d", i+1, got, want)
		}
	}
	if got := r.read(2, coldFileSize, size); got != perFile {
		t.Errorf("a second channel took %d ordinary reads, want %d", got, perFile)
	}
	if got, want := r.direct.Load(), int64(4*coldFileSize-blockSize); got != want {
		t.Errorf("%d bytes were read ahead, want %d", got, want)
	}
}

func TestOrdinaryReadsServeWhatIsNotReadAhead(t *testing.T) {
	for name, x := range map[string]struct {
		size            int64
		isCached, fails bool
	}{
		"small reads":         {size: largeRead / 2},
		"a file in the cache": {size: largeRead, isCached: true},
		"a failure":           {size: largeRead, fails: true},
	} {
		r := newColdRig(t, 2)
		r.isCached, r.fails = x.isCached, x.fails
		if got := r.read(1, 4*blockSize, x.size); int64(got) != 4*blockSize/x.size || r.direct.Load() != 0 {
			t.Errorf("%s: got %d ordinary reads, and %d bytes were read ahead", name, got, r.direct.Load())
		}
	}
}

func TestBlocksShareOneBudgetAndAreFreed(t *testing.T) {
	r := newColdRig(t, 10)
	for file := range uint64(9) {
		r.read(file+1, largeRead, largeRead)
	}
	if got := r.direct.Load(); got != maxBlocks*blockSize {
		t.Errorf("%d bytes were read ahead, want %d", got, maxBlocks*blockSize)
	}
	r.retireIdleBlocks()
	r.retireIdleBlocks()
	if len(r.ahead.blocks) > 0 {
		t.Errorf("%d unused blocks are left", len(r.ahead.blocks))
	}
}
