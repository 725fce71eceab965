package model

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"pestle/history"
	"pestle/history/queue"
)

// A script is a history in which the topic t has the channel c, whose consumer 1 has a RDY count of
// 10 and a timeout of 2 s. Steps are separated by semicolons or line breaks, and begin with a time in ms:
//
//	OP TOPIC[/CHANNEL] FIELDS [=> FIELDS] [| listed FIELDS] [| counters[/CHANNEL] FIELDS]
//	pub MESSAGE FIELDS [=> FIELDS]
//	sub CONNECTION TOPIC/CHANNEL FIELDS
//	get|done|FIN|REQ|TOUCH|REJECT|POSTPONE CONNECTION MESSAGE FIELDS   (done is get and FIN)
//	ready|reading|closed|rejected|pull|pull-ended CONNECTION FIELDS
//	crash|stall|damage|clock MILLISECONDS [BROKER [PEER]]
//	leader|placement|delays|round-ended FIELDS
//	level FEATURE-LEVEL
//	final
//
// The fields are those of package queue, and replace defaults. Durations may have a unit. @N is offset N of
// partition 0, where message N is by default, and @@N is offset N of partition 1. A request takes 5 ms.
const prelude = "10 create-topic t; 20 create-channel t/c; 30 sub 1 t/c;"

var (
	durations = regexp.MustCompile(`\b\d+m?s\b`)
	positions = regexp.MustCompile(`@+\d+`)
)

type script struct {
	t        testing.TB
	records  []timed[queue.Record]
	requests int
	attempts map[string]int
	channels map[string]string
	clocks   periods
	Environment
}

func (s *script) add(at int64, name, place string, fields ...string) {
	var pairs table[string, string]
	for pair := range strings.FieldsSeq(strings.Join(fields, " ")) {
		key, _, _ := strings.Cut(pair, "=")
		*pairs.get(key, func() *string { return new(string) }) = pair
	}
	e := history.Event{What: "queue-" + name}
	e.Topic, e.Channel, _ = strings.Cut(place, "/")
	for _, pair := range pairs.all {
		if broker, ok := strings.CutPrefix(*pair, "broker="); ok {
			e.Target = broker
		} else {
			e.Text += " " + *pair
		}
	}
	e.Text = durations.ReplaceAllStringFunc(e.Text, func(text string) string {
		d, _ := time.ParseDuration(text) // the pattern has checked it
		return strconv.FormatInt(int64(d), 10)
	})
	e.Text = positions.ReplaceAllStringFunc(e.Text, func(text string) string {
		return fmt.Sprintf("%d%011s", strings.Count(text, "@"), strings.Trim(text, "@"))
	})
	record, err := queue.Decode(&e)
	if err != nil {
		s.t.Fatalf("%s%s: %v", name, e.Text, err)
	}
	s.records = append(s.records, timed[queue.Record]{at, record})
}

func (s *script) request(at int64, place, text, defaults string) {
	s.requests++
	n, parts := fmt.Sprint("n=", s.requests), strings.Split(text, " | ")
	asked, result, _ := strings.Cut(parts[0], "=>")
	s.add(at, "request", place, n, asked)
	for _, part := range parts[1:] {
		head, fields, _ := strings.Cut(part, " ")
		name, _, _ := strings.Cut(head, "/")
		s.add(at+5*millisecond, name, head, n, fields)
	}
	if strings.Contains(result, "code=") {
		defaults = "outcome=refused"
	}
	s.add(at+5*millisecond, "result", "", n, "outcome=ok", defaults, result)
}

func (s *script) step(at int64, verb string, w []string) {
	conn, rest := "conn="+w[0], strings.Join(w[2:], " ")
	switch verb {
	case "pub":
		s.request(at, "t", "op=publish count=1 first="+strings.Join(w, " "), "partition=1 pos=@"+w[0])
	case "sub":
		s.channels[w[0]] = w[1]
		s.add(at, "subscribe", w[1], conn, "client=client"+w[0], "broker=a msg_timeout=2s extended=1", rest)
		s.add(at, "ready", "", conn, "count=10")
		s.add(at+millisecond, "subscribed", "", conn)
	case "get", "done":
		key := s.channels[w[0]] + w[1] + positions.FindString(rest)
		s.attempts[key]++
		if s.add(at, "delivery", "", conn, "message="+w[1], "pos=@"+w[1], fmt.Sprint("attempts=", s.attempts[key]), rest); verb == "done" {
			pos := s.records[len(s.records)-1].record.(*queue.Delivery).Pos
			s.add(at+millisecond, "answer", "", conn, fmt.Sprintf("verb=FIN pos=%x", pos))
		}
	case strings.ToUpper(verb):
		s.add(at, "answer", "", conn, "verb="+verb, "pos=@"+w[1], rest)
	case "ready", "reading", "closed", "rejected", "pull", "pull-ended":
		s.add(at, verb, "", conn, w[1], rest)
	case "crash", "stall", "disk-stall", "damage", "clock":
		p := Period{at, at + s.milliseconds(w[0]), 1}
		if verb == "clock" {
			s.clocks = append(s.clocks, p)
		} else {
			s.Incidents = append(s.Incidents, Incident{p, map[string]IncidentKind{"crash": Crash, "stall": Stall, "disk-stall": DiskStall, "damage": Damage}[verb], w[1], w[2]})
		}
	case "leader", "placement", "delays", "round-ended":
		s.add(at, verb, "t", w...)
	case "level":
		s.add(at, verb, "", "least="+w[0], "most="+w[0])
	case "final":
		s.add(at, "final", "")
		s.add(at+second, "audited", "t")
		s.add(at+second, "audited", "dead")
	default:
		s.request(at, w[0], "op="+verb+" "+w[1]+" "+rest, "")
	}
}

func (s *script) milliseconds(text string) int64 {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		s.t.Fatal(err)
	}
	return n * millisecond
}

// parse reads a script. It leaves out the steps that begin with the given mark.
func parse(t testing.TB, text, without string) *script {
	s := &script{t: t, attempts: map[string]int{}, channels: map[string]string{}}
	none := func(string, int64, int64) Excuse { return 0 }
	format := func(ns int64) string { return time.Duration(ns).String() }
	s.Environment = Environment{
		Exact: true, Elected: 2, Restarted: none, Withdrawn: none, FormatTime: format, FormatDuration: format,
		WrongClock: func(from, to, _ int64) Excuse { return s.clocks.during(from, to) },
	}
	s.add(1, "level", "", "least=3 most=3")
	for step := range strings.SplitSeq(strings.ReplaceAll(prelude+text, "\n", ";"), ";") {
		if w := append(strings.Fields(step), "", ""); len(w) > 2 && !strings.HasPrefix(w[0], without) {
			s.step(s.milliseconds(strings.TrimLeft(w[0], "!?")), w[1], w[2:])
		}
	}
	sortBy(s.records, func(r timed[queue.Record]) int64 { return r.at })
	return s
}

// violations returns the findings that have no excuse.
func (s *script) violations() (list []Finding, err error) {
	var h History
	for _, r := range s.records {
		if err := h.Add(r.at, r.record); err != nil {
			return nil, err
		}
	}
	for _, f := range h.Judge(s.Environment, Evidence{}).Findings {
		if f.Excuse == 0 {
			list = append(list, f)
		}
	}
	return list, nil
}
