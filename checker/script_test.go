package checker

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pestle/history"
)

// A script is a human-readable history with one event per line:
//
//	<ms> <source> <event> <words…> [key=value…]
//
// The sources are the producers p1 and p2, the consumer o1 of channel "ordered", the
// consumers s1 and s2 of channel "shared", and the harness h. Line numbers are assigned
// automatically, and sizes and checksums derive from the ID; key=value overrides a field.
// Each consume is followed by an automatic finish, unless the consumer's next line about
// the message is another response, such as requeue, forgot or lost (killed before it could
// respond).
//
//	100 p1 attempt 1               120 o1 consume p1-1 @1
//	105 p1 ack 1                   121 o1 requeue p1-1 @1
//	300 h fault kill broker-1 effective 3
//	310 p2 started 2               900 h drained ordered
type script string

var sources = map[string]string{
	"p1": "producer-1", "p2": "producer-2", "o1": "consumer-ordered-1", "o2": "consumer-ordered-2",
	"s1": "consumer-shared-1", "s2": "consumer-shared-2", "h": "harness",
}

const testTopic = "orders"

// events turns the script into a history.
func (s script) events(t testing.TB) []history.Event {
	t.Helper()
	var list []history.Event
	tries := map[string]int{}
	lines := s.lines(t)
	for i, line := range lines {
		words := strings.Fields(line)
		if words[2] == "lost" {
			continue
		}
		e, err := parseScriptLine(words, tries)
		if err != nil {
			t.Fatalf("script line %q: %v", line, err)
		}
		if e.What == "" && (e.Ev == history.Fail || e.Ev == history.Unknown) {
			e.What = history.CauseOther
		}
		if e.Channel == "" && (e.What == history.NoteAppTrial || e.What == history.NoteAppStruck) {
			e.Channel = classByName(t, e.Pos)
		}
		list = append(list, e)
		if (e.Ev == history.Consume || e.What == history.NoteMalformed) && !answered(words, lines[i+1:]) {
			e.Ev, e.What, e.Attempts, e.Size, e.Sum, e.Held, e.Text = history.Finish, "", 0, 0, "", 0, ""
			list = append(list, e)
		}
	}
	return number(list)
}

// answered reports whether the script has an explicit response to this consume, so that no
// automatic finish is needed.
func answered(consume []string, lines []string) bool {
	for _, line := range lines {
		words := strings.Fields(line)
		if len(words) < 5 || words[1] != consume[1] || words[3] != consume[3] || words[4] != consume[4] {
			continue
		}
		return slices.Contains([]string{"finish", "requeue", "forgot", "hung-up", "lost", "touch"}, words[2])
	}
	return false
}

// lines returns the script's lines sorted by time.
func (s script) lines(t testing.TB) []string {
	t.Helper()
	var lines []string
	for line := range strings.SplitSeq(string(s), "\n") {
		if line = strings.TrimSpace(line); line != "" {
			lines = append(lines, line)
		}
	}
	ms := func(line string) int64 {
		n, err := strconv.ParseInt(strings.Fields(line)[0], 10, 64)
		if err != nil {
			t.Fatalf("script line %q: %v", line, err)
		}
		return n
	}
	slices.SortStableFunc(lines, func(a, b string) int { return cmp.Compare(ms(a), ms(b)) })
	return lines
}

// number sorts the events as a merged history would, and numbers the events of each
// process.
func number(list []history.Event) []history.Event {
	seqs := map[string]uint64{}
	for i := range list {
		seqs[list[i].Src]++
		list[i].Seq = seqs[list[i].Src]
	}
	slices.SortFunc(list, func(a, b history.Event) int {
		if a.Before(&b) {
			return -1
		}
		return 1
	})
	return list
}

func parseScriptLine(words []string, tries map[string]int) (history.Event, error) {
	ms, err := strconv.ParseInt(words[0], 10, 64)
	if err != nil {
		return history.Event{}, err
	}
	e := history.Event{T: (ms + 1000) * 1e6, Src: sources[words[1]], Ev: history.Note, What: words[2]}
	args, settings := splitSettings(words[3:])
	switch words[2] {
	case "attempt", "ack", "fail", "unknown", "gave-up", "sentinel":
		e.ID, e.Topic = e.Src+"-"+args[0], testTopic
		if words[2] == "attempt" {
			tries[e.ID]++
			e.Size, e.Sum = content(e.ID)
		}
		e.Try = tries[e.ID]
		if words[2] != "gave-up" && words[2] != "sentinel" {
			e.Ev, e.What = history.Kind(words[2]), ""
		}
	case "consume", "finish", "requeue", "touch", "malformed", "forgot", "hung-up", "overrun", "finish-confirmed", "finish-pending", "finish-taken":
		e.Topic, e.Channel, e.Consumer = testTopic, strings.Split(e.Src, "-")[1], e.Src
		e.ID, e.Pos = longID(args[0]), position(args[1])
		if slices.Contains([]string{"consume", "finish", "requeue", "touch"}, words[2]) {
			e.Ev, e.What = history.Kind(words[2]), ""
		}
		if words[2] == "consume" {
			e.Attempts, e.Held = 1, 1
			e.Size, e.Sum = content(e.ID)
		}
	case "assigned", "committed":
		e.Topic, e.Channel, e.Pos = testTopic, strings.Split(e.Src, "-")[1], position(args[0])
	case "txn-read", "txn-commit":
		e.ID, e.Pos = longID(args[0]), position(args[1])
	case "kept":
		e.Topic, e.ID, e.Pos = testTopic, longID(args[0]), position(args[1])
	case "replica-has":
		e.Topic, e.Target, e.ID = testTopic, args[0], longID(args[1])
	case "replica-read":
		e.Topic, e.Target = testTopic, args[0]
	case "read-back", "unreadable", "retention", "replicas-keep", "replicas-asked", "replicas-done":
		e.Topic = testTopic
	case "phase":
		e.Ev, e.What = history.Phase, args[0]
	case "fault":
		e.Ev, e.What, e.Target, e.Edge = history.Fault, args[0], args[1], args[2]
		e.Ref, err = strconv.Atoi(args[3])
	case "started":
		e.Try, err = strconv.Atoi(args[0])
	case "exited", "crashed", "absent", "restarted", "ready", "starved", "client-starved", "memory", "storage", "changing", "added", "removed", "leads", "received", "leader-asked", "leader-settled":
		e.Target = args[0]
	case "watched", "settled", "rebooted":
	case "app", "app-started", "app-starved", "app-effect", "app-effect-name", "app-effect-gone", "app-read", "app-final", "app-unreadable", "app-caveat":
	case "app-checked", "app-exited", "app-recovered", "app-stalled", "app-dependent", "app-trial", "app-struck", "app-clock", "app-wait-cut":
	case "app-undecided", "app-closed", "app-promised", "app-backlog", "app-hung", "app-store", "app-handled", "app-untraced", "app-missed", "app-drained", "app-set-aside", "app-located", "app-overdue", "app-dead-letter":
	case "app-invariant-read", "app-invariant-awaited":
	case "key-put", "key-delete", "key-acked", "key-refused", "key-unknown", "key-found", "keys-read", "keys-stuck", "keys-unreadable":
	case "invariant":
		e.Target, e.Text = args[0], args[1]+": as seen"
	case "drained", "backlog", "created", "emptied", "deleted", "paused", "resumed", "requested":
		e.Topic, e.Channel = testTopic, args[0]
	case "stored":
		e.Topic, e.Channel, e.ID = testTopic, args[0], longID(args[1])
	case "stopped", "connected", "disconnected", "tick", "replayed", "deaf", "holding", "answering", "credit", "mistake", "cut-short", "fresh-consumers":
	case "flood", "failover", "settling", "episode-began", "episode-ended":
		e.Ref = 1
	case "met-messages", "channel-unread", "memory-limited", "memory-full":
	default:
		err = fmt.Errorf("there is no event %q", words[2])
	}
	if err == nil {
		err = set(&e, settings)
	}
	return e, err
}

func splitSettings(words []string) (args, settings []string) {
	for _, w := range words {
		if strings.Contains(w, "=") {
			settings = append(settings, w)
		} else {
			args = append(args, w)
		}
	}
	return args, settings
}

func set(e *history.Event, settings []string) error {
	for _, s := range settings {
		key, value, _ := strings.Cut(s, "=")
		n, _ := strconv.Atoi(value)
		switch key {
		case "pos":
			e.Pos = value
		case "try":
			e.Try = n
		case "attempts":
			e.Attempts = n
		case "batch":
			e.Batch = n
		case "held":
			e.Held = n
		case "defer": // ms
			e.Defer = int64(n) * 1e6
		case "text":
			e.Text = value
		case "what":
			e.What = value
		case "size":
			e.Size = n
		case "sum":
			e.Sum = value
		case "id":
			e.ID = value
		case "src":
			e.Src = value
		case "topic":
			e.Topic = value
		case "target":
			e.Target = value
		case "channel":
			e.Channel = value
		case "consumer":
			e.Consumer = value
		case "edge":
			e.Edge = value
		case "peer":
			e.Peer = value
		default:
			return fmt.Errorf("there is no field %q", key)
		}
	}
	return nil
}

// longID expands a short message ID such as p1-7 to producer-1-7. Other IDs are unchanged.
func longID(short string) string {
	if head, counter, ok := strings.Cut(short, "-"); ok && sources[head] != "" {
		return sources[head] + "-" + counter
	}
	return short
}

// position expands a script's shorthand for where a message is stored. @7 is Pestle's
// message 7 of partition 1, @2:7 is message 7 of partition 2, and @2/7 is Kafka-style
// offset 7 of partition 2.
func position(short string) string {
	if strings.Contains(short, "/") {
		return short[1:]
	}
	partition, offset, ok := strings.Cut(strings.TrimPrefix(short, "@"), ":")
	if !ok {
		partition, offset = "1", partition
	}
	p, _ := strconv.Atoi(partition)
	o, _ := strconv.Atoi(offset)
	return fmt.Sprintf("%05x%011x", p, o)
}

// content returns the size and checksum of the message with the given ID.
func content(id string) (size int, sum string) {
	hash := fnv.New64a()
	hash.Write([]byte(id))
	h := hash.Sum64()
	return 100 + int(h%1000), fmt.Sprintf("%016x%016x%016x%016x", h, h*3, h*5, h*7)
}

// edit returns the script with the edits applied: "- line" removes a line, and "+ line"
// adds one. Spacing does not matter, nor does the order, because events are sorted by time.
func (s script) edit(t testing.TB, edits ...string) script {
	t.Helper()
	lines := s.lines(t)
	for _, change := range edits {
		text := strings.Join(strings.Fields(change[1:]), " ")
		if change[0] == '+' {
			lines = append(lines, text)
			continue
		}
		found := slices.IndexFunc(lines, func(line string) bool { return strings.Join(strings.Fields(line), " ") == text })
		if found < 0 {
			t.Fatalf("the script has no line %q", text)
		}
		lines = slices.Delete(lines, found, found+1)
	}
	return script(strings.Join(lines, "\n"))
}

// testConfig returns the checker configuration for the test scripts.
func testConfig() Config {
	return Config{
		Streams: []Stream{
			{Topic: testTopic, Channel: "ordered", Consumers: []string{"consumer-ordered-1"}},
			{Topic: testTopic, Channel: "shared", Consumers: []string{"consumer-shared-1", "consumer-shared-2"}},
		},
		Producers:   []string{"producer-1", "producer-2"},
		Order:       OrderPartition,
		MaxTries:    3,
		MinSize:     100,
		MaxSize:     1099,
		MsgTimeout:  5e9,
		Recovery:    1e9,
		Memory:      1000,
		Entries:     50,
		Storage:     10_000,
		Exact:       true,
		FaultKinds:  []string{"kill", "pause"},
		Claims:      ClaimNames(),
		WarmUpFloor: 2,
		Ready:       map[string]int{"consumer-ordered-1": 1, "consumer-shared-1": 5, "consumer-shared-2": 5},
	}
}

// failer is the subset of methods shared by testing.T and rapid.T.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
}

// verdictOf checks a whole history and returns its verdict. It fails the test if the history is
// malformed.
func verdictOf(t failer, cfg Config, events []history.Event) Verdict {
	t.Helper()
	c := New(cfg)
	for _, e := range events {
		if err := c.Observe(&e); err != nil {
			t.Fatalf("the history is refused: %v", err)
		}
	}
	return c.Verdict()
}

func (v Verdict) property(t failer, slug string) Property {
	t.Helper()
	for _, p := range v.Properties {
		if p.Slug == slug {
			return p
		}
	}
	t.Fatalf("the verdict has no property %s", slug)
	return Property{}
}

// explain formats a verdict for a test failure message.
func explain(v Verdict) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s\n", v.Status, v.Reason)
	for _, p := range v.Properties {
		fmt.Fprintf(&b, "  %-20s %-14s %s\n", p.Slug, p.Status, p.Reason)
		for _, x := range p.Violations {
			fmt.Fprintf(&b, "    %s\n    %s\n", x.Cause, x.Detail)
		}
	}
	for _, c := range v.Claims {
		fmt.Fprintf(&b, "  %-40s %d\n", c.Name, c.Count)
	}
	return b.String()
}

// classByName returns the class that a trial gets when its line is read, so that a script need not state it.
func classByName(t testing.TB, trial string) string {
	read, err := history.ParseLine(history.AppendLine(nil, history.Event{Seq: 1, T: 1, Src: "harness", Ev: history.Note, What: history.NoteAppTrial, Pos: trial}))
	if err != nil {
		t.Fatal(err)
	}
	return read.Channel
}
