package history

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// Up to release 0.10.0, every control character was written as \u00XX.
func TestBothSpellingsOfAControlCharacterGiveOneEvent(t *testing.T) {
	for c := range rune(' ') {
		want := Event{Seq: 1, T: 1, Src: "p", Ev: Note, Text: string(c)}
		stored := fmt.Appendf(nil, `{"seq":1,"t":1,"src":"p","ev":"note","text":"\u%04x"}`, c)
		for _, line := range [][]byte{stored, AppendLine(nil, want)} {
			got, err := ParseLine(line)
			if got != want || err != nil {
				t.Errorf("%s gives %+v, %v", line, got, err)
			}
		}
	}
}

func TestLine(t *testing.T) {
	for _, c := range []struct {
		line  string
		event Event
	}{
		{`{"seq":1,"t":0,"src":"harness","ev":"phase","what":"boot"}`,
			Event{Seq: 1, Src: "harness", Ev: Phase, What: PhaseBoot}},
		{`{"seq":7,"t":123456789,"src":"producer-1","ev":"attempt","id":"producer-1-42","try":1,"topic":"orders","size":512,"sum":"9f86"}`,
			Event{Seq: 7, T: 123456789, Src: "producer-1", Ev: Attempt, ID: "producer-1-42", Try: 1, Topic: "orders", Size: 512, Sum: "9f86"}},
		{`{"seq":8,"t":1,"src":"producer-1","ev":"attempt","id":"producer-1-43","try":1,"topic":"orders","size":512,"sum":"9f86","defer":9223372036854775807}`,
			Event{Seq: 8, T: 1, Src: "producer-1", Ev: Attempt, ID: "producer-1-43", Try: 1, Topic: "orders", Size: 512, Sum: "9f86", Defer: 1<<63 - 1}},
		{`{"seq":4,"t":1,"src":"harness","ev":"fault","what":"loss","target":"broker-1","peer":"broker-2","edge":"effective","ref":3}`,
			Event{Seq: 4, T: 1, Src: "harness", Ev: Fault, What: "loss", Target: "broker-1", Peer: "broker-2", Edge: EdgeEffective, Ref: 3}},
		{`{"seq":9,"t":1,"src":"producer-1","ev":"attempt","id":"producer-1-44","try":1,"topic":"orders","size":512,"sum":"9f86","batch":3}`,
			Event{Seq: 9, T: 1, Src: "producer-1", Ev: Attempt, ID: "producer-1-44", Try: 1, Topic: "orders", Size: 512, Sum: "9f86", Batch: 3}},
		{`{"seq":3,"t":1,"src":"consumer-ordered-1","ev":"consume","attempts":1,"sum":"9f86","held":2}`,
			Event{Seq: 3, T: 1, Src: "consumer-ordered-1", Ev: Consume, Attempts: 1, Sum: "9f86", Held: 2}},
		{`{"seq":3,"t":1,"src":"consumer-ordered-1","ev":"consume","id":"producer-1-42","topic":"orders","channel":"ordered","consumer":"consumer-ordered-1","pos":"0000100000000007","attempts":2}`,
			Event{Seq: 3, T: 1, Src: "consumer-ordered-1", Ev: Consume, ID: "producer-1-42", Topic: "orders", Channel: "ordered", Consumer: "consumer-ordered-1", Pos: "0000100000000007", Attempts: 2}},
		{`{"seq":18446744073709551615,"t":9223372036854775807,"src":"harness","ev":"fault","what":"kill","target":"broker-1","edge":"effective","ref":3,"text":"a \"quoted\" \\ line\né"}`,
			Event{Seq: 1<<64 - 1, T: 1<<63 - 1, Src: "harness", Ev: Fault, What: "kill", Target: "broker-1", Edge: EdgeEffective, Ref: 3, Text: "a \"quoted\" \\ line\né"}},
	} {
		if got := string(AppendLine(nil, c.event)); got != c.line+"\n" {
			t.Errorf("AppendLine\n got %s\nwant %s", got, c.line)
		}
		if got, err := ParseLine([]byte(c.line)); err != nil || got != c.event {
			t.Errorf("ParseLine(%s)\n got %+v, %v\nwant %+v", c.line, got, err, c.event)
		}
	}
}

// Lines that other tools wrote are read too: white space, any key order,
// every JSON escape.
func TestParseLineTakesEquivalentJSON(t *testing.T) {
	got, err := ParseLine([]byte(" { \"ev\" : \"note\", \"text\":\"\\u00e9\\/\",\t\"src\":\"p\" , \"t\": 5,\"seq\":1 }\r\n"))
	want := Event{Seq: 1, T: 5, Src: "p", Ev: Note, Text: "é/"}
	if err != nil || got != want {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

func TestParseLineTakesNullsWholeFloatsAndOwnKeys(t *testing.T) {
	const line = `{"seq":1.0,"t":1.700000000123456789e18,"src":"p","ev":"ack","id":null,"try":null,"size":0.0,"ref":300E-2,"x-host":"a","x-n":-1.5,"x-ok":true}`
	var p Parser
	for range 2 { // the second pass takes the fast path, with the line's template cached
		var got Event
		if err := p.Parse([]byte(line), &got); err != nil || got != (Event{Seq: 1, T: 1700000000123456789, Src: "p", Ev: Ack, Ref: 3}) {
			t.Errorf("got %+v, %v", got, err)
		}
	}
}

func TestParseLineNamesTheDamage(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{``, `not a JSON object: the end of the line`},
		{`[]`, `not a JSON object: "[]"`},
		{`{}`, `key "seq" is missing`},
		{`{"seq":1,"src":"p","ev":"ack"}`, `key "t" is missing`},
		{`{"seq":1,"t":1,"ev":"ack"}`, `key "src" is missing`},
		{`{"seq":1,"t":1,"src":"p"}`, `key "ev" is missing`},
		{`{"seq":0,"t":1,"src":"p","ev":"ack"}`, `key "seq": 0, but lines are counted from 1`},
		{`{"seq":1,"t":1,"src":"","ev":"ack"}`, `key "src": empty`},
		{`{"seq":1,"t":1,"src":"p","ev":"acked"}`, `key "ev": unknown event "acked"`},
		{`{"seq":1,"t":1,"src":"p","ev":"ack","body":"x"}`, `key "body": unknown; the valid keys are seq t src`},
		{`{"seq":1,"Seq":1,"t":1,"src":"p","ev":"ack"}`, `key "Seq": unknown`},
		{`{"seq":1,"seq":1,"t":1,"src":"p","ev":"ack"}`, `key "seq": given twice`},
		{`{"seq":"1"}`, `key "seq": must be a whole number ≥ 0, not "\"1\"}"`},
		{`{"seq":-1}`, `key "seq": must be a whole number ≥ 0, not "-1}"`},
		{`{"seq":1.5}`, `key "seq": must be a whole number`},
		{`{"seq":1e-1}`, `key "seq": must be a whole number`},
		{`{"seq":1e99}`, `key "seq": 1e99 exceeds the maximum of`},
		{`{"seq":1,"t":null,"src":"p","ev":"ack"}`, `key "t" is missing`},
		{`{"id":null,"id":"a"}`, `key "id": given twice`},
		{"{\"id\":\"a\tb\"}", `contains a control character; write it as \u0009`},
		{`{"seq":01}`, `key "seq": must be a whole number`},
		{`{"seq":18446744073709551616}`, `key "seq": 18446744073709551616 exceeds the maximum of 18446744073709551615`},
		{`{"t":9223372036854775808}`, `key "t": 9223372036854775808 exceeds the maximum of 9223372036854775807`},
		{`{"try":2147483648}`, `key "try": 2147483648 exceeds the maximum of 2147483647`},
		{`{"defer":9223372036854775808}`, `key "defer": 9223372036854775808 exceeds the maximum of 9223372036854775807`},
		{`{"held":2147483648}`, `key "held": 2147483648 exceeds the maximum of 2147483647`},
		{`{"held":1,"defer":1,"defer":1}`, `key "defer": given twice`},
		{`{"src":5}`, `key "src": must be a string, not "5}"`},
		{`{"src":"a`, `key "src": the string "\"a" has no closing quote`},
		{`{"src":"a\"`, `key "src": the string "\"a\\\"" has no closing quote`},
		{`{"src":"\x"}`, `key "src": string "\"\\x\""`},
		{"{\"src\":\"\xff\"}", `key "src": string "\"\xff\"" is not UTF-8`},
		{`{"src":"a" "ev":"ack"}`, `expected , or } before "\"ev\":\"ack\"}"`},
		{`{"src","ev"}`, `key "src": expected : before`},
		{`{"seq":1,}`, `trailing comma before the closing }`},
		{`{"seq":1,"t":1,"src":"p","ev":"ack"}{`, `unexpected text after the object: "{"`},
		{`{"seq":1,"t":1,"src":"p","ev":"ack"`, `expected , or } before the end of the line`},
		{strings.Repeat(" ", MaxLine+1), `the line has 16385 bytes; the limit is 16384`},
	} {
		if _, err := ParseLine([]byte(c.line)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("ParseLine(%.60s)\n got %v\nwant … %s …", c.line, err, c.want)
		}
	}
}

func TestAppendLineCutsText(t *testing.T) {
	e, err := ParseLine(AppendLine(nil, Event{Seq: 1, Src: "p", Ev: Note, Text: strings.Repeat("é", 1000)}))
	if want := strings.Repeat("é", 512); err != nil || e.Text != want {
		t.Errorf("got %d bytes of text, %v, want %d", len(e.Text), err, len(want))
	}
	e, err = ParseLine(AppendLine(nil, Event{Seq: 1, Src: "p", Ev: Note, Text: "a" + strings.Repeat("é", 1000)}))
	if want := "a" + strings.Repeat("é", 511); err != nil || e.Text != want {
		t.Errorf("got %d bytes of text, %v, want %d", len(e.Text), err, len(want))
	}
}

func TestLineRoundTrip(t *testing.T) {
	kinds := []Kind{Attempt, Ack, Fail, Unknown, Consume, Finish, Requeue, Touch, Phase, Fault, Note}
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringN(0, 40, 200)
		count := rapid.IntRange(0, 1<<31-1)
		want := Event{
			Seq: rapid.Uint64Min(1).Draw(t, "seq"), T: rapid.Int64Min(0).Draw(t, "t"),
			Src: rapid.StringN(1, 40, 200).Draw(t, "src"), Ev: rapid.SampledFrom(kinds).Draw(t, "ev"),
			ID: text.Draw(t, "id"), Try: count.Draw(t, "try"), Topic: text.Draw(t, "topic"),
			Channel: text.Draw(t, "channel"), Consumer: text.Draw(t, "consumer"), Pos: text.Draw(t, "pos"),
			Attempts: count.Draw(t, "attempts"), Size: count.Draw(t, "size"), Sum: text.Draw(t, "sum"),
			Defer: rapid.Int64Min(0).Draw(t, "defer"), Held: count.Draw(t, "held"), Batch: count.Draw(t, "batch"), Peer: text.Draw(t, "peer"),
			Late: rapid.Int64Min(0).Draw(t, "late"), Missed: count.Draw(t, "missed"),
			What: text.Draw(t, "what"), Target: text.Draw(t, "target"), Edge: text.Draw(t, "edge"),
			Ref: count.Draw(t, "ref"), Text: text.Draw(t, "text"),
		}
		want.CompleteCause()
		got, err := ParseLine(AppendLine(nil, want))
		if err != nil || got != want {
			t.Fatalf("got %+v, %v\nwant %+v", got, err, want)
		}
	})
}

// Parser gives the same result as ParseLine, whichever lines it has cached and wherever the
// next line is damaged.
func TestParserReadsWhatParseLineReads(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var p Parser
		text := rapid.SampledFrom([]string{"", "a", "producer-1-42", "0000100000000007", "é", `"\`, "\n"})
		count := rapid.SampledFrom([]int{0, 1, 12, 1<<31 - 1, 1 << 31})
		long := rapid.SampledFrom([]int64{1, 1_234_567_890, 1<<63 - 1})
		for range 30 {
			line := AppendLine(nil, Event{
				Seq: uint64(long.Draw(t, "seq")), T: long.Draw(t, "t"), Src: "p", Ev: rapid.SampledFrom([]Kind{Consume, Finish}).Draw(t, "ev"),
				ID: text.Draw(t, "id"), Pos: text.Draw(t, "pos"), Sum: text.Draw(t, "sum"),
				Size: count.Draw(t, "size"), Held: count.Draw(t, "held"), Batch: count.Draw(t, "batch"),
				Late: rapid.Int64Min(0).Draw(t, "late"), Missed: count.Draw(t, "missed"),
			})
			if at := rapid.IntRange(0, 2*len(line)).Draw(t, "damage"); at < len(line) {
				line = slices.Insert(line, at, rapid.SampledFrom([]byte("09\"\\ ,}x\xff\x01")).Draw(t, "byte"))
			}
			want, wrong := ParseLine(line)
			var got Event
			err := p.Parse(line, &got)
			if fmt.Sprint(err) != fmt.Sprint(wrong) || err == nil && got != want {
				t.Fatalf("%q\n got %+v, %v\nwant %+v, %v", line, got, err, want, wrong)
			}
		}
	})
}

// FuzzParseLine checks that the parser never panics and that accepted events survive a
// write and read unchanged.
func FuzzParseLine(f *testing.F) {
	f.Add([]byte(`{"seq":7,"t":123456789,"src":"producer-1","ev":"attempt","id":"producer-1-42","try":1,"topic":"orders","size":512,"sum":"9f86"}`))
	f.Add([]byte(`{"seq":1,"t":0,"src":"a\u00e9\ud83d\ude00","ev":"note","text":"\"\\\n"}`))
	f.Add([]byte(`{"seq":1,"t":1,"src":"p","ev":"requeue","defer":50000000,"held":3}`))
	f.Add([]byte(`{"seq":1,"t":1,"src":"p","ev":"ack","ref":`))
	f.Add([]byte("{\"src\":\"\\"))
	f.Add([]byte(`{"seq":1.0,"t":1.5e3,"src":"p","ev":"ack","id":null,"x-a":-2}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		e, err := ParseLine(line)
		if err != nil {
			return
		}
		e.Text = cut(e.Text)
		again, err := ParseLine(AppendLine(nil, e))
		if err != nil || again != e {
			t.Fatalf("%q\nread as %+v\nagain   %+v, %v", line, e, again, err)
		}
	})
}

func BenchmarkLine(b *testing.B) {
	e := Event{Seq: 7, T: 123456789, Src: "producer-1", Ev: Attempt, ID: "producer-1-42", Try: 1, Topic: "orders", Size: 512, Sum: strings.Repeat("9f", 32)}
	var line []byte
	for b.Loop() {
		line = AppendLine(line[:0], e)
		if _, err := ParseLine(line); err != nil {
			b.Fatal(err)
		}
	}
}
