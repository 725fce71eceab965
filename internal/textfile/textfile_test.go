package textfile_test

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"pestle/internal/textfile"
	"pestle/internal/textfile/texttest"
)

func TestEveryFormGivesTheSameText(t *testing.T) {
	const text = "a: é\n\n\n\nb: 😀\nc\n"
	for name, form := range texttest.Forms(text) {
		got := textfile.Decode([]byte(form))
		if strings.TrimSuffix(string(got), "\n")+"\n" != text {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

// Long input crosses the buffers of the transformers, also between a CR and its LF.
func TestLongTextIsWhole(t *testing.T) {
	text := strings.Repeat("é😀\n\n", 5000) + "a\n"
	for name, form := range texttest.Forms(text) {
		streamed, err := io.ReadAll(textfile.NewReader(strings.NewReader(form)))
		if err != nil || strings.TrimSpace(string(streamed)) != strings.TrimSpace(text) || !bytes.Equal(streamed, textfile.Decode([]byte(form))) {
			t.Errorf("%s: got %d bytes, %v; want %d", name, len(streamed), err, len(text))
		}
	}
}

func TestInvalidUTF8IsLeftToTheParser(t *testing.T) {
	for _, mark := range []string{"", textfile.BOM} {
		if got := textfile.Decode([]byte(mark + "caf\xe9")); string(got) != "caf\xe9" {
			t.Errorf("after %q: got %q", mark, got)
		}
	}
}

// The text does not depend on how the input is split into reads, and contains no CR.
func FuzzDecode(f *testing.F) {
	for _, form := range texttest.Forms("a\n\n😀\n") {
		f.Add([]byte(form))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		whole := textfile.Decode(data)
		split, err := io.ReadAll(iotest.OneByteReader(textfile.NewReader(iotest.OneByteReader(bytes.NewReader(data)))))
		if !bytes.Equal(whole, split) || err != nil || bytes.ContainsRune(whole, '\r') {
			t.Errorf("%q: %q in one read; %q, %v byte by byte", data, whole, split, err)
		}
	})
}
