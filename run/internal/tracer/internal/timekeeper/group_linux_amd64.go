package timekeeper

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"errors"
	"slices"

	"pestle/run/internal/tracer/internal/wake"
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

type messageKind uint8

const (
	join messageKind = iota + 1
	setClock
	confirm
	goOn
	askReport
	answerReport
)

type message struct {
	Kind   messageKind
	Name   string
	Jumps  []jump
	Round  int
	Grain  int64
	Report report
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
	p.out.Reset()
	p.out.Write(make([]byte, lengthSize))
	_ = p.encoder.Encode(&m) // the type can be encoded, and the buffer never fails
	frame := p.out.Bytes()
	binary.LittleEndian.PutUint32(frame, uint32(len(frame)))
	_, _ = p.socket.Write(frame) // receive notices a broken connection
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
	}
}

func (f *follower) advance() {
	if f.jumping || f.endDueWaits() || f.asked == nil {
		return
	}
	r, _, idle := f.survey(f.asked.Grain)
	if !idle && f.stopped == "" {
		return
	}
	r.Stopped = f.stopped
	f.send(message{Kind: answerReport, Round: f.asked.Round, Report: r})
	f.asked = nil
}
