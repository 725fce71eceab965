package topics

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"pestle/history"
	"pestle/history/random"
	"pestle/internal/runnote"
	"pestle/internal/sidetopic"
	"pestle/internal/wait"
	"pestle/scenarios"
	"pestle/systems"
)

// This file makes the calls of one topic, and records them.

const (
	attemptWithin = 4 * time.Second
	retryPause    = 300 * time.Millisecond
	longestRetry  = 3 * time.Second
)

// topic is the state of one topic's goroutine.
type topic struct {
	*Group
	plan   scenarios.SideTopic
	random *random.Stream
	cues   chan time.Time

	node                    int // selects the member that gets the calls; it changes after a failure
	sent, turn              int // numbers of messages and of requests so far
	firstReplicas, replicas int
	acked                   []message              // since the topic was last created
	remaining               []systems.TopicRequest // the requests that complete the operation in progress
}

type message struct {
	id, lane string
	position int64
}

func (t *topic) spec() systems.SideTopic {
	return systems.SideTopic{Name: t.plan.Name, Settings: t.plan.Settings}
}

func (t *topic) note(e history.Event) {
	e.Ev, e.Topic = history.Note, t.plan.Name
	t.Note(e)
}

// record writes a typed note about the topic.
func (t *topic) record(n runnote.Note) { t.note(runnote.Line[history.Event](n)) }

// errNotConnected wraps the error of an attempt that sent nothing.
var errNotConnected = errors.New("no connection")

// changedNothing reports whether an attempt that ended with the error surely had no effect.
func changedNothing(err error) bool {
	return errors.Is(err, errNotConnected) || errors.Is(err, systems.ErrRefused) || errors.Is(err, systems.ErrUnsupported)
}

// attempt runs do with a new session. It ignores the end of ctx, because an attempt that is cut
// short has an unknown outcome, which would excuse the system.
func (t *topic) attempt(ctx context.Context, do func(context.Context, systems.TopicSession) error) error {
	ctx = context.WithoutCancel(ctx)
	session, n, err := t.connect(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errNotConnected, err)
	}
	defer session.Close()
	if err := do(ctx, session); err != nil {
		t.node++
		return fmt.Errorf("asking %s: %w", n.Name, err)
	}
	return nil
}

// connect opens a session on the topic's member, or else on the next that answers.
func (t *topic) connect(ctx context.Context) (session systems.TopicSession, n systems.Node, err error) {
	members := t.Members()
	err = errors.New("the cluster has no member")
	for range members {
		n = members[t.node%len(members)]
		err = within(ctx, func(ctx context.Context) (err error) {
			session, err = t.System.OpenTopic(ctx, n, t.spec())
			return err
		})
		if err == nil {
			break
		}
		t.node++
	}
	return session, n, err
}

// within gives one call its timeout.
func within(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := wait.WithTimeout(ctx, attemptWithin)
	defer cancel()
	return call(ctx)
}

// retry calls try until it succeeds or ctx is done. It returns the last error.
func retry(ctx context.Context, try func() error) error {
	for pause := retryPause; ; pause = min(pause*3/2, longestRetry) {
		if err := try(); err == nil || !wait.Sleep(ctx, pause) {
			return err
		}
	}
}

// request makes one attempt of an administrative request. If that names a message, id is its ID.
func (t *topic) request(ctx context.Context, r systems.TopicRequest, id string) error {
	t.turn++
	r.Turn, r.Members = t.turn, t.Members()
	if r.Replicas == 0 {
		r.Replicas = t.replicas
	}
	r.Replicas = min(r.Replicas, len(r.Members))
	return t.attempt(ctx, func(ctx context.Context, session systems.TopicSession) error {
		t.record(runnote.TopicRequest{Name: r.Name, Lane: r.Lane, Message: id, Replicas: r.Replicas})
		err := within(ctx, func(ctx context.Context) error { return session.Request(ctx, r) })
		outcome := history.Event{What: sidetopic.NoteDone, Text: r.Name, Channel: r.Lane, ID: id}
		switch {
		case errors.Is(err, systems.ErrAbsent):
			outcome.What, err = sidetopic.NoteAbsent, nil
		case changedNothing(err):
			outcome.What, outcome.Text = sidetopic.NoteRefused, r.Name+": "+oneLine(err)
		case err != nil:
			outcome.What, outcome.Text = sidetopic.NoteUnknown, r.Name+": "+oneLine(err)
		}
		t.note(outcome)
		return err
	})
}

func oneLine(err error) string { return strings.Join(strings.Fields(err.Error()), " ") }

// publish sends some messages at once, to the lanes in turn. None is sent again.
func (t *topic) publish(ctx context.Context, count int) error {
	return t.attempt(ctx, func(ctx context.Context, session systems.TopicSession) error {
		lanes := sidetopic.Lanes()
		batch, errs := make([]message, count), make([]error, count)
		var all sync.WaitGroup
		for i := range batch {
			t.sent++
			batch[i] = message{id: t.plan.Name + "-" + strconv.Itoa(t.sent), lane: lanes[t.sent%len(lanes)]}
			all.Go(func() { errs[i] = t.send(ctx, session, &batch[i]) })
		}
		all.Wait()
		var failure error
		for i, err := range errs {
			if err == nil {
				t.acked = append(t.acked, batch[i])
			} else {
				failure = err
			}
		}
		return failure
	})
}

func (t *topic) send(ctx context.Context, session systems.TopicSession, m *message) error {
	t.note(history.Event{What: sidetopic.NoteSent, ID: m.id, Channel: m.lane})
	err := within(ctx, func(ctx context.Context) (err error) {
		m.position, err = session.Send(ctx, m.lane, m.id)
		return err
	})
	if err == nil {
		t.note(history.Event{What: sidetopic.NoteAcked, ID: m.id, Channel: m.lane, Pos: strconv.FormatInt(m.position, 10)})
	}
	return err
}

// consume receives up to most messages of a lane, and finishes the first few. It returns the IDs of
// those that it received.
func (t *topic) consume(ctx context.Context, lane string, most, finishes int) (received []string, err error) {
	err = t.attempt(ctx, func(ctx context.Context, session systems.TopicSession) error {
		var deliveries []systems.TopicDelivery
		failure := within(ctx, func(ctx context.Context) (err error) {
			deliveries, err = session.Receive(ctx, lane, most)
			return err
		})
		for _, d := range deliveries {
			received = append(received, idOf(d.Body))
			t.note(history.Event{What: sidetopic.NoteReceived, ID: idOf(d.Body), Channel: lane, Pos: strconv.FormatInt(d.Position, 10)})
		}
		for _, d := range deliveries[:min(finishes, len(deliveries))] {
			if err := t.finish(ctx, lane, d); err != nil {
				return err
			}
		}
		return failure
	})
	return received, err
}

func (t *topic) finish(ctx context.Context, lane string, d systems.TopicDelivery) error {
	e := history.Event{What: sidetopic.NoteFinishing, ID: idOf(d.Body), Channel: lane}
	t.note(e)
	err := within(ctx, d.Finish)
	switch {
	case err == nil:
		e.What = sidetopic.NoteFinished
		t.note(e)
	case !changedNothing(err):
		e.What = sidetopic.NoteFinishUnknown
		t.note(e)
	}
	return err
}

// idOf returns the ID of a message with the given body. A damaged body may have any bytes.
func idOf(body string) string {
	const longest = 80
	quoted := strconv.QuoteToASCII(body[:min(len(body), longest)])
	return quoted[1 : len(quoted)-1]
}
