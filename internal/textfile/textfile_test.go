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
		got, err := textfile.Decode([]byte(form))
		if err != nil || strings.TrimSuffix(string(got), "\n")+"\n" != text {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestErrorsNameTheEncoding(t *testing.T) {
	for data, want := range map[string]string{
		"\xff\xfe\x00\x00a\x00\x00\x00": "UTF-32",
		"\x1f\x8b\x08\x00":              "compressed",
		"PK\x03\x04":                    "compressed",
		"a\x00b\x00":                    "UTF-16 without a byte order mark",
		"\x00a\x00b":                    "UTF-16 without a byte order mark",
		"\xff\xfea\x00b":                "invalid UTF-16",
		"\xff\xfe\x3d\xd8":              "invalid UTF-16",
		"\xff\xfe\x3d\xd8a\x00":         "invalid UTF-16",
	} {
		if _, err := textfile.Decode([]byte(data)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", data, err, want)
		}
	}
}

// The text does not depend on how the input is split into reads, and contains no CR.
func FuzzDecode(f *testing.F) {
	for _, form := range texttest.Forms("a\n\n😀\n") {
		f.Add([]byte(form))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		whole, wholeErr := textfile.Decode(data)
		split, splitErr := io.ReadAll(iotest.OneByteReader(textfile.NewReader(iotest.OneByteReader(bytes.NewReader(data)))))
		if !bytes.Equal(whole, split) || (wholeErr == nil) != (splitErr == nil) || bytes.ContainsRune(whole, '\r') {
			t.Errorf("%q: %q, %v in one read; %q, %v byte by byte", data, whole, wholeErr, split, splitErr)
		}
	})
}
