package steps

import (
	"slices"
	"strings"

	"pestle/faults/tracer"
)

// write is a call that may be a step.
type write struct {
	*call
	input   string // the input that the instance is working on, or "" if it has shown none
	named   bool   // the data contains that input's id
	setup   bool   // its connection is new, and has not carried an id yet
	routine bool   // an idle service makes the same write
}

// exchange is the state of a connection.
type exchange struct {
	working  bool // the latest write was not one that an idle service makes
	answered bool // data has been read since the latest write
	asked    bool // since the latest write, data has been read that an idle service does not get
	served   bool // data has ever been read
	setup    bool
}

// transaction is a run of writes by one process to one file and its journal.
type transaction struct {
	tid    int
	locked bool // it began under a lock, and so lasts until the unlock
	named  bool
}

type openFile struct {
	life *life
	pid  int
	path string
}

// sieve picks the writes that may be steps from the calls of all instances.
type sieve struct {
	idle         *background
	wanted       func(id string) bool // tells the inputs of interest from earlier ones
	inputs       map[*life]string
	exchanges    map[channel]exchange
	transactions map[openFile]*transaction
	locked       map[openFile]bool // the file has been locked since its latest transaction began
	stale        map[channel]bool  // the thread is working on an earlier input
	prompted     map[channel]bool  // the thread has read something new since its latest transaction
}

func newSieve(idle *background, wanted func(string) bool) *sieve {
	return &sieve{
		idle: idle, wanted: wanted, inputs: map[*life]string{}, exchanges: map[channel]exchange{},
		transactions: map[openFile]*transaction{}, locked: map[openFile]bool{}, stale: map[channel]bool{}, prompted: map[channel]bool{},
	}
}

// sift takes the next call, and reports whether it may be a step.
func (s *sieve) sift(c *call) (w write, kept bool) {
	w = s.attribute(c)
	switch {
	case c.Op == tracer.Read:
		x, news := s.exchanges[c.connection()], w.named || !s.idle.reads.has(c)
		x.answered, x.served, x.asked = true, true, x.asked || news
		s.exchanges[c.connection()] = x
		if news && c.Medium != tracer.Pipe || w.named {
			s.prompted[c.thread()] = true
			s.endTransactions(c)
		}
	case c.Medium == tracer.File:
		kept = s.siftFile(w)
	case c.control && !c.opens:
	default:
		if kept = s.siftSocket(&w); kept {
			s.endTransactions(c)
		}
	}
	return w, kept && !s.stale[c.thread()]
}

// attribute decides which input a call belongs to.
func (s *sieve) attribute(c *call) write {
	w := write{call: c, input: s.inputs[c.life]}
	if c.Paged && !c.novel && w.input != "" {
		return w // a page also holds the records of other inputs
	}
	for _, id := range slices.Backward(c.ids) {
		if w.named = s.wanted(id); w.named {
			if id != w.input && (c.novel || !slices.Contains(c.ids, w.input)) {
				w.input, s.inputs[c.life] = id, id
				clear(s.stale)
			}
			delete(s.stale, c.thread())
			return w
		}
	}
	if len(c.ids) == 1 && c.Op.Changes() && !c.Paged && c.Medium != tracer.Incoming {
		s.stale[c.thread()] = true
	} else if len(c.ids) == 0 && c.Op == tracer.Read && c.Data == nil {
		delete(s.stale, c.thread()) // encrypted data may be the next input
	}
	return w
}

func (s *sieve) siftSocket(w *write) bool {
	before := s.exchanges[w.connection()]
	poll := !w.named && s.idle.polls.has(w.call)
	working := w.named || !poll && !s.idle.writes.has(w.call)
	w.routine = !working && w.Medium == tracer.Outgoing
	w.setup = !w.named && (w.opens || before.setup)
	s.exchanges[w.connection()] = exchange{working: working, served: before.served, setup: w.setup}
	if w.Medium == tracer.Incoming {
		// The parts of a response are one step. Data can also be pushed to a caller without a request.
		return before.asked || w.named && before == exchange{}
	}
	return working || !poll && before.working && before.answered
}

func (s *sieve) siftFile(w write) bool {
	file := openFile{w.life, w.PID, mainFile(w.Target)}
	t := s.transactions[file]
	switch {
	case w.Op == tracer.Lock:
		s.locked[file] = true
		return false
	case w.Op == tracer.Unlock, w.Op == tracer.Sync && t != nil && !t.locked:
		delete(s.transactions, file)
		return false
	case w.Op == tracer.Sync, strings.HasSuffix(w.Target, "-shm"), w.Op == tracer.Unlink && file.path != w.Target:
		return false
	case t != nil && w.Op == tracer.Write && (t.locked || w.Paged || !t.named || !w.named): // a second record is a second step
		t.named = t.named || w.named
		return false
	}
	// All transactions of a database begin alike, so only the thread tells work from housekeeping.
	kept := w.named && !w.Paged || !s.idle.writes.has(w.call) || w.Paged && s.prompted[w.thread()]
	if kept {
		s.endTransactions(w.call)
		delete(s.prompted, w.thread())
	}
	if w.Op == tracer.Write && (kept || w.Paged) {
		s.transactions[file] = &transaction{tid: w.TID, locked: s.locked[file] || t != nil && t.locked, named: w.named}
		delete(s.locked, file)
	}
	return kept
}

// endTransactions makes the next write to a file a new step, because c has come in between. A
// locked transaction is not divided by what other threads happen to do meanwhile.
func (s *sieve) endTransactions(c *call) {
	for file, t := range s.transactions {
		if file.life == c.life && file.pid == c.PID && (!t.locked || t.tid == c.TID) {
			s.locked[file] = t.locked
			delete(s.transactions, file)
		}
	}
}
