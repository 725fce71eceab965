package index

import (
	"bytes"
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"pestle/broker/journal"
)

// testIndex is an Index with a simulated journal. For each journal file, it keeps the
// on-disk index (Listing) and the count of live messages and bytes.
type testIndex struct {
	Index
	cache    Cache
	listings []Listing // listings[i] describes journal file i+1
	usage    map[uint64][2]int64
}

func newTestIndex() *testIndex { return &testIndex{usage: map[uint64][2]int64{}} }

func (s *testIndex) use(file uint64, messages, bytes int64) {
	if s.usage[file] = [2]int64{s.usage[file][0] + messages, s.usage[file][1] + bytes}; s.usage[file] == [2]int64{} {
		delete(s.usage, file)
	}
}

// store puts a message into the current file.
func (s *testIndex) store(m Message) Message {
	m.Where.File = uint64(len(s.listings) + 1)
	s.Forget(m.Offset, m.Offset+1, &s.cache, s.use)
	s.Put(m)
	s.use(m.Where.File, 1, int64(m.Size))
	return m
}

func pagesOf(file int) [2]journal.Position {
	return [2]journal.Position{{File: uint64(file + 1)}, {File: uint64(file + 1)}}
}

// rotate writes the on-disk index of the current journal file and switches to the next
// file.
func (s *testIndex) rotate() {
	var x Listing
	s.Shed(s.use)
	x.Add(&s.Index, 7, uint64(len(s.listings)+1))
	s.listings = append(s.listings, x)
	x.Placed(pagesOf(len(s.listings)))
}

func (s *testIndex) read(at journal.Position, size int64) []byte {
	return s.listings[at.File-2].Pages[at.Offset:][:size]
}

// checkAgainst compares the results of every query method of the index with a model.
func (s *testIndex) checkAgainst(t *rapid.T, model map[uint64]Message, end uint64) {
	var got, want, deferred []Message
	spanned, inFile := map[uint64]bool{}, map[uint64][]uint64{}
	s.Spans(func(lo, hi uint64) {
		for ; lo < hi; lo++ {
			spanned[lo] = true
		}
	})
	s.Inspect(s.read, func(m Message) { got = append(got, m) })
	s.Deferred(0, func(m Message) bool { deferred = append(deferred, m); return true })
	for o := range end + chunkSize {
		m, stored := s.At(o)
		if p := m.Unread; p != nil && s.cache.Load(p, s.read(p.At[0], p.Size)) {
			m, _ = s.At(o)
			s.cache.Trim()
		}
		if x, there := model[o]; stored != there || spanned[o] != there || !reflect.DeepEqual(m, x) {
			t.Fatalf("message %d is %+v, stored: %t, in a span: %t; want %+v", o, m, stored, spanned[o], x)
		}
		if stored {
			want, inFile[m.Where.File] = append(want, m), append(inFile[m.Where.File], o)
		}
	}
	if !reflect.DeepEqual(got, want) || s.Count() != len(want) {
		t.Fatalf("there are %d: %+v\nwant %+v", s.Count(), got, want)
	}
	if want = slices.DeleteFunc(want, func(m Message) bool { return m.Due == 0 }); len(deferred) != len(want) {
		t.Fatalf("%d messages are deferred, want %d", len(deferred), len(want))
	}
	for file, want := range inFile {
		if got := s.InFile(file); !slices.Equal(got, want) || s.usage[file][0] != int64(len(want)) {
			t.Fatalf("file %d has %v and is needed for %d; want %v", file, got, s.usage[file][0], want)
		}
	}
	if s.Forget(0, End, &s.cache, s.use); len(s.usage) > 0 || len(s.chunks) > 1 || len(s.segments) > 0 {
		t.Fatalf("nothing is stored, in %d chunks and %d segments, and files are needed: %v", len(s.chunks), len(s.segments), s.usage)
	}
}

// While messages are added, moved and removed and journal files rotate, the index behaves
// like a map. So does an index that is rebuilt from its on-disk form, as at startup.
func TestIndexIsLikeAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s, model := newTestIndex(), map[uint64]Message{}
		next := Message{Offset: rapid.Uint64Range(0, 200).Draw(t, "first")}
		span := func() (lo, hi uint64) {
			lo = rapid.Uint64Range(0, next.Offset).Draw(t, "from")
			return lo, lo + rapid.Uint64Range(0, 150).Draw(t, "so many")
		}
		t.Repeat(map[string]func(*rapid.T){
			"turn": func(*rapid.T) { s.rotate() },
			"publish": func(t *rapid.T) {
				next.LogTime, next.Size = rapid.Int64().Draw(t, "time"), rapid.Uint32().Draw(t, "size")
				next.Where.Offset = rapid.Int64Range(0, 1<<40).Draw(t, "at")
				every := rapid.Uint64Range(1, 100).Draw(t, "deferred")
				for range rapid.IntRange(1, 150).Draw(t, "messages") {
					if next.Due = 0; next.Offset%every == 0 {
						next.Due = int64(every)
					}
					model[next.Offset] = s.store(next)
					next.Offset, next.Sum, next.Where.Offset = next.Offset+1, next.Sum*31+7, next.Where.Offset+int64(next.Size)
				}
			},
			"move": func(*rapid.T) {
				for o, hi := span(); o < hi; o++ {
					if m, stored := model[o]; stored {
						model[o] = s.store(m)
					}
				}
			},
			"finish": func(*rapid.T) {
				lo, hi := span()
				s.Forget(lo, hi, &s.cache, s.use)
				maps.DeleteFunc(model, func(o uint64, _ Message) bool { return lo <= o && o < hi })
			},
		})
		s.rotate()
		s.checkAgainst(t, model, next.Offset)

		for i, x := range s.listings {
			if err := ReadDirectory(x.Directory, pagesOf(i+1), uint64(len(x.Pages)), func(_ uint64, l *Index) {
				l.Tally(s.use)
				l.Spans(func(lo, hi uint64) { s.Forget(lo, hi, nil, s.use) })
				s.Adopt(l)
			}); err != nil {
				t.Fatal(err)
			}
		}
		for o := range next.Offset {
			if _, needed := model[o]; !needed {
				s.Forget(o, o+1, nil, s.use)
			}
		}
		s.rotate()
		s.checkAgainst(t, model, next.Offset)
	})
}

func TestABacklogHasNoSlots(t *testing.T) {
	const perFile, files = 3 * maxSegment, 10
	s := newTestIndex()
	for o := range uint64(perFile * files) {
		if s.store(Message{Offset: o, Size: 200, Where: journal.Position{Offset: int64(o) * 206}}); (o+1)%perFile == 0 {
			s.rotate()
		}
	}
	if len(s.chunks) != perFile/chunkSize || len(s.segments[0]) != 3*files {
		t.Errorf("%d chunks and %d segments; want the slots of one file, and three segments of each", len(s.chunks), len(s.segments[0]))
	}
	if x := s.listings[0]; len(x.Directory) > 64 || len(x.Pages) > 6*perFile {
		t.Errorf("a directory has %d bytes, and its pages %d", len(x.Directory), len(x.Pages))
	}
	steps := 0
	if s.Forget(0, perFile*(files-1), nil, func(uint64, int64, int64) { steps++ }); steps != 3*(files-1) {
		t.Errorf("to forget %d segments takes %d steps", 3*(files-1), steps)
	}
}

// Every other message is finished, and then the rest in scattered order. This splits the
// index into thousands of offset ranges (segments). Each removal must move only a few of
// them in memory.
func TestSegmentsFallApart(t *testing.T) {
	const half, stride = 1 << 14, 10_007
	s := newTestIndex()
	for o := range uint64(2 * half) {
		s.store(Message{Offset: o})
	}
	s.rotate()
	s.rotate()
	for i := range uint64(2 * half) {
		o := 2*(i*stride%half) + i/half
		if _, stored := s.At(o); !stored {
			t.Fatalf("message %d is gone before its time", o)
		}
		s.Forget(o, o+1, nil, s.use)
		if i == half-1 && (s.Count() != half || len(s.segments) < half/blockSegments) {
			t.Fatalf("%d messages are left, in %d blocks", s.Count(), len(s.segments))
		}
	}
	if len(s.segments) > 0 || len(s.usage) > 0 {
		t.Errorf("%d blocks are left, and files are needed: %v", len(s.segments), s.usage)
	}
}

func TestTinyBodiesFillTheCache(t *testing.T) {
	s := newTestIndex()
	s.cache.Limit = 10 * (bodyCost + 1)
	for o := range uint64(100) {
		s.store(Message{Offset: o, Size: 1})
		s.cache.Add(&s.Index, o, []byte{'x'}, journal.Position{File: 2})
	}
	if s.cache.Size != 10 {
		t.Errorf("%d bodies are in memory, want 10", s.cache.Size)
	}
}

// cacheWithLender returns an index whose cache has borrowed two bodies of 10 bytes from a buffer of 1000.
func cacheWithLender() (s *testIndex, buffer []byte) {
	s = newTestIndex()
	s.cache.Limit = 1500
	buffer = bytes.Repeat([]byte{'x'}, 1000)
	lender := &Lender{Size: 1000}
	for o := range uint64(2) {
		s.store(Message{Offset: o, Size: 10})
		s.cache.Borrow(&s.Index, o, buffer[10*o:][:10], lender, journal.Position{File: 2})
	}
	return s, buffer
}

func TestALenderCountsUntilItsLastBodyIsCopied(t *testing.T) {
	s, buffer := cacheWithLender()
	for o, want := range []int64{1010, 20} {
		body := s.cache.Own(&s.Index, uint64(o), journal.Position{File: 2})
		if &body[0] == &buffer[10*o] {
			t.Errorf("body %d is still part of the lender", o)
		}
		if s.cache.Size != want {
			t.Errorf("with %d copies, the cache has %d bytes, want %d", o+1, s.cache.Size, want)
		}
	}
}

func TestAllBodiesOfALenderMakeRoomForAnother(t *testing.T) {
	s, buffer := cacheWithLender()
	s.store(Message{Offset: 2, Size: 10})
	s.cache.Borrow(&s.Index, 2, buffer[:10], &Lender{Size: 900}, journal.Position{File: 2})
	if s.cache.Size != 900 {
		t.Errorf("the cache has %d bytes, want the 900 of the second lender", s.cache.Size)
	}
}

// An arbitrary on-disk index (Listing) is either decoded or rejected, and never yields a
// message in the wrong journal file.
func FuzzListing(f *testing.F) {
	s := newTestIndex()
	for o := range uint64(100) {
		s.store(Message{Offset: o, Size: 9, Due: int64(o / 80), Where: journal.Position{Offset: int64(o) * 40}})
	}
	s.rotate()
	f.Add(s.listings[0].Directory, s.listings[0].Pages)
	f.Fuzz(func(t *testing.T, directory, pages []byte) {
		s := &testIndex{listings: []Listing{{Pages: pages}}}
		_ = ReadDirectory(directory, pagesOf(1), uint64(len(pages)), func(_ uint64, l *Index) {
			for x := range l.segments.from(0) {
				x.sum = journal.Sum(s.read(x.At[0], x.Size)) // fix the checksum, which the fuzzer cannot guess
			}
			left := l.Count()
			l.Inspect(s.read, func(m Message) {
				if left--; m.Where.File != 1 {
					t.Fatalf("message %+v is not in file 1", m)
				}
			})
			if l.Forget(0, End, nil, nil); left != 0 || l.Count() != 0 {
				t.Fatalf("%d messages are counted and not there, and %d cannot be forgotten", left, l.Count())
			}
		})
	})
}
