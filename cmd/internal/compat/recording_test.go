package compat

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

// noise returns bytes that cannot be compressed.
func noise(seed byte, size int) []byte {
	data := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data) // it never fails
	return data
}

// recordPart makes a recording with one part.
func recordPart(t *testing.T, testdata, release, base string, data []byte) recording {
	t.Helper()
	r := recordingOf(testdata, release)
	if err := errors.Join(r.begin(base), r.write(storedPart, data)); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestARecordingStoresOnlyWhatIsNew(t *testing.T) {
	const old, added = 100_000, 1000
	dir := t.TempDir()
	first := noise(1, old)
	second := slices.Concat(first, noise(2, added))
	third := slices.Concat(noise(3, added), second)
	recordPart(t, dir, "first", "", first)
	recordPart(t, dir, "second", "first", second)
	r := recordPart(t, dir, "third", "second", third)

	if got := must(r.read(storedPart))(t); !bytes.Equal(got, third) {
		t.Error("the part changed by writing and reading it")
	}
	if size := must(os.Stat(r.path(storedPart + patchSuffix)))(t).Size(); size > 2*added {
		t.Errorf("%d new bytes take %d bytes", added, size)
	}
	if _, err := r.read(filesPart); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("reading a missing part gives %v", err)
	}
}

func TestAPatchToAChangedBaseIsRefused(t *testing.T) {
	dir := t.TempDir()
	recordPart(t, dir, "first", "", noise(1, 10_000))
	r := recordPart(t, dir, "second", "first", noise(1, 11_000))
	recordPart(t, dir, "first", "", noise(2, 10_000))

	_, err := r.read(storedPart)
	if err == nil || !strings.Contains(err.Error(), "record this release again") {
		t.Errorf("got %v", err)
	}
}
