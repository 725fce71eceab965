package fileops

import (
	"slices"
	"strings"
	"testing"

	"pestle/internal/filepoint"
)

// The last sync of each script fails.
func TestPowerLossAfterAFailedSync(t *testing.T) {
	for script, want := range map[string]string{
		"append old; write a; fsync; write b; fsync; write c": "old=0123a",
		"create old; read; write ab; pwrite cdef 2; fsync":    "old=0123",
		"create old; writev a,b; fsync; pwrite c 0; fsync":    "old=ab23",
		"dsync old; write ab; fsync":                          "old=ab23",
		"create a; write x; append old; write y; fsync":       "a=x old=0123",
		"create a; write x; fsync; rename a old":              "old=",
		"create old; write ab; ftruncate; fsync":              "old=a",
	} {
		b := newBroker(t)
		u := Unsynced{Dir: b.data}
		syncs := strings.Count(script, "fsync")
		b.run(t, script, func(c Call) Answer {
			if c.Op == filepoint.Sync {
				syncs--
			}
			if c.Op == filepoint.Sync && syncs == 0 {
				u.SyncFailed(c)
				return (&Failure{Fault: filepoint.LostSync}).Answer(c)
			}
			u.Observe(c)
			return Proceed
		})
		must(0, u.Lose())
		if got := b.files(); got != want {
			t.Errorf("%s: the files are %q, want %q", script, got, want)
		}
	}
}

func TestPowerLossTakesTheUnsyncedWritesOfAllFiles(t *testing.T) {
	for script, want := range map[string]string{
		"create a; write x; append old; write y":         "a= old=0123",
		"create a; link a b; unlink a; write x":          "b= old=0123",
		"create a; copy old":                             "a= old=0123",
		"append old; write a; writeback":                 "old=0123",
		"append old; durably a; write b":                 "old=0123a",
		"create a; write x; append old; write y; syncfs": "a=x old=0123y",
		"create old; msync; write a; msync; pwrite b 1":  "old=a123",
		"append old; write a; fsync; write b; fallocate": "old=0123a",
		"append old; write a; fsync; write b; grow":      "old=0123a",
		"append old; write a; durably b; write c":        "old=0123ab",
	} {
		b := newBroker(t)
		u := Unsynced{Dir: b.data}
		b.run(t, script, func(c Call) Answer {
			u.Observe(c)
			return Proceed
		})
		must(0, u.LoseAll())
		if got := b.files(); got != want {
			t.Errorf("%s: the files are %q, want %q", script, got, want)
		}
	}
}

// The first sync of each script fails.
func TestALaterSyncSavesOnlyWhatWasWrittenAgain(t *testing.T) {
	for script, want := range map[string]string{
		"append old; write ab; fsync; fsync":                         "old=0123\x00\x00",
		"append old; write ab; fsync; write c; fsync":                "old=0123\x00\x00c",
		"append old; write ab; fsync":                                "old=0123",
		"create old; write abc; fsync; pwrite x 1; fsync":            "old=0x23",
		"create old; write abcde; fsync; pwrite abcde 0; fsync":      "old=abcde",
		"append old; write ab; fsync; ftruncate; write cdefg; fsync": "old=0cdefg",
		"append old; write ab; writeback; fsync":                     "old=0123\x00\x00",
		"append old; write ab; hint; fsync":                          "old=0123ab",
	} {
		b := newBroker(t)
		u := Unsynced{Dir: b.data}
		failed := false
		b.run(t, script, func(c Call) Answer {
			if c.Op == filepoint.Sync && !failed {
				failed = true
				u.SyncFailed(c)
				return (&Failure{Fault: filepoint.RetriedSync}).Answer(c)
			}
			u.Observe(c)
			return Proceed
		})
		must(0, u.Lose())
		if got := b.files(); got != want {
			t.Errorf("%s: the files are %q, want %q", script, got, want)
		}
	}
}

func TestOnlyASyncOfTheSameFileIsARetry(t *testing.T) {
	b := newBroker(t)
	u := Unsynced{Dir: b.data}
	u.SyncFailed(Call{Op: filepoint.Sync, Path: "old"})
	var retries []string
	b.run(t, "rename old moved; create old; fsync; open moved; fsync", func(c Call) Answer {
		if u.Retries(c) {
			retries = append(retries, c.Path)
		}
		return Proceed
	})
	if !slices.Equal(retries, []string{"moved"}) {
		t.Errorf("the retries are %q, want only moved", retries)
	}
}
