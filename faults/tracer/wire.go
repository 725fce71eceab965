package tracer

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"pestle/internal/filepoint"
)

// Hello is the first value of a launcher's gob stream. Events follow it.
type Hello struct{ Instance, Service string }

// Op says what an Event reports.
type Op uint8

// A Read is reported after the call, and the other calls before they are made.
const (
	Read Op = iota + 1
	Write
	Rename
	Link
	Unlink
	Sync
	Lock
	Unlock
	Untraced // the service runs without being watched, and Data says why
	// Impaired answers the order Impair. Size is the number of connections or files with the fault.
	// If the fault is impossible, Data says why.
	Impaired
	// Restored says that no fault is in force any more. If the tracer has ended a silence in TCP's
	// place, Size is the number of seconds after which TCP would have done so.
	Restored
	FileCall // an operation in the directory Options.Files, to which Target is relative
)

// Changes reports whether the operation sends data or changes a file.
func (o Op) Changes() bool { return o >= Write && o <= Unlink }

// Medium says what a call reads or writes.
type Medium uint8

// Standard output, devices, datagrams and event counters are never reported.
const (
	File     Medium = iota + 1
	Outgoing        // a connection that the service opened
	Incoming        // a connection that the service accepted
	Pipe            // a pipe or socket pair, of which only reads are reported
)

func untraced(why error) Event { return Event{Op: Untraced, Data: []byte(why.Error())} }

// Event is one system call of the service.
type Event struct {
	Op       Op
	Medium   Medium
	At       int64  // nanoseconds on the run's monotonic clock
	PID, TID int    // in the launcher's namespace
	Child    bool   // the process is one of several that make up the service
	Target   string // the path of a File, or the peer's address for Outgoing
	Conn     uint64 // identifies a connection within the instance
	Paged    bool   // the write is to a given offset of a file
	Size     int    // the number of bytes, of which Data may hold only the first
	Data     []byte
	Waiting  bool // the thread stays stopped until an Order names it

	// These fields are for a FileCall.
	FileOp     filepoint.Op
	Descriptor int
	Handle     string // a path of the descriptor's file that is valid while the thread waits, or ""
	Offset     int64  // of a write that is Paged; for ftruncate, the new size

	Divisible       bool // the write can be shortened
	Appends, Syncs  bool // the write's own flags ask for that
	OnlyWritesBack  bool // the sync makes nothing durable
	SyncsFileSystem bool // the call is sync or syncfs
	IsHint          bool // the sync waits for nothing, so the next one reports its failure too
	OnMessages      bool // the file holds the workload's messages, has held them, or is about to
}

// Verb says what an Order asks for.
type Verb uint8

// The harness answers a Hello with Report or Ask.
const (
	Report           Verb = iota + 1 // report changes without waiting
	Ask                              // make each thread wait before a change
	Resume                           // let a waiting thread go on
	Kill                             // kill the process of a waiting thread
	Pass                             // let a waiting thread make its call, and then wait again
	Impair                           // begin a fault on the write of a waiting thread, and let the thread go on
	Restore                          // end all faults
	Fail                             // make the call of a waiting thread fail with Errno
	Shorten                          // let a waiting thread write only half of its data to a file
	Tear                             // like Shorten, but the thread then waits again, as if before another write
	AskUnlessReading                 // like Ask, but a broker reads its files unreported
)

// Fault says how calls fail.
type Fault string

// FullDisk is for a file, and the other faults are for a connection.
const (
	Reset           Fault = "reset"      // the connection is reset
	LoseReply       Fault = "lost-reply" // the connection is reset in place of the next data that arrives
	Delay           Fault = "late-reply" // writes arrive only after Restore, or when the service closes the connection
	Silence         Fault = "silence"    // nothing arrives at either end, until TCP would give up
	Unavailable     Fault = "http-503"   // the request does not arrive, and gets this status
	TooManyRequests Fault = "http-429"   // as above
	FullDisk        Fault = "disk-full"  // writes to the file fail until the next write to a socket
	Refuse          Fault = "refuse"     // connections are reset, and new ones are refused until Restore
)

// Order is an instruction from the harness.
type Order struct {
	Verb  Verb
	TID   int // the waiting thread that the order is about
	Errno int `json:",omitempty"`

	// These fields are for Impair.
	Fault   Fault         `json:",omitempty"`
	Peers   []string      `json:",omitempty"` // without a thread, the fault is on all connections to these addresses
	Longest time.Duration `json:",omitempty"` // a silence that TCP would end lasts no longer than this
	InTime  time.Duration `json:",omitempty"` // if TCP would take longer than this, it counts as never ending the silence; 0 for no bound
}

// Encode returns the order as the harness sends it, which is one line.
func (o Order) Encode() []byte {
	line, _ := json.Marshal(o) // it has only numbers and strings
	return append(line, '\n')
}

// SocketName is the name of the harness's socket in its directory.
const SocketName = "steps.sock"

// clockSocketName is the name of the socket of the clock's leader, in the same directory.
const clockSocketName = "clock.sock"

// Listen creates the harness's socket in dir. The caller removes the file after closing it.
func Listen(dir string) (*net.UnixListener, error) {
	listener, err := atSocket(dir, SocketName, net.ListenUnix)
	if err == nil {
		listener.SetUnlinkOnClose(false) // the address may name a descriptor that is closed by now
	}
	return listener, err
}

// atSocket calls open with an address of a socket in dir, however long dir is.
func atSocket[T any](dir, name string, open func(string, *net.UnixAddr) (*T, error)) (*T, error) {
	const longestAddress = 100
	path := filepath.Join(dir, name)
	if len(path) > longestAddress {
		folder, err := os.Open(dir)
		if err != nil {
			return nil, err
		}
		defer folder.Close()
		path = fmt.Sprintf("/proc/self/fd/%d/%s", folder.Fd(), name)
	}
	return open("unix", &net.UnixAddr{Net: "unix", Name: path})
}
