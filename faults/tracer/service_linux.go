package tracer

import (
	"bytes"
	"encoding/gob"
	"encoding/json"
	"io"
	"net"
	"syscall"

	"golang.org/x/sys/unix"

	"pestle/faults/tracer/internal/tracee"
	"pestle/faults/tracer/internal/wake"
	"pestle/internal/filepoint"
)

// maxBacklog limits the bytes of events that wait for the harness. A thread whose change exceeds
// it waits for an order, which slows the service down to the harness's pace.
const maxBacklog = 16 << 20

// service is one start of an instance whose calls are reported to the harness.
type service struct {
	descriptors
	impairments
	tracer     *tracer
	calls      map[int64]handler // the calls that are reported
	data       *dataDirectory    // set if those are the fileCalls
	root       int               // its first process
	processes  int               // the number of its living processes
	socket     *wake.Socket
	events     *gob.Encoder
	asking     bool // threads wait for an order before each change
	skipsReads bool // a broker's reads of its files are not reported
	started    bool // the service's program has been executed
	blind      bool // the harness has been told that calls cannot be inspected
}

// watch begins to report the calls of a process and its descendants, over a connection that it closes.
func (t *tracer) watch(root *process, hello Hello, harness *net.UnixConn) error {
	s := &service{descriptors: newDescriptors(root.pid), tracer: t, calls: calls, root: root.pid, asking: true}
	fd, err := takeDescriptor(harness)
	if err == nil {
		s.socket, err = t.loop.Add(fd, s.receiveOrder)
	}
	if err != nil {
		return err
	}
	s.impaired = map[uint64]*impairment{}
	t.services[s] = true
	s.events = gob.NewEncoder(s.socket)
	s.adopt(root)
	t.clock.MarkUnderTest(root.pid)
	return s.events.Encode(hello)
}

// answerWatch handles the request of a launcher that is on this tracer's clock. It leaves a request
// that it cannot fulfil unanswered.
func (t *tracer) answerWatch(th *thread, args arguments) {
	var o Options
	if json.Unmarshal(peek(th.tid, args[2], int(min(args[3], maxData))), &o) != nil {
		return
	}
	harness, err := dial(o.Dir, SocketName)
	if err == nil && t.watch(th.process, Hello{Instance: o.Instance, Service: o.Service}, harness) == nil {
		t.clock.Answer(th.tid, 0)
	}
}

type socketOwner interface {
	syscall.Conn
	io.Closer
}

// takeDescriptor closes a connection or a listener, and returns a descriptor of its socket that Go's
// runtime does not poll.
func takeDescriptor(owner socketOwner) (fd int, err error) {
	defer owner.Close()
	raw, err := owner.SyscallConn()
	if err != nil {
		return -1, err
	}
	failed := raw.Control(func(original uintptr) { fd, err = unix.FcntlInt(original, unix.F_DUPFD_CLOEXEC, 0) })
	if failed != nil {
		return -1, failed
	}
	return fd, err
}

func (s *service) adopt(p *process) {
	p.service = s
	s.processes++
}

// release records that one of the service's processes has exited.
func (s *service) release() {
	s.processes--
	if s.processes == 0 {
		s.restoreAll()
		delete(s.tracer.services, s)
		s.socket.CloseWhenSent()
	}
}

// send reports whether the event was sent. The service keeps running without a harness.
func (s *service) send(e Event) bool { return s.events.Encode(&e) == nil }

// mustWait reports whether a thread waits for an order before a change.
func (s *service) mustWait() bool { return s.asking || s.socket.Backlog() > maxBacklog }

// receiveOrder obeys the harness. When the harness is gone, no thread waits any longer.
func (s *service) receiveOrder(input []byte) (used int) {
	if line, _, complete := bytes.Cut(input, []byte("\n")); complete {
		var o Order
		_ = json.Unmarshal(line, &o) // the harness is the same program
		s.obey(o)
		return len(line) + 1
	}
	if input == nil {
		s.asking = false
		s.restoreAll()
		for tid := range s.tracer.threads {
			s.obey(Order{Verb: Resume, TID: tid})
		}
	}
	return 0
}

func (s *service) obey(o Order) {
	switch th := s.tracer.threads[o.TID]; {
	case o.Verb == Ask || o.Verb == Report || o.Verb == AskUnlessReading:
		s.asking, s.skipsReads = o.Verb != Report, o.Verb == AskUnlessReading
	case o.Verb == Impair:
		s.impair(o)
	case o.Verb == Restore:
		s.restoreAll()
	case th == nil || !th.waiting || th.process.service != s:
	case o.Verb == Kill:
		th.waiting = false
		tracee.Signal(th.process.pid, unix.SIGKILL)
	case o.Verb == Pass:
		th.write = nil
		s.tracer.resume(th, unix.PTRACE_SYSCALL, 0)
	case o.Verb == Fail:
		th.nextQuestion = nil
		tracee.SetResult(th.tid, -int64(o.Errno))
		s.obey(Order{Verb: Resume, TID: o.TID})
	case o.Verb == Shorten || o.Verb == Tear:
		th.waiting = false
		th.undo = th.shorten()
		if o.Verb == Tear {
			th.atExit = func(int) { s.askAboutFile(th, Event{FileOp: filepoint.Write, Target: "."}) }
		}
		s.tracer.resume(th, unix.PTRACE_SYSCALL, 0)
	case o.Verb == Resume && th.nextQuestion != nil:
		e := *th.nextQuestion
		th.nextQuestion = nil
		s.askAboutFile(th, e)
		if !th.waiting || !s.asking { // no answer will come
			th.waiting = true
			s.obey(o)
		}
	case o.Verb == Resume:
		th.waiting = false
		th.write = nil
		s.tracer.resume(th, unix.PTRACE_CONT, 0)
	}
}
