package core

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"testing"

	"pestle/broker/journal"
	"pestle/broker/nsq"
	"pestle/broker/step"
)

// Copies of unexported constants of package delivery.
const (
	clientPatience = 120 * second
	ledgerDelay    = 20 * step.Millisecond
	readRetry      = second
)

// Copies of unexported constants of package client.
const (
	maxRead      = 64
	maxUnread    = 1 << 20
	outputWindow = 64 << 10
)

// rig runs one Core in a test, with a simulated clock, disk and clients. The clock advances
// and the disk crashes only on request. It performs the Core's I/O requests (effects) one
// at a time.
type rig struct {
	t    testing.TB
	cfg  step.Config
	core *Core
	now  step.Time
	fx   step.Effects

	disk       map[uint64]*diskFile
	changes    []step.Effect // Disk operations that are requested but not performed yet.
	making     []step.Effect // File creations that are held back while r.slow is set.
	reads      []step.Effect
	arrived    []step.Event // Network events that are not passed to the core yet.
	noRoom     bool         // Make file creation fail, as on a full disk.
	hasScraps  bool         // despite noRoom, a file can be lengthened a little
	slow       bool         // Hold back file creations until this is false again.
	hung       bool         // Hold back all disk operations, as a hung disk would.
	slowReads  bool         // Hold back reads until this is false again.
	readsFirst bool         // Perform reads ahead of earlier writes.
	badRead    func(file uint64, offset int64, data []byte) (failed bool)

	clients map[step.ConnID]*connection
	watch   func(*connection, nsq.Notice) // If set, receives all responses and messages, which the connections then do not record.
	onSend  func(step.Effect)             // If set, sees all output to clients.
	lastID  step.ConnID
	replies map[step.RequestID]*step.Reply
	lastReq step.RequestID
	logs    []string
	exited  string
	stopped bool
	points  [step.PointCount]int
	outbox  []step.Effect // Frames for other nodes that are not delivered yet.
	trace   uint64        // Running hash of all I/O that the node has requested.
	effects int
	meter   *meter // If set, measures the cost of every event.

	unlisted bool // The test expects journal files without an on-disk message index, because its messages are tiny.
}

// diskFile is one simulated file: its content in the page cache, and the writes that a power
// loss can undo.
type diskFile struct {
	cached   []byte
	unsynced []unsyncedWrite
}

// unsyncedWrite is a write together with what is needed to undo it.
type unsyncedWrite struct {
	offset   int
	data     []byte
	replaced []byte // The bytes that the write has overwritten.
	oldSize  int    // The size of the file before the write.
}

// connection is the client side of a connection to a test node.
type connection struct {
	*nsq.Client
	r       *rig
	id      step.ConnID
	gone    bool // Either side has closed the connection.
	stuck   bool // The client reads nothing, so the broker's output is never reported as sent.
	silent  bool // The client sends nothing.
	notices []nsq.Notice
}

func newRig(t testing.TB, cfg step.Config) *rig {
	if cfg.FileSize == 0 {
		cfg.FileSize = 64 << 10
	}
	r := &rig{
		t: t, cfg: cfg, now: step.Time{Mono: 1e9, Wall: 1_700_000_000e9},
		disk: map[uint64]*diskFile{}, clients: map[step.ConnID]*connection{}, replies: map[step.RequestID]*step.Reply{},
	}
	r.start()
	return r
}

// start starts the node from the content of its disk.
func (r *rig) start() {
	r.t.Helper()
	if err := r.tryStart(); err != nil {
		r.t.Fatalf("the node does not start: %v", err)
	}
	r.settle()
}

func (r *rig) tryStart() error {
	r.cfg.Salt++ // Each start needs a different random seed for the journal's checksums.
	r.cfg.PoisonBuffers = true
	recovery := NewRecovery(r.cfg)
	if err := recovery.Load(r.files(), r.content); err != nil {
		return err
	}
	r.fx.Reset()
	core, err := recovery.Finish(r.now, &r.fx)
	if err != nil {
		return err
	}
	r.sameAsWhole(core, recovery.Unlisted())
	r.core, r.exited, r.stopped = core, "", false
	r.collect()
	return nil
}

// sameAsWhole checks that a recovery that reads the whole journal reaches the same state as
// the given Core, whose recovery may have skipped files.
func (r *rig) sameAsWhole(core *Core, unlisted string) {
	r.t.Helper()
	var fx step.Effects
	recovery := NewRecovery(r.cfg)
	err := recovery.LoadWhole(r.files(), r.content)
	if err != nil {
		return // The damage may be in a file that the fast recovery skips.
	}
	if unlisted != "" && !r.unlisted {
		r.t.Errorf("the whole journal is read without need: %s", unlisted)
	}
	whole, err := recovery.Finish(r.now, &fx)
	if err != nil {
		r.t.Fatal(err)
	}
	for group := range uint32(core.GroupCount()) {
		if got, want := core.View(group), whole.View(group); got != want || core.State(group, r.peek) != whole.State(group, r.peek) {
			r.t.Fatalf("group %d is %+v, and of the whole journal comes %+v", group, got, want)
		}
		if group > 0 {
			now, _ := core.LogTime(group)
			if want, _ := whole.LogTime(group); now != want {
				r.t.Fatalf("group %d: its log time is %d, and of the whole journal comes %d", group, now, want)
			}
		}
	}
}

// files lists the journal files for Recovery.Load.
func (r *rig) files() (list []File) {
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		list = append(list, File{Number: seq, Size: int64(len(r.disk[seq].cached))})
	}
	return list
}

// content returns the first size bytes of a journal file.
func (r *rig) content(file uint64, size int64) ([]byte, error) {
	return bytes.Clone(r.disk[file].cached[:size]), nil
}

// peek returns size bytes at a journal position, without copying them.
func (r *rig) peek(at journal.Position, size int64) []byte {
	return r.disk[at.File].cached[at.Offset:][:size]
}

// step passes one event to the node and queues the I/O that it requests.
func (r *rig) step(ev step.Event) {
	r.fx.Reset()
	if r.meter != nil {
		r.meter.step(r, ev)
		r.collect()
		return
	}
	if ev.Kind == step.EvTold {
		ev.Data = bytes.Clone(ev.Data) // The test may deliver the frame again.
		defer step.Poison(ev.Data)
	}
	r.core.Step(r.now, ev, &r.fx)
	if what := r.core.Anomaly(); what != "" {
		r.t.Fatalf("the node met an entry that no correct node proposes: %s", what)
	}
	if work := r.core.Idle(); work != "" {
		r.t.Fatalf("the node has %s, and does nothing", work)
	}
	r.collect()
}

func (r *rig) collect() {
	for _, p := range r.fx.Points {
		r.points[p]++
	}
	for _, e := range r.fx.List {
		if r.meter == nil {
			r.addToTrace(e)
		}
		switch e.Kind {
		case step.FxSend:
			r.receive(e)
		case step.FxClose:
			if c := r.clients[e.Conn]; !c.gone {
				c.gone = true
				r.arrived = append(r.arrived, step.Event{Kind: step.EvClosed, Conn: e.Conn})
			}
		case step.FxCreate, step.FxRecycle, step.FxWrite, step.FxSync, step.FxRemove:
			r.changes = append(r.changes, e)
		case step.FxRead:
			r.reads = append(r.reads, e)
		case step.FxTell:
			e.Data = bytes.Clone(e.Data)
			r.outbox = append(r.outbox, e)
		case step.FxReply:
			r.replies[e.Request] = e.Reply
		case step.FxLog:
			r.logs = append(r.logs, e.Line())
		case step.FxExit:
			r.exited = e.Text
		case step.FxStopped:
			r.stopped = true
		}
	}
}

// addToTrace mixes an I/O request into the hash with which tests check determinism.
func (r *rig) addToTrace(e step.Effect) {
	const fnvPrime = 1099511628211
	for _, field := range [...]uint64{
		uint64(e.Kind), uint64(e.Conn), e.Token, e.File, uint64(e.Offset), uint64(e.N), uint64(e.Level),
		uint64(crc32.ChecksumIEEE([]byte(e.Line()))), uint64(crc32.ChecksumIEEE(e.Data)),
	} {
		r.trace = (r.trace ^ field) * fnvPrime
	}
	r.effects++
}

func (r *rig) receive(e step.Effect) {
	if r.onSend != nil {
		r.onSend(e)
	}
	c := r.clients[e.Conn]
	if c.gone || c.stuck {
		return
	}
	r.arrived = append(r.arrived, step.Event{Kind: step.EvSent, Conn: e.Conn, N: len(e.Data)})
	c.Feed(e.Data)
	for {
		n, ok := c.Next()
		if !ok {
			break
		}
		if n.Kind == nsq.NoticeBroken {
			r.t.Fatalf("connection %d: the broker broke the protocol: %s", c.id, n.Text)
		}
		if r.watch != nil {
			r.watch(c, n)
			continue
		}
		c.notices = append(c.notices, n)
	}
}

// work performs one pending unit of work and reports whether there was any.
func (r *rig) work() bool {
	switch {
	case r.exited != "":
		return false
	case len(r.arrived) > 0:
		ev := r.arrived[0]
		r.arrived = r.arrived[1:]
		r.step(ev)
	case r.meter == nil && r.talk():
	case r.slow && len(r.changes) > 0 && r.changes[0].Kind == step.FxCreate:
		r.making, r.changes = append(r.making, r.changes[0]), r.changes[1:]
	case !r.slow && len(r.making) > 0:
		e := r.making[0]
		r.making = r.making[1:]
		r.change(e)
	case len(r.changes) > 0 && !r.hung && (!r.readsFirst || len(r.reads) == 0):
		e := r.changes[0]
		r.changes = r.changes[1:]
		r.change(e)
	case len(r.reads) > 0 && !r.slowReads:
		e := r.reads[0]
		r.reads = r.reads[1:]
		r.read(e)
	default:
		return false
	}
	return true
}

// talk passes the output of the first client that has any to the core, and reports whether
// there was one.
func (r *rig) talk() bool {
	for id := step.ConnID(1); id <= r.lastID; id++ {
		c := r.clients[id]
		if c == nil || c.gone || c.silent {
			continue
		}
		if out := c.TakeOutput(); len(out) > 0 {
			r.step(step.Event{Kind: step.EvData, Conn: id, Data: out})
			return true
		}
	}
	return false
}

func (r *rig) change(e step.Effect) {
	f := r.disk[e.File]
	switch e.Kind {
	case step.FxCreate:
		if r.noRoom {
			r.step(step.Event{Kind: step.EvCreated, Token: e.Token, Failed: true, Text: "no space left on device"})
			return
		}
		if f != nil {
			r.t.Fatalf("journal file %d is created twice", e.File)
		}
		r.disk[e.File] = &diskFile{cached: make([]byte, e.N)}
		r.step(step.Event{Kind: step.EvCreated, Token: e.Token})
	case step.FxRecycle:
		old := r.disk[e.From]
		if f != nil || old == nil {
			r.t.Fatalf("journal file %d, there: %t, is recycled as %d, there: %t", e.From, old != nil, e.File, f != nil)
		}
		copy(old.cached, e.Data)
		r.disk[e.File] = &diskFile{cached: old.cached}
		delete(r.disk, e.From)
		r.step(step.Event{Kind: step.EvCreated, Token: e.Token})
	case step.FxWrite:
		if e.Token != 0 {
			if r.hasScraps {
				f.write(e)
			}
			r.step(step.Event{Kind: step.EvExtended, Token: e.Token, Failed: !r.hasScraps})
			return
		}
		f.write(e)
		if !e.Shared {
			r.fx.Spare = scribbled(e.Data)
		}
	case step.FxSync:
		f.unsynced = nil
		r.step(step.Event{Kind: step.EvSynced, Token: e.Token})
	case step.FxRemove:
		if f == nil {
			r.t.Fatalf("journal file %d is removed and does not exist", e.File)
		}
		delete(r.disk, e.File)
	}
}

func (f *diskFile) write(e step.Effect) {
	w := unsyncedWrite{offset: int(e.Offset), data: bytes.Clone(e.Data), oldSize: len(f.cached)}
	w.replaced = bytes.Clone(f.span(w.offset, len(w.data)))
	copy(f.cached[w.offset:], w.data)
	f.unsynced = append(f.unsynced, w)
}

// scribbled overwrites a buffer that the real server would reuse, to prove that the broker
// no longer needs it.
func scribbled(data []byte) []byte {
	for done := copy(data, "\xa5"); done < len(data); {
		done += copy(data[done:], data[:done])
	}
	return data
}

// span returns size bytes of the file, which it first extends with zeros if necessary.
func (f *diskFile) span(offset, size int) []byte {
	if missing := offset + size - len(f.cached); missing > 0 {
		f.cached = append(f.cached, make([]byte, missing)...)
	}
	return f.cached[offset:][:size]
}

func (r *rig) read(e step.Effect) {
	if r.disk[e.File] == nil {
		r.step(step.Event{Kind: step.EvRead, Token: e.Token, Failed: true, Text: "it does not exist"})
		return
	}
	data := bytes.Clone(r.disk[e.File].cached[e.Offset : e.Offset+e.N])
	if r.badRead != nil && r.badRead(e.File, e.Offset, data) {
		r.step(step.Event{Kind: step.EvRead, Token: e.Token, Failed: true, Text: "input/output error"})
		return
	}
	r.step(step.Event{Kind: step.EvRead, Token: e.Token, Data: data})
	scribbled(data)
}

// settle runs the node until it has nothing left to do.
func (r *rig) settle() {
	r.t.Helper()
	for n := 0; r.work(); n++ {
		if n > 1_000_000 {
			r.t.Fatal("the node does not come to rest")
		}
	}
}

// pass advances time by ns, running every deadline on the way and all resulting work.
func (r *rig) pass(ns int64) {
	r.t.Helper()
	r.settle()
	end := r.now.Mono + ns
	for n := 0; ; n++ {
		due, ok := r.core.NextDeadline()
		if !ok || due > end || r.exited != "" || r.stopped {
			break
		}
		if n > 1_000_000 {
			r.t.Fatal("the node's timers do not come to rest")
		}
		r.elapse(due - r.now.Mono)
		r.step(step.Event{Kind: step.EvTimer})
		r.settle()
	}
	r.elapse(end - r.now.Mono)
}

// elapse advances the monotonic and wall clocks without running the node.
func (r *rig) elapse(ns int64) {
	if ns > 0 {
		r.now.Mono += ns
		r.now.Wall += ns
	}
}

// kill terminates the node as SIGKILL would. Completed writes survive; pending writes and
// all connections are lost.
func (r *rig) kill() {
	r.hangUpAll()
	for _, f := range r.disk {
		f.unsynced = nil
	}
}

// powerLoss is like kill, but also loses unsynced data. The keep callback returns how many
// bytes of an unsynced write of the given size survive.
func (r *rig) powerLoss(keep func(size int) int) {
	r.hangUpAll()
	for _, seq := range slices.Sorted(maps.Keys(r.disk)) {
		f := r.disk[seq]
		for _, w := range slices.Backward(f.unsynced) {
			copy(f.cached[w.offset:], w.replaced)
			f.cached = f.cached[:w.oldSize]
		}
		for _, w := range f.unsynced {
			copy(f.span(w.offset, keep(len(w.data))), w.data)
		}
		f.unsynced = nil
	}
}

func (r *rig) hangUpAll() {
	r.changes, r.reads, r.arrived = nil, nil, nil
	for _, c := range r.clients {
		c.gone = true
	}
	r.clients = map[step.ConnID]*connection{}
}

// evictBodies drops all message bodies from the node's cache.
func (r *rig) evictBodies() {
	for _, g := range r.core.Groups {
		for _, p := range g.Partitions {
			for o := range p.Next {
				if m, _ := p.Messages.At(o); m.Body != nil {
					r.core.writer.Replace(&p.Messages, m)
				}
			}
		}
	}
}

// restart kills the node and starts it again, without advancing time.
func (r *rig) restart() {
	r.t.Helper()
	r.kill()
	r.start()
}

func (r *rig) dial() *connection { return r.dialAs(nsq.ClientConfig{ClientID: "test"}) }

func (r *rig) dialAs(cfg nsq.ClientConfig) *connection {
	r.lastID++
	c := &connection{Client: nsq.NewClient(cfg), r: r, id: r.lastID}
	r.clients[c.id] = c
	r.step(step.Event{Kind: step.EvOpened, Conn: c.id, Text: "127.0.0.1:5555"})
	return c
}

// consumer dials and subscribes.
func (r *rig) consumer(topic, channel string, ready int64) *connection {
	c := r.dial()
	c.Subscribe(topic, channel)
	c.Ready(ready)
	r.settle()
	return c
}

// hangUp closes the connection from the client's side.
func (c *connection) hangUp() {
	c.gone = true
	c.r.arrived = append(c.r.arrived, step.Event{Kind: step.EvClosed, Conn: c.id})
}

// publish publishes each body and checks that the response is OK.
func (c *connection) publish(topic string, bodies ...string) {
	c.r.t.Helper()
	for _, body := range bodies {
		c.Publish(topic, []byte(body))
	}
	c.r.settle()
	for range bodies {
		c.want("OK")
	}
}

// got consumes the responses and messages received so far and returns one line for each.
func (c *connection) got() []string {
	c.r.settle()
	var lines []string
	for _, n := range c.notices {
		if line := describe(n); line != "" {
			lines = append(lines, line)
		}
	}
	c.notices = nil
	return lines
}

func describe(n nsq.Notice) string {
	switch n.Kind {
	case nsq.NoticeIdentified, nsq.NoticeSubscribed:
		return ""
	case nsq.NoticePublished:
		return "OK"
	case nsq.NoticeRefused, nsq.NoticeFailed:
		return string(n.Code) + " " + n.Text
	case nsq.NoticeDelivered:
		return fmt.Sprintf("%s/%d", n.Body, n.Attempts)
	case nsq.NoticeCloseWait:
		return "CLOSE_WAIT"
	}
	return fmt.Sprintf("notice %d", n.Kind)
}

// want checks the responses and messages received since the last check. Each expected line
// is "OK", "body/attempts" for a message, or the result of describe.
func (c *connection) want(lines ...string) {
	c.r.t.Helper()
	c.r.settle()
	var rest []nsq.Notice
	var got []string
	for i, n := range c.notices {
		if line := describe(n); line != "" {
			got = append(got, line)
		}
		if len(got) == len(lines) && len(lines) == 1 && lines[0] == "OK" {
			rest = c.notices[i+1:] // Consume only one response at a time.
			break
		}
	}
	c.notices = rest
	if strings.Join(got, " ") != strings.Join(lines, " ") {
		c.r.t.Errorf("connection %d got %q, want %q", c.id, got, lines)
	}
}

// deliveries consumes and returns the messages delivered so far.
func (c *connection) deliveries() []nsq.Notice {
	c.r.settle()
	var list, rest []nsq.Notice
	for _, n := range c.notices {
		if n.Kind == nsq.NoticeDelivered {
			list = append(list, n)
		} else {
			rest = append(rest, n)
		}
	}
	c.notices = rest
	return list
}

// request makes an HTTP call and returns its reply, or nil if there is no reply yet.
func (r *rig) request(q step.Request) *step.Reply {
	r.lastReq++
	q.ID = r.lastReq
	r.step(step.Event{Kind: step.EvRequest, Request: &q})
	r.settle()
	return r.replies[q.ID]
}

// stats returns the statistics of one channel.
func (r *rig) stats(topic, channel string) step.ChannelStats {
	r.t.Helper()
	reply := r.request(step.Request{Kind: step.ReqStats, Topic: topic, Channel: channel})
	if len(reply.Stats.Topics) != 1 || len(reply.Stats.Topics[0].Channels) != 1 {
		r.t.Fatalf("stats of %s/%s: %+v", topic, channel, reply.Stats)
	}
	return reply.Stats.Topics[0].Channels[0]
}

// logged reports whether a log line contains text.
func (r *rig) logged(text string) bool {
	for _, line := range r.logs {
		if strings.Contains(line, text) {
			return true
		}
	}
	return false
}
