package disk

import (
	"errors"
	"maps"
	"slices"
	"testing"

	"pestle/history/random"
)

// A power loss can undo exactly those system calls that no sync has covered.
func TestSystemCallsAreDurableOnlyAfterTheirSync(t *testing.T) {
	for _, c := range []struct {
		name              string
		syncFile, syncDir bool
		want              []string
	}{
		{"both syncs", true, true, []string{"whole"}},
		{"no directory sync", true, false, []string{"missing", "whole"}},
		{"no file sync", false, true, []string{"incomplete", "whole"}},
	} {
		seen := map[string]bool{}
		for seed := range uint64(100) {
			d := New(random.New(seed), Options{})
			n := d.Link(1 | Unfinished)
			_, _, err := d.WriteAt(n, 0, []byte("data"))
			if c.syncFile && err == nil {
				err = d.EndSync(d.BeginSync(n))
			}
			if d.Rename(1|Unfinished, 1); c.syncDir && err == nil {
				err = d.EndSync(d.BeginSync(Inode{}))
			}
			if err != nil {
				t.Fatal(err)
			}
			d.Crash(PowerLoss)
			switch content, exists := d.Content(1); {
			case len(d.Names()) > 1:
				t.Fatalf("%s: the rename left the file with two names", c.name)
			case !exists:
				seen["missing"] = true
			case string(content) == "data":
				seen["whole"] = true
			default:
				seen["incomplete"] = true
			}
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, c.want) {
			t.Errorf("%s: a power loss leaves the file %v, want %v", c.name, got, c.want)
		}
	}
}

func TestAimedFaultsFailOnlySystemCallsOnMessages(t *testing.T) {
	d := instant(1)
	journal, fresh := d.Link(1), d.Link(2|Unfinished)
	write := func(n Inode, data string) error {
		_, _, err := d.WriteAt(n, 0, []byte(data))
		return err
	}
	extend := func(n Inode) error {
		_, err := d.Extend(n, 100)
		return err
	}
	expect := func(name string, got, want error) {
		t.Helper()
		if !errors.Is(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
	d.Inject(Fault{Kind: ShortWrite, OnlyMessages: true, Times: 1})
	d.Inject(Fault{Kind: SyncError, OnlyMessages: true})
	expect("a header", write(journal, "head"), nil)
	expect("the first message", write(journal, "PSTL"), ErrIO)
	expect("its second try", write(journal, "PSTL"), nil)
	expect("zeros for the next segment", write(fresh, "\x00"), nil)
	expect("their sync", d.EndSync(d.BeginSync(fresh)), nil)
	expect("a sync of the directory", d.EndSync(d.BeginSync(Inode{})), nil)
	expect("a sync of the message", d.EndSync(d.BeginSync(journal)), ErrIO)
	d.Inject(Fault{Kind: Full, OnlyMessages: true})
	expect("room for the next segment", extend(fresh), ErrNoSpace)
}
