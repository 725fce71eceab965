package compress

import (
	"bytes"
	"compress/flate"
	"compress/zlib"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime"
	"testing"
	"testing/iotest"

	"github.com/golang/snappy"
)

// format pairs this package's side of a stream with the library that NSQ's Go client uses.
type format struct {
	name         string
	reader       func(io.Reader) io.Reader
	writer       func(io.Writer) io.Writer
	clientReader func(io.Reader) io.Reader
}

func formats(levels ...int) []format {
	list := []format{{"snappy", NewSnappyReader, NewSnappyWriter, func(r io.Reader) io.Reader { return snappy.NewReader(r) }}}
	for _, level := range levels {
		list = append(list, format{
			fmt.Sprint("deflate ", level), NewDeflateReader,
			func(w io.Writer) io.Writer { return NewDeflateWriter(w, level) },
			func(r io.Reader) io.Reader { return flate.NewReader(r) },
		})
	}
	return list
}

func write(t testing.TB, w io.Writer, data []byte) {
	t.Helper()
	if n, err := w.Write(data); n != len(data) || err != nil {
		t.Fatalf("wrote %d of %d bytes: %v", n, len(data), err)
	}
}

func order(id int) []byte {
	return fmt.Appendf(nil, `{"order":%d,"customer":"Example Industries Limited","status":"awaiting payment","currency":"EUR","warehouse":"north-east","carrier":"standard parcel","items":[{"sku":"A-%d","count":1}]}`, id, id%7)
}

// Two streams take turns, so they share compressors.
func TestEachWriteCanBeDecodedAtOnce(t *testing.T) {
	noise := make([]byte, maxChunk+1)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	writes := [][]byte{[]byte("OK"), order(1), order(2), noise, noise[maxChunk-500:], make([]byte, 3*maxChunk), order(3), noise[:100], order(3)}
	for _, f := range formats(1, 2, 3, 4, 5, 6, 7, 8, 9) {
		var wires [2]bytes.Buffer
		writers := []io.Writer{f.writer(&wires[0]), f.writer(&wires[1])}
		readers := []io.Reader{f.clientReader(&wires[0]), f.reader(&wires[1])}
		for i := range 2 * len(writes) {
			want := writes[(i/2+i%2)%len(writes)]
			write(t, writers[i%2], want)
			got := make([]byte, len(want))
			if _, err := io.ReadFull(readers[i%2], got); err != nil || !bytes.Equal(got, want) {
				t.Fatalf("%s: write %d arrived changed; error: %v", f.name, i, err)
			}
		}
	}
}

func TestDeflateRefersToEarlierWrites(t *testing.T) {
	for _, f := range formats(1, 6, 9)[1:] {
		var wire bytes.Buffer
		w := f.writer(&wire)
		for id := range 100 {
			write(t, w, order(id))
		}
		if plain := 100 * len(order(0)); wire.Len() > plain/2 {
			t.Errorf("%s: %d bytes became %d", f.name, plain, wire.Len())
		}
	}
}

// allocated returns the number of bytes that run allocates.
func allocated(run func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	run()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestExpansionTakesNoMemory(t *testing.T) {
	const size = 16 << 20
	for _, f := range formats(1) {
		var wire bytes.Buffer
		write(t, f.writer(&wire), make([]byte, size))
		var n int64
		if used := allocated(func() { n, _ = io.Copy(io.Discard, f.reader(&wire)) }); n != size || used > size/8 {
			t.Errorf("%s: decoding %d bytes allocated %d", f.name, n, used)
		}
	}
}

// A compressor for each stream would take about 1 MiB.
func TestIdleWritersKeepNoCompressor(t *testing.T) {
	live := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // pools are emptied in two steps
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	for _, f := range formats(6) {
		writers, before := make([]io.Writer, 100), live()
		for i := range writers {
			writers[i] = f.writer(io.Discard)
			write(t, writers[i], order(i))
		}
		if each := (live() - before) / int64(len(writers)); each > 32<<10 {
			t.Errorf("%s: each writer keeps %d bytes", f.name, each)
		}
		runtime.KeepAlive(writers)
	}
}

func TestCorruptionIsToldFromDisconnection(t *testing.T) {
	var withHeader, good bytes.Buffer
	z := zlib.NewWriter(&withHeader)
	write(t, z, order(1))
	_ = z.Flush()
	write(t, NewSnappyWriter(&good), order(1))
	flipped := bytes.Clone(good.Bytes())
	flipped[len(flipped)-1] ^= 1
	for name, r := range map[string]io.Reader{
		"plain text as snappy":  NewSnappyReader(bytes.NewBufferString("PUB orders\n")),
		"plain text as deflate": NewDeflateReader(bytes.NewBufferString("NOP\n")),
		"zlib header":           NewDeflateReader(&withHeader),
		"wrong checksum":        NewSnappyReader(bytes.NewReader(flipped)),
		"16 MiB chunk":          NewSnappyReader(bytes.NewBufferString(snappyMagic + "\x00\xff\xff\xff")),
		"expands to 2 GiB":      NewSnappyReader(bytes.NewBufferString(snappyMagic + "\x00\x0a\x00\x00sum!\xff\xff\xff\xff\x07\x00")),
	} {
		if _, err := io.Copy(io.Discard, r); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: got %v", name, err)
		}
	}
	for _, f := range formats(6) {
		var wire bytes.Buffer
		write(t, f.writer(&wire), order(1))
		for n := range wire.Len() {
			for _, end := range []error{io.EOF, os.ErrDeadlineExceeded} {
				_, err := io.Copy(io.Discard, f.reader(io.MultiReader(bytes.NewReader(wire.Bytes()[:n]), iotest.ErrReader(end))))
				if errors.Is(err, ErrCorrupt) {
					t.Fatalf("%s: %v after %d bytes is reported as %v", f.name, end, n, err)
				}
			}
		}
	}
}

// FuzzReaders checks that decoding needs little memory beyond Huffman tables, which are
// garbage after each block and grow only with the input.
func FuzzReaders(f *testing.F) {
	for _, format := range formats(6) {
		var wire bytes.Buffer
		write(f, format.writer(&wire), []byte("NOP\nNOP\nNOP\nNOP\nNOP\nNOP\nNOP\nNOP\nNOP\nNOP\n"))
		f.Add(wire.Bytes())
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, format := range formats(6) {
			used := allocated(func() { _, _ = io.CopyN(io.Discard, format.reader(bytes.NewReader(data)), 32<<20) })
			if used > 8<<20+4096*uint64(len(data)) {
				t.Errorf("%s: decoding %d bytes allocated %d", format.name, len(data), used)
			}
		}
	})
}

func FuzzWriters(f *testing.F) {
	f.Add(order(1), uint16(200), uint8(5))
	f.Fuzz(func(t *testing.T, data []byte, size uint16, level uint8) {
		for _, format := range formats(1 + int(level%9)) {
			var wire bytes.Buffer
			w, r := format.writer(&wire), format.clientReader(&wire)
			for range 2 {
				for rest := data; len(rest) > 0; {
					want := rest[:min(len(rest), max(1+int(size), len(data)/16))]
					rest = rest[len(want):]
					write(t, w, want)
					got := make([]byte, len(want))
					if _, err := io.ReadFull(r, got); err != nil || !bytes.Equal(got, want) {
						t.Fatalf("%s: the data arrived changed; error: %v", format.name, err)
					}
				}
			}
		}
	})
}

func BenchmarkSmallWrites(b *testing.B) {
	for _, f := range formats(1, 6, 9) {
		b.Run(f.name, func(b *testing.B) {
			w, data := f.writer(io.Discard), order(1)
			for b.Loop() {
				write(b, w, data)
			}
		})
	}
}
