package step

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Deadlines expire in time order, and those with equal times in the order in which they
// were set. This holds for both Set and After, whichever deadlines are cancelled in
// between.
func TestDeadlines(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		var s Deadlines
		list, now := make([]Deadline, 40), Time{}
		for range rapid.IntRange(1, 200).Draw(rt, "steps") {
			d := &list[rapid.IntRange(0, len(list)-1).Draw(rt, "which")]
			switch rapid.IntRange(0, 4).Draw(rt, "what") {
			case 0:
				s.Cancel(d)
			case 1:
				s.Set(d, int64(rapid.IntRange(0, 9).Draw(rt, "at")), nil)
			case 2, 3:
				s.After(d, now, int64(rapid.IntRange(1, 3).Draw(rt, "ahead")), nil)
			case 4:
				now.Mono++
			}
		}
		want := []*Deadline{}
		for i := range list {
			if list[i].IsSet() {
				want = append(want, &list[i])
			}
		}
		slices.SortFunc(want, func(a, b *Deadline) int {
			if a.Before(b) {
				return -1
			}
			return 1
		})
		for _, w := range want {
			if _, early := s.Passed(w.At - 1); early {
				rt.Fatal("a deadline passes before its time")
			}
			if d, ok := s.Passed(w.At); !ok || d != w || d.IsSet() {
				rt.Fatalf("got %+v, want %+v", d, w)
			}
		}
		if _, ok := s.Next(); ok {
			rt.Fatal("a deadline is left")
		}
		if len(s.last) > 0 {
			rt.Fatal("an empty line is left")
		}
	})
}
