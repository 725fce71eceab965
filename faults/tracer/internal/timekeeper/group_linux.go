//go:build amd64 || arm64

package timekeeper

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"io"
	"slices"

	"pestle/faults/tracer/internal/wake"
)

// This file lets several tracers share a clock.
//
//	follower               leader
//	join         ->
//	             <-  setClock (all jumps so far), goOn
//	             <-  askReport
//	answerReport ->               as soon as the follower's threads sleep
//	             <-  setClock
//	confirm      ->
//	             <-  goOn         when all have confirmed
//	notice       ->               at any time, and in place of join if it cannot trace its program

type messageKind uint8

const (
	join messageKind = iota + 1
	setClock
	confirm
	goOn
	askReport
	answerReport
	notice
)

type message struct {
	Kind   messageKind
	Name   string
	Jumps  []jump
	Round  int
	Pace   pace
	First  bool // see Keeper.survey
	Relist bool // the report must have every connection, also one that no process has accepted
	Report report

	Stopped, Privileged string // see Keeper
}

// peer is a connection to another tracer. Each message is its length and then a part of a gob stream.
type peer struct {
	socket    *wake.Socket
	in, out   bytes.Buffer
	decoder   *gob.Decoder
	encoder   *gob.Encoder
	onMessage func(message)
	onClose   func()
}

const lengthSize = 4

func (p *peer) open(loop *wake.Loop, fd int) (err error) {
	p.decoder = gob.NewDecoder(&p.in)
	p.encoder = gob.NewEncoder(&p.out)
	p.socket, err = loop.Add(fd, p.receive)
	return err
}

func (p *peer) send(m message) {
	_, _ = p.socket.Write(p.frame(m)) // receive notices a broken connection
}

// frame encodes a message. The result is valid until the next call.
func (p *peer) frame(m message) []byte {
	p.out.Reset()
	p.out.Write(make([]byte, lengthSize))
	_ = p.encoder.Encode(&m) // the type can be encoded, and the buffer never fails
	frame := p.out.Bytes()
	binary.LittleEndian.PutUint32(frame, uint32(len(frame)))
	return frame
}

func (p *peer) receive(input []byte) (used int) {
	if input == nil {
		p.onClose()
		return 0
	}
	if len(input) < lengthSize || len(input) < int(binary.LittleEndian.Uint32(input)) {
		return 0
	}
	used = max(int(binary.LittleEndian.Uint32(input)), lengthSize)
	p.in.Write(input[lengthSize:used])
	var m message
	if p.decoder.Decode(&m) == nil {
		p.onMessage(m)
	}
	return used
}

// messagePause limits the wait for a message, whose signal is lost if it comes just before the wait.
const messagePause = 40 * millisecond

// awaitsMessage reports whether a scan is of no use until another tracer has said something.
func (k *Keeper) awaitsMessage() bool {
	if k.follower != nil {
		return k.follower.asked == nil
	}
	return k.leader.asking || k.leader.confirmBy != 0
}

// member is the leader's view of a follower.
type member struct {
	peer
	name      string
	report    *report // its answer in the latest survey, or nil
	confirmed bool    // it has made the latest jump
}

func (m *member) obstacle() string { return keptRunning(m.name) }

// admit adds a follower that has just connected.
func (l *leader) admit(fd int) {
	m := &member{confirmed: true}
	m.onMessage = func(said message) {
		switch {
		case said.Kind == join:
			m.name = said.Name
			l.noteJoined(m.name)
		case said.Kind == notice:
			l.stop(said.Stopped)
			l.privileged = cmp.Or(l.privileged, said.Privileged)
		case said.Kind == confirm:
			m.confirmed = said.Round == len(l.files.jumps)
		case said.Kind == answerReport && said.Round == l.round:
			m.report = &said.Report
		}
	}
	m.onClose = func() {
		l.members = slices.DeleteFunc(l.members, func(other *member) bool { return other == m })
		l.asking = false
	}
	if m.open(l.loop, fd) != nil {
		return
	}
	l.members = append(l.members, m)
	l.asking = false
	m.send(message{Kind: setClock, Jumps: l.files.jumps})
	m.send(message{Kind: goOn})
}

// follower is the part of a Keeper that obeys a leader.
type follower struct {
	*Keeper
	peer
	asked   *message // the request for a report that is still open, or nil
	jumping bool     // the leader waits for the other followers, so no timer may fire
	joined  bool
	told    string // what the latest notice said
}

// Follow returns a Keeper that follows the leader at the other end of a socket. It waits for the
// leader's time.
func Follow(loop *wake.Loop, fd int, name string) (*Keeper, error) {
	k, err := newKeeper(loop)
	if err != nil {
		closeProc(fd)
		return nil, err
	}
	f := &follower{Keeper: k}
	k.follower = f
	f.onMessage = f.obey
	f.onClose = func() { f.jumping = false }
	if err := f.open(loop, fd); err != nil {
		return nil, err
	}
	f.send(message{Kind: join, Name: name})
	for !f.joined {
		if f.socket.Closed() {
			return nil, errors.New("the leader of the clock has gone")
		}
		loop.AwaitSockets()
		loop.Exchange()
	}
	return k, nil
}

// Decline tells the leader at the other end of a socket why a program runs in real time. The reason
// is a clause.
func Decline(leader io.Writer, why string) {
	var p peer
	p.encoder = gob.NewEncoder(&p.out)
	_, _ = leader.Write(p.frame(message{Kind: notice, Stopped: why})) // a leader that has gone skips nothing
}

func (f *follower) obey(m message) {
	f.backoff = 0
	switch m.Kind {
	case setClock:
		if last := len(m.Jumps) - 1; last >= 0 {
			f.files.jumps = append(f.files.jumps, m.Jumps[:last]...)
			f.setOffset(m.Jumps[last])
		}
		f.jumping = true
		f.send(message{Kind: confirm, Round: len(f.files.jumps)})
	case goOn:
		f.jumping = false
		f.joined = true
	case askReport:
		f.asked = &m
		f.setPace(m.Pace)
		if m.Relist {
			f.network.listedAt = 0
		}
	}
}

// tellLeader passes on what concerns the whole run.
func (f *follower) tellLeader() {
	if news := f.stopped + f.privileged; news != f.told {
		f.told = news
		f.send(message{Kind: notice, Stopped: f.stopped, Privileged: f.privileged})
	}
}

func (f *follower) advance() {
	f.tellLeader()
	if f.jumping || f.endDueWaits() || f.asked == nil {
		return
	}
	r, _, idle := f.survey(f.asked.First)
	if !idle {
		return
	}
	f.send(message{Kind: answerReport, Round: f.asked.Round, Report: r})
	f.asked = nil
}
