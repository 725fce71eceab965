package workload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pestle/history"
	"pestle/history/random"
)

// disk holds the contents of the state file and the history file, which survive a kill.
type disk struct {
	name    string
	state   []byte
	history []byte
	now     int64
}

// records parses the history. Like the real history writer, it drops a torn last line.
func (d *disk) records(t *testing.T) []history.Event {
	t.Helper()
	d.history = d.history[:WholeLines(d.history)]
	var events []history.Event
	for _, line := range strings.SplitAfter(string(d.history), "\n") {
		if line == "" {
			continue
		}
		e, err := history.ParseLine([]byte(line))
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, e)
	}
	return events
}

func (d *disk) append(e history.Event) {
	d.now++
	e.Src, e.T = d.name, d.now
	e.Seq = uint64(strings.Count(string(d.history), "\n") + 1)
	d.history = history.AppendLine(d.history, e)
}

// killer simulates a kill. It lets a client perform a number of actions and interrupts the
// next one, so that a line is torn or a message is never sent.
type killer struct{ left int }

var errKilled = errors.New("killed")

func (k *killer) carryOut(d *disk, effects []Effect, wire func(Effect)) error {
	for _, e := range effects {
		torn := k.left == 0
		k.left--
		switch {
		case e.Kind == FxState && torn:
			d.state = append(d.state, e.Line[:len(e.Line)/2]...)
		case e.Kind == FxState:
			d.state = append(d.state, e.Line...)
		case e.Kind == FxHistory && torn:
			before := len(d.history)
			d.append(e.History)
			d.history = d.history[:(before+len(d.history))/2]
		case e.Kind == FxHistory:
			d.append(e.History)
		case !torn:
			wire(e)
		}
		if torn {
			return errKilled
		}
	}
	return nil
}

// reconcileProducer performs a restarted producer's recovery: it repairs the history from
// the state file.
func reconcileProducer(t *testing.T, d *disk) Resume {
	t.Helper()
	d.state = d.state[:WholeLines(d.state)]
	lines, err := ParseProducerLines(d.state)
	if err != nil {
		t.Fatal(err)
	}
	state, err := ReplayProducer(1, nil, lines)
	if err != nil {
		t.Fatal(err)
	}
	events := d.records(t)
	lacking, err := MissingFromProducer(producerConfig(), lines, events)
	if err != nil {
		t.Fatal(err)
	}
	if len(lacking) > 2 {
		t.Fatalf("one kill left more than one line out: %+v", lacking)
	}
	for _, e := range lacking {
		d.append(e)
	}
	return Resume{Incarnation: Incarnations(events) + 1, Highest: state.Highest}
}

// A producer is killed during each of its writes and sends in turn, and restarted several
// times. Afterwards its state file and its history agree, no id was used for two messages,
// and every message sent appears in both files.
func TestProducerKilledAtEveryEffect(t *testing.T) {
	for after := range 60 {
		d := &disk{name: "producer-1"}
		sent := map[ID]string{}   // body sent for each id
		tries := map[string]int{} // number of sends, by id and attempt number
		for life := range 4 {
			resume := reconcileProducer(t, d)
			for id := range sent {
				if id.Counter > resume.Highest {
					t.Fatalf("after %d effects: %s was sent, but the next life would begin at %d", after, id, resume.Highest+1)
				}
			}
			if resume.Incarnation > life+1 {
				t.Fatalf("life %d calls itself incarnation %d", life+1, resume.Incarnation)
			}
			runProducer(t, d, resume, &killer{left: after}, func(e Send) {
				if body, again := sent[e.ID]; again && body != string(e.Body) {
					t.Fatalf("after %d effects: %s went out with two bodies", after, e.ID)
				}
				sent[e.ID] = string(e.Body)
				tries[fmt.Sprint(e.ID, e.Try)]++
			})
		}
		reconcileProducer(t, d)
		checkProducerFiles(t, d)
		for try, n := range tries {
			if n > 1 {
				t.Fatalf("after %d effects: %s was sent %d times", after, try, n)
			}
		}
	}
}

// runProducer runs a producer until it is killed or reaches its step limit.
func runProducer(t *testing.T, d *disk, resume Resume, k *killer, sent func(Send)) {
	t.Helper()
	p, err := NewProducer(producerConfig(), resume)
	if err != nil {
		t.Fatal(err)
	}
	s := random.New(uint64(k.left), "answers", fmt.Sprint(resume.Highest))
	now := int64(resume.Incarnation) * 1_000_000 * ms
	queue, late := []Event{{Kind: EvStart}}, []Event(nil)
	for range 100 {
		if len(queue) == 0 {
			deadline, _ := p.NextDeadline()
			now = max(now, deadline)
			queue = append(queue, Event{Kind: EvTimer})
		}
		var fx Effects
		p.Step(now, queue[0], &fx)
		queue = queue[1:]
		err := k.carryOut(d, fx.List, func(e Effect) {
			try := e.Sends[0]
			sent(try)
			answer := Event{Kind: EvAck + EventKind(s.Below(3)), ID: try.ID, Try: try.Try}
			queue = append(queue, answer)
			if answer.Kind == EvUnknown && s.Below(2) == 0 { // the target's real response arrives after the timeout
				answer.Kind = EvAck + EventKind(s.Below(2))
				late = append(late, answer)
			}
		})
		if len(late) > 0 && s.Below(3) == 0 {
			queue, late = append(queue, late[0]), late[1:]
		}
		if err != nil {
			return
		}
	}
}

// checkProducerFiles checks that the state file and the history have the same attempts and
// acks in the same order, with attempts numbered from 1.
func checkProducerFiles(t *testing.T, d *disk) {
	t.Helper()
	lines, err := ParseProducerLines(d.state)
	if err != nil {
		t.Fatal(err)
	}
	var fromHistory []ProducerLine
	tries, acked := map[string]int{}, map[string]bool{}
	for _, e := range d.records(t) {
		if e.Ev != history.Attempt && (e.Ev != history.Ack || acked[e.ID]) { // the state file records only the first ack of an id
			continue
		}
		acked[e.ID] = e.Ev == history.Ack
		id, err := ParseID(e.ID)
		if err != nil {
			t.Fatal(err)
		}
		fromHistory = append(fromHistory, ProducerLine{ID: id, Ack: e.Ev == history.Ack})
		if e.Ev == history.Attempt {
			if tries[e.ID]++; e.Try != tries[e.ID] || e.Sum == "" || e.Size == 0 {
				t.Fatalf("attempt %d of %s is %+v", tries[e.ID], e.ID, e)
			}
		}
	}
	if !slices.Equal(lines, fromHistory) {
		t.Fatalf("state says\n%v\nhistory says\n%v", lines, fromHistory)
	}
}

// A consumer is killed during each of its writes and responses in turn. Afterwards its
// state file and its history agree, and every finished message appears in both.
func TestConsumerKilledAtEveryEffect(t *testing.T) {
	for after := range 30 {
		d := &disk{name: "consumer-shared-1"}
		confirmed := map[uint64]bool{}
		for life := range 4 {
			lines := reconcileConsumer(t, d)
			for token := range confirmed {
				if !slices.ContainsFunc(lines, func(l ConsumerLine) bool { return l.ID.Counter == token }) {
					t.Fatalf("after %d effects: producer-1-%d was confirmed, but has no state line", after, token)
				}
			}
			c, err := NewConsumer(consumerConfig(), Resume{Incarnation: life + 1})
			if err != nil {
				t.Fatal(err)
			}
			k := &killer{left: after}
			e := Event{Kind: EvStart}
			for n := uint64(1); n <= 10; n++ {
				var fx Effects
				c.Step(int64(life+1)*1000*ms, e, &fx)
				if k.carryOut(d, fx.List, func(e Effect) { confirmed[e.Token] = true }) != nil {
					break
				}
				counter := uint64(life)*100 + n
				body, _ := Message{ID: ID{1, counter}, Topic: "orders"}.Encode()
				e = Event{Kind: EvDelivery, Delivery: Delivery{Token: counter, Position: fmt.Sprintf("%016x", counter), Attempts: 1, Body: body}}
			}
		}
		lines := reconcileConsumer(t, d)
		var fromHistory []ConsumerLine
		for _, e := range d.records(t) {
			if e.Ev == history.Consume {
				id, err := ParseID(e.ID)
				if err != nil {
					t.Fatal(err)
				}
				fromHistory = append(fromHistory, ConsumerLine{ID: id, Position: e.Pos})
			}
		}
		if !slices.Equal(lines, fromHistory) {
			t.Fatalf("after %d effects: state says\n%v\nhistory says\n%v", after, lines, fromHistory)
		}
	}
}

func reconcileConsumer(t *testing.T, d *disk) []ConsumerLine {
	t.Helper()
	d.state = d.state[:WholeLines(d.state)]
	lines, err := ParseConsumerLines(d.state)
	if err != nil {
		t.Fatal(err)
	}
	lacking, err := MissingFromConsumer(consumerConfig(), lines, d.records(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range lacking {
		d.append(e)
	}
	return lines
}

// History events that are restored from a client's state file equal the ones lost in the
// kill, except for fields that the state file does not record.
func TestMissing(t *testing.T) {
	m := producerConfig().message(ID{1, 1})
	attempt := history.Event{Ev: history.Attempt, ID: "producer-1-1", Try: 1, Topic: "orders", Size: len(m.Payload), Sum: m.Sum().String()}
	started := history.Event{Ev: history.Note, What: history.NoteStarted}
	replayed := history.Event{Ev: history.Note, What: history.NoteReplayed, ID: "producer-1-1"}
	const why = "rebuilt from the state file"

	state := []ProducerLine{{ID: ID{1, 1}}, {ID: ID{1, 1}, Ack: true}}
	got, err := MissingFromProducer(producerConfig(), state, []history.Event{started, attempt})
	ack := history.Event{Ev: history.Ack, ID: "producer-1-1", Try: 1, Topic: "orders", Text: why}
	if want := []history.Event{ack, replayed}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the ack: got %+v, %v\nwant %+v", got, err, want)
	}

	// A late ack belongs to attempt 1, because attempt 2 definitely failed.
	tries := []history.Event{attempt, {Ev: history.Unknown, ID: attempt.ID, Try: 1}, attempt, {Ev: history.Fail, ID: attempt.ID, Try: 2}}
	tries[2].Try = 2
	got, err = MissingFromProducer(producerConfig(), append([]ProducerLine{state[0]}, state...), tries)
	if want := []history.Event{ack, replayed}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the late ack: got %+v, %v\nwant %+v", got, err, want)
	}

	got, err = MissingFromProducer(producerConfig(), state[:1], []history.Event{started})
	attempt.Text = why
	if want := []history.Event{attempt, replayed}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the attempt: got %+v, %v\nwant %+v", got, err, want)
	}

	got, err = MissingFromConsumer(consumerConfig(), []ConsumerLine{{ID{1, 1}, "0007"}}, []history.Event{started})
	consume := history.Event{Ev: history.Consume, ID: "producer-1-1", Topic: "orders", Channel: "shared", Consumer: "consumer-shared-1", Pos: "0007", Text: why}
	if want := []history.Event{consume, replayed}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the consume: got %+v, %v\nwant %+v", got, err, want)
	}
}

func TestContradictions(t *testing.T) {
	attempt := func(try int) history.Event { return history.Event{Ev: history.Attempt, ID: "producer-1-1", Try: try} }
	ack := history.Event{Ev: history.Ack, ID: "producer-1-1", Try: 1}
	note := history.Event{Ev: history.Note}
	for name, c := range map[string]struct {
		state  []ProducerLine
		events []history.Event
		want   Contradiction
	}{
		"history without state": {nil, []history.Event{note, attempt(1)},
			Contradiction{0, 2, "attempt of producer-1-1 is missing from the state file, which is always written before the history"}},
		"another event": {[]ProducerLine{{ID: ID{1, 1}}, {ID: ID{1, 1}}}, []history.Event{attempt(1), note, ack},
			Contradiction{2, 3, "the state file has attempt of producer-1-1, try 2, but the history has ack of producer-1-1, try 1"}},
		"another id": {[]ProducerLine{{ID: ID{1, 2}}}, []history.Event{attempt(1)},
			Contradiction{1, 1, "the state file has attempt of producer-1-2, try 1, but the history has attempt of producer-1-1, try 1"}},
		"another try": {[]ProducerLine{{ID: ID{1, 1}}}, []history.Event{attempt(2)},
			Contradiction{1, 1, "the state file has attempt of producer-1-1, try 1, but the history has attempt of producer-1-1, try 2"}},
	} {
		_, err := MissingFromProducer(producerConfig(), c.state, c.events)
		var got *Contradiction
		if !errors.As(err, &got) || *got != c.want {
			t.Errorf("%s: got %v, want %v", name, err, &c.want)
		}
	}
	consume := history.Event{Ev: history.Consume, ID: "producer-1-1", Pos: "0008"}
	_, err := MissingFromConsumer(consumerConfig(), []ConsumerLine{{ID{1, 1}, "0007"}}, []history.Event{consume})
	if want := "state line 1 and history line 1: the state file has consume of producer-1-1 at 0007, but the history has consume of producer-1-1 at 0008"; err == nil || err.Error() != want {
		t.Errorf("another position: got %v, want %s", err, want)
	}
}
