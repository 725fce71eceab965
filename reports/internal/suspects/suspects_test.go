package suspects

import (
	"fmt"
	"slices"
	"testing"

	"pestle/checker"
	"pestle/faults"
	"pestle/history"
	"pestle/internal/sidetopic"
)

const second = 1_000_000_000

// script writes a history whose events are two seconds apart.
type script struct {
	Watch
	now     int64
	planned []faults.Fault
}

func (s *script) add(e history.Event) {
	s.now += 2 * second
	e.T = s.now
	s.Observe(&e)
}

func (s *script) begin(episode int, kind faults.Kind, target string) (ref int) {
	ref = len(s.planned) + 1
	s.planned = append(s.planned, faults.Fault{Ref: ref, Kind: kind, Target: target, Episode: episode})
	s.add(history.Event{Ev: history.Fault, Edge: history.EdgeEffective, What: string(kind), Target: target, Ref: ref})
	return ref
}

func (s *script) end(ref int) {
	s.add(history.Event{Ev: history.Fault, Edge: history.EdgeEnded, Ref: ref})
}

func (s *script) strike(episode int, kind faults.Kind) { s.end(s.begin(episode, kind, "broker-1")) }

func (s *script) ready() {
	s.add(history.Event{Ev: history.Note, What: history.NoteReady, Target: "broker-1"})
}

func (s *script) settle() { s.add(history.Event{Ev: history.Note, What: history.NoteSettling}) }

func (s *script) publish(id string) {
	s.add(history.Event{Ev: history.Attempt, Src: "producer-1", ID: id})
	s.add(history.Event{Ev: history.Ack, Src: "producer-1", ID: id})
}

func (s *script) consumer(ev history.Kind, id string) {
	s.add(history.Event{Ev: ev, Src: "consumer-c-1", Channel: "c", ID: id})
}

func (s *script) pass(id string) {
	s.publish(id)
	s.consumer(history.Consume, id)
	s.consumer(history.Finish, id)
}

func TestSuspects(t *testing.T) {
	lost := checker.Violation{ID: "m", Channel: "c"}
	stranded := checker.Violation{ID: "m", Channel: "c", Code: checker.CauseMessageStranded}
	for _, c := range []struct {
		name, property string
		violation      checker.Violation
		write          func(*script)
		want           []string // episode/fault kind
	}{
		{"a loss ends with a later message's delivery", checker.NoDataLoss, lost, func(s *script) {
			s.strike(1, faults.Kill)
			s.publish("m")
			s.strike(2, faults.Pause)
			s.strike(3, faults.PowerLoss)
			s.pass("later")
			s.strike(4, faults.Kill)
		}, []string{"3/3 power-loss"}},
		{"a settled restart cannot have stranded a message that was delivered right after it", checker.Drain, stranded, func(s *script) {
			s.publish("m")
			s.strike(1, faults.Kill)
			s.Observe(&history.Event{T: s.now + 1, Ev: history.Note, What: history.NoteSettling})
			s.Observe(&history.Event{T: s.now + 2, Ev: history.Consume, Src: "consumer-c-1", Channel: "c", ID: "m"})
			s.strike(2, faults.DiskWriteShort)
			s.settle()
		}, []string{"2/2 disk-write-short"}},
		{"a loss on an unread channel has every episode since the ack", checker.NoDataLoss, lost, func(s *script) {
			s.strike(1, faults.Kill)
			s.settle()
			s.publish("m")
			s.strike(2, faults.Pause)
			s.settle()
			s.strike(3, faults.Kill)
			s.settle()
		}, []string{"3/3 kill", "2/2 pause"}},
		{"a channel that passes nothing leaves several", checker.NoDataLoss, lost, func(s *script) {
			s.publish("m")
			s.strike(1, faults.PowerLoss)
			s.strike(0, faults.Kill)
		}, []string{"1/1 power-loss", "0/2 kill"}},
		{"the copies of a repeated send do not pass a held message", checker.NoDataLoss, lost, func(s *script) {
			s.publish("twice")
			s.publish("twice")
			s.publish("m")
			s.strike(1, faults.Kill)
			s.consumer(history.Consume, "m")
			s.consumer(history.Consume, "twice")
			s.consumer(history.Consume, "twice")
			s.strike(2, faults.PowerLoss)
		}, []string{"2/2 power-loss"}},
		{"a held message was stored until its delivery, and is passed by another redelivery", checker.NoDataLoss, lost, func(s *script) {
			s.publish("m")
			s.publish("other")
			s.strike(1, faults.Kill)
			s.consumer(history.Consume, "m")
			s.consumer(history.Consume, "other")
			s.pass("later")
			s.strike(2, faults.Stop)
			s.consumer(history.Consume, "other")
			s.strike(3, faults.Kill)
		}, []string{"2/2 stop"}},
		{"the second copy of a repeated send does not pass a held message", checker.NoDataLoss, lost, func(s *script) {
			s.publish("m")
			s.publish("other")
			s.strike(1, faults.Pause)
			s.consumer(history.Consume, "m")
			s.consumer(history.Consume, "other")
			s.Observe(&history.Event{T: s.now + 1, Ev: history.Consume, Src: "consumer-c-1", Channel: "c", ID: "other", Attempts: 1})
			s.strike(2, faults.PowerLoss)
		}, []string{"2/2 power-loss"}},
		{"an episode is named once, by its blow", checker.NoDataLoss, lost, func(s *script) {
			impairment := s.begin(1, faults.DiskWriteShort, "broker-1")
			s.publish("m")
			s.end(impairment)
			s.pass("later")
			s.strike(1, faults.Kill)
		}, []string{"1/2 kill"}},
		{"a broker stays down after the fault that ended it", checker.ComesBack, checker.Violation{Detail: "broker-1 exited"}, func(s *script) {
			s.strike(1, faults.Kill)
			s.ready()
			s.strike(2, faults.Pause)
			s.strike(3, faults.PowerLoss)
			s.end(s.begin(4, faults.Kill, "broker-2"))
		}, []string{"3/3 power-loss"}},
		{"a finish is forgotten in the last restart", checker.AckFinality, lost, func(s *script) {
			s.pass("m")
			s.strike(1, faults.Stop)
			s.strike(2, faults.Kill)
			s.begin(3, faults.DiskSlow, "broker-1")
		}, []string{"2/2 kill"}},
		{"a message is stranded by the death of its consumer", checker.Drain, checker.Violation{Channel: "c"}, func(s *script) {
			s.pass("first")
			s.strike(1, faults.Kill)
			s.publish("m")
			s.consumer(history.Consume, "m")
			s.begin(2, faults.Kill, "consumer-c-1")
			s.strike(3, faults.Kill)
		}, []string{"2/2 kill"}},
		{"a lease that never expires needs no fault", checker.Drain, checker.Violation{Channel: "c"}, func(s *script) {
			s.publish("m")
			s.consumer(history.Consume, "m")
			s.add(history.Event{Ev: history.Note, What: history.NoteForgot, Channel: "c", ID: "m"})
			s.strike(1, faults.Kill)
		}, nil},
		{"a reused position counts from the older message", checker.EachTopic, checker.Violation{ID: "b", Detail: "b was acked at 1, as a had been"}, func(s *script) {
			s.strike(0, faults.Kill)
			s.add(history.Event{Ev: history.Note, What: sidetopic.NoteSent, ID: "a"})
			s.strike(0, faults.PowerLoss)
			s.add(history.Event{Ev: history.Note, What: sidetopic.NoteSent, ID: "b"})
		}, []string{"0/2 power-loss"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			var s script
			c.write(&s)
			c.violation.T = s.now + 1
			s.strike(9, faults.PowerLoss)                                                               // comes after the violation
			s.planned = append(s.planned, faults.Fault{Ref: 99, Kind: faults.Kill, Target: "broker-1"}) // has no effect
			var got []string
			for _, x := range s.Of(c.property, c.violation, s.planned) {
				got = append(got, fmt.Sprintf("%d/%d %s", x.Episode, x.Fault, x.Kind))
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestAnotherLossTellsWhichSuspectDidHarm(t *testing.T) {
	var s script
	s.publish("early")
	s.strike(1, faults.Kill)
	s.publish("late")
	s.strike(2, faults.PowerLoss)
	losses := checker.Property{Slug: checker.NoDataLoss, Violations: []checker.Violation{{ID: "early", T: s.now}, {ID: "late", T: s.now}}}
	both := s.Of(losses.Slug, losses.Violations[0], s.planned)
	if got := s.Narrow(both, losses, s.planned); !slices.Equal(got, both[1:]) {
		t.Errorf("with the later loss, the suspects are %v", got)
	}
	losses.Violations = losses.Violations[:1]
	if got := s.Narrow(both, losses, s.planned); len(got) != 2 {
		t.Errorf("without it, the suspects are %v", got)
	}
}
