package filepoint

import (
	"io/fs"
	"testing"
)

func TestTriggerSelectsTheEndOfAPath(t *testing.T) {
	for _, c := range []struct {
		trigger, call string
		want          bool
	}{
		{"rename *.manifest", "rename dir/a.manifest", true},
		{"rename *.manifest", "write dir/a.manifest", false},
		{"rename *.manifest", "rename a.manifest.tmp", false},
		{"write  meta.inf", "write meta.inf", true},
		{"write meta.inf", "write a b/meta.inf", true},
		{"write meta.inf", "write old-meta.inf", false},
		{"read streams/*.blk", "read js/streams/orders/msgs/1.blk", true},
		{"sync-dir .", "sync-dir .", true},
		{"sync-dir .", "sync-dir dir", false},
		{"sync *", "sync-dir dir", false},
		{"write {messages}", MessageCallName(Write, "a/1.log"), true},
		{"write {messages}", MessageCallName(Sync, "a/1.log"), false},
		{"write {messages}", "write a/1.log", false},
		{"write {messages}", "write {messages}", false},
		{"write *.log", MessageCallName(Write, "a/1.log"), true},
	} {
		trigger, err := ParseTrigger(c.trigger)
		if err != nil {
			t.Fatal(err)
		}
		if got := trigger.Selects(c.call); got != c.want {
			t.Errorf("%q selects %q: %v", c.trigger, c.call, got)
		}
	}
}

func FuzzParseTrigger(f *testing.F) {
	for _, seed := range []string{"rename *.manifest", "sync-dir .", "read $G/17.blk", "map a", "open ", "open /a", "open a|b", "open \xff"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		trigger, err := ParseTrigger(text)
		if err != nil {
			return
		}
		if again, _ := ParseTrigger(trigger.String()); again != trigger {
			t.Fatalf("%q is read back as %q", trigger, again)
		}
		if !fs.ValidPath(trigger.Pattern) {
			t.Fatalf("%q is no path in the data directory", trigger.Pattern)
		}
		if trigger.Pattern == MessageFiles {
			return
		}
		// The pattern is also a path, whose normalised form a user may paste.
		pasted, _ := ParseTrigger(CallName(trigger.Op, Normalise(trigger.Pattern)))
		if !pasted.Selects(trigger.String()) {
			t.Fatalf("%q does not select %q", pasted, trigger)
		}
	})
}
