package effects

import (
	"strings"
	"testing"
	"time"

	"pestle/internal/appnote"
)

func TestARecordThatGainsInputsHidesRepeats(t *testing.T) {
	for listings, want := range map[string]int{
		"[#1] | [#1,#2] | [#1,#2,#3]": 1,
		"#1 | #1\n#2":                 0,
		"#1,#2 | #1,#2\n#3,#4":        0,
		"#1,#2 | #1,#2\n#2,#3":        0,
	} {
		caveats := 0
		l := exactlyOnceLedger()
		l.note = func(n appnote.Note) {
			if _, ok := n.(appnote.Caveat); ok {
				caveats++
			}
		}
		for listing := range strings.SplitSeq(strings.ReplaceAll(listings, "#", "producer-1-"), "|") {
			l.Listed("", time.Time{}, []byte(listing), false)
		}
		if caveats != want {
			t.Errorf("%q: got %d caveats, want %d", listings, caveats, want)
		}
	}
}
