package steps

import (
	"slices"
	"strings"
	"testing"

	"pestle/internal/appnote"
)

func TestWhatOtherThreadsDoDuringAHold(t *testing.T) {
	type facts struct{ worked, wrote, reread bool }
	for then, want := range map[string]facts{
		"":                     {},
		"&> queue PING":        {wrote: true},
		"&< queue JOB order-6": {},
		"&< queue JOB order-7; &< queue JOB order-6":                  {reread: true},
		"&< queue JOB order-7; &< queue JOB order-6; &> db X order-7": {worked: true, wrote: true, reread: true},
		"&< db ROWS order-6 order-7":                                  {},
		"&> tlsdb secret":                                             {worked: true, wrote: true},
		"@app-2 > db INSERT order-7":                                  {},
		"&< /spool order-6 order-7 replay":                            {},
	} {
		const work = "< queue JOB $; !> db INSERT $; > queue ACK"
		p := newPlayer()
		p.Arm(p.learn("", work)[0].Key, func(Hit) {})
		p.play(work, p.nextInput())
		for call := range strings.FieldsFuncSeq(then, func(r rune) bool { return r == ';' }) {
			p.play(call, "")
		}
		got, isHeld := p.Bystanders("queue")
		if !isHeld || len(got.Connections) != 1 {
			t.Fatalf("%q: held is %v, with the connections %v", then, isHeld, got.Connections)
		}
		if (facts{got.Worked, got.Wrote, got.Reread}) != want {
			t.Errorf("%q: got %+v, want %+v", then, got, want)
		}
	}
}

func TestAWriteThatMayKeepAMalformedInputIsNoted(t *testing.T) {
	for transcript, want := range map[string]bool{
		"< queue JOB broken; > queue ACK; > db INSERT order-1":              false,
		"< queue JOB broken; > db INSERT broken":                            true,
		"< queue JOB broken; > /inbox ^":                                    true,
		"< queue JOB broken; > queue PRODUCE \x1f\x8b\x08":                  true,
		"< queue JOB broken; > tlsdb INSERT something":                      true,
		"< queue JOB broken; > db " + strings.Repeat("long ", keptData/5+1): true,
	} {
		p := newPlayer()
		p.CountReads([]string{"broken"})
		p.play(transcript, "broken input")
		isCopy := func(n appnote.Note) bool { return n == appnote.Copied{Instance: "app-1"} }
		if got := slices.ContainsFunc(p.notes, isCopy); got != want {
			t.Errorf("%.60q: got %v, want %v", transcript, got, want)
		}
	}
}
