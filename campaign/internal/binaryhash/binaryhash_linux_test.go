package binaryhash

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func sumOf(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func TestOnlyAnIntactEntryOfTheSameVersionIsUsed(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", cache)
	expect := func(content, version, want string) {
		t.Helper()
		got, err := hashOnce(strings.NewReader(content), version)
		if err != nil {
			t.Fatal(err)
		}
		if got != sumOf(want) {
			t.Errorf("version %q has the hash %s, want that of %q", version, got, want)
		}
	}
	expect("first", "a", "first")
	expect("unread", "a", "first")

	entries, _ := filepath.Glob(filepath.Join(cache, "*", "*"))
	if err := os.Truncate(entries[0], 70); err != nil {
		t.Fatal(err)
	}
	expect("after the damage", "a", "after the damage")

	for i := range 300 { // some of them share an entry
		text := fmt.Sprint(i)
		expect(text, text, text)
	}
	t.Setenv("XDG_CACHE_HOME", filepath.Join(cache, "missing"))
	expect("without a cache", "a", "without a cache")
}

func TestAnotherProgramOfTheSameSizeAndDateHasItsOwnHash(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	path, date := filepath.Join(t.TempDir(), "program"), time.Unix(1, 0)
	for _, content := range []string{"old", "new"} {
		next := path + ".next"
		if err := errors.Join(os.WriteFile(next, []byte(content), 0o700), os.Chtimes(next, date, date), os.Rename(next, path)); err != nil {
			t.Fatal(err)
		}
		if got, err := Of(path); got != sumOf(content) {
			t.Errorf("the %s program has the hash %s (error: %v)", content, got, err)
		}
	}
}
