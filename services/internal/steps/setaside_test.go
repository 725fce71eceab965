package steps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"pestle/internal/appnote"
	"pestle/internal/failed"
	"pestle/services/internal/setaside"
	"pestle/workload"
)

// droppingService takes inputs from a topic, copies each to another one, and reports the one that it
// cannot save. Its broker keeps every message, and knows nothing about consumers.
type droppingService struct {
	body, source, audit string
	sink, report        string // where the report goes, and its text
	toFile, readable    bool
	trims               bool // the broker has removed the earlier inputs
}

var producerID = regexp.MustCompile(`producer-1-\d+`)

// isExcused plays a good input and a dropped one, and reports whether the latter counts as set aside.
func (s droppingService) isExcused() bool {
	const healthy, dropped = "producer-1-1", "producer-1-2"
	p := newPlayer()
	p.config.FindIDs = func(data []byte) []string { return producerID.FindAllString(string(data), -1) }
	usual := fmt.Sprintf("> queue FETCH %s; < queue MSG %s; > queue PUB %s %[2]s", s.source, s.body, s.audit)
	p.play(usual, healthy)
	p.Learn()
	write := "> queue PUB "
	if s.toFile {
		write = "> /data/"
	}
	p.play(usual+";"+write+s.sink+" "+s.report, dropped)

	e := setaside.Evidence{Trace: p.Trace(), Healthy: healthy, Input: workload.Input{Template: strings.ReplaceAll(s.body, "$", "{id}")}}
	store := func(id, name, text string) {
		e.Found = append(e.Found, setaside.Location{Input: id, Where: name, Name: name, Record: strings.ReplaceAll(text, "$", id), Failed: failed.IsPlace(name)})
	}
	if s.readable {
		e.Searched = []string{"queue", "the file " + s.sink}
		store(dropped, s.sink, s.report)
		for _, topic := range []string{s.source, s.audit} {
			store(dropped, topic, s.body)
			if !s.trims {
				store(healthy, topic, s.body)
			}
		}
	}
	return slices.ContainsFunc(e.Judge(), func(l appnote.Located) bool { return l.As == appnote.Failed })
}

func drawService(t *rapid.T) droppingService {
	pick := func(label string, choices ...string) string { return rapid.SampledFrom(choices).Draw(t, label) }
	words := rapid.SliceOfN(rapid.SampledFrom(strings.Fields("failed payment dlq logs error Dead letter unable save parked")), 1, 3)
	name := func(label string) string {
		return strings.Join(words.Draw(t, label), pick("separator", ".", ":", "-", "_"))
	}
	s := droppingService{
		body: pick("body", "$", "order $", `{"id":"$"}`, `{"id":"$","sum":5}`), source: name("source"), audit: name("audit"), sink: name("sink"),
		toFile: rapid.Bool().Draw(t, "toFile"), readable: rapid.Bool().Draw(t, "readable"), trims: rapid.Bool().Draw(t, "trims"),
	}
	form := pick("form", "WORDS $", "$: WORDS", "WORDS "+s.body, `{"id":"$","status":"WORDS"}`, `{"message":"WORDS $"}`, "$,WORDS")
	s.report = strings.Replace(form, "WORDS", strings.Join(words.Draw(t, "report"), " "), 1)
	return s
}

func TestNoNameOrWordingExcusesADroppedInput(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		if s := drawService(t); s.isExcused() {
			t.Fatalf("the loss is excused: %+v", s)
		}
	})
}

func TestADeadLetterIsExcusedOnlyIfItIsReadBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := drawService(t)
		s.sink = s.source + ".DLT"
		s.report = s.body
		if got := s.isExcused(); got != s.readable {
			t.Fatalf("excused is %t for %+v", got, s)
		}
	})
}

func TestAReplyAboutAnInputIsNoDelivery(t *testing.T) {
	p := newPlayer()
	p.config.FindIDs = func(data []byte) []string { return producerID.FindAllString(string(data), -1) }
	p.play("> queue FETCH orders; < queue MSG $; > queue PRICE $; < queue $ costs 3", "producer-1-1")
	if got := p.Trace().Delivered["producer-1-1"]; len(got) != 1 {
		t.Errorf("got %q, want only the message", got)
	}
}
