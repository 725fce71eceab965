package steps

import (
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"
	"time"

	"pestle/faults/tracer"
	"pestle/internal/appnote"
)

var orderID = regexp.MustCompile(`order-\d+`)

func findOrders(data []byte) []string { return orderID.FindAllString(string(data), -1) }

// player feeds transcripts to a Watcher, without processes or sockets.
//
// A transcript is a list of calls, separated by semicolons, each "[!][@INSTANCE] [&]OP TARGET DATA".
// The ! marks a step, and the & a second thread. The target is "caller", a path, or a peer, where
// a + opens a connection for each input and the prefix tls encrypts it. In all of it, $ is the
// input's id, ^ the id in base64, and % a random name.
type player struct {
	*Watcher
	instances map[string]*launcher
	inputs    int
	now       time.Duration
	handled   chan string
	notes     []appnote.Note
}

func newPlayer() *player {
	p := &player{instances: map[string]*launcher{}, handled: make(chan string, 1000)}
	p.Watcher = newWatcher(Config{
		FindIDs: findOrders, NameOf: func(address string) string { return strings.TrimSuffix(address, ":1") },
		Handled: func(instance, input string) { p.handled <- instance + " " + input },
		Note:    func(n appnote.Note) { p.notes = append(p.notes, n) },
	})
	return p
}

func (p *player) nextInput() string {
	p.inputs++
	p.now += time.Second
	return fmt.Sprint("order-", p.inputs)
}

// play plays a transcript up to a hit. It returns the number of the marked step that was hit,
// -1 for another call, or 0.
func (p *player) play(transcript, id string) (hit int) {
	transcript = strings.NewReplacer("$", id, "^", base64.StdEncoding.EncodeToString([]byte(`["`+id+`"]`)), "%", strings.Repeat("x", p.inputs)).Replace(transcript)
	for line := range strings.FieldsFuncSeq(transcript, func(r rune) bool { return r == ';' }) {
		line, marked := strings.CutPrefix(strings.TrimSpace(line), "!")
		if marked {
			hit++
		}
		instance := "app-1"
		if line[0] == '@' {
			instance, line, _ = strings.Cut(line[1:], " ")
		}
		if p.instances[instance] == nil {
			p.instances[instance] = p.addLauncher(nil)
			*p.instances[instance].life = life{instance, strings.Split(instance, "-")[0]}
		}
		if p.dispatch(p.instances[instance], p.event(line, id)); p.held != nil {
			return map[bool]int{true: hit, false: -1}[marked]
		}
	}
	return 0
}

func (p *player) event(line, id string) tracer.Event {
	p.now += time.Millisecond
	fields := strings.SplitN(strings.TrimPrefix(line, "&")+" ", " ", 3)
	op, target, data := fields[0], fields[1], fields[2]
	e := tracer.Event{At: int64(p.now), PID: 1, TID: 1 + strings.Count(line, "&"), Medium: tracer.Outgoing, Target: strings.TrimSuffix(target, "+") + ":1", Paged: op == "page"}
	e.Op = map[string]tracer.Op{
		"<": tracer.Read, ">": tracer.Write, "page": tracer.Write, "rename": tracer.Rename, "unlink": tracer.Unlink,
		"sync": tracer.Sync, "lock": tracer.Lock, "unlock": tracer.Unlock,
	}[op]
	e.Conn = uint64(crc32.ChecksumIEEE([]byte(strings.ReplaceAll(target, "+", id))))
	switch {
	case target[0] == '/':
		e.Medium, e.Conn, e.Target = tracer.File, 0, target
	case target == "caller":
		e.Medium = tracer.Incoming
	case strings.HasPrefix(data, "handshake"):
		data = "\x16\x03\x03" + data
	case strings.HasPrefix(target, "tls"):
		data = "\x17\x03\x03\x00\x00" + strings.Repeat("\xff", len(data))
	}
	e.Data, e.Size, e.Waiting = []byte(data), len(data), p.holdsSoon() && e.Op.Changes()
	return e
}

// learn takes an idle sample, and five samples that cycle through the transcripts.
func (p *player) learn(idle string, transcripts ...string) []Step {
	p.BeginSample()
	p.play(idle+";"+idle, "")
	p.EndSample("")
	for i := range 5 {
		id := p.nextInput()
		p.BeginSample()
		p.play(idle+";"+transcripts[i%len(transcripts)]+";"+idle, id)
		p.EndSample(id)
	}
	return p.Learn()
}
