package tracer

import (
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"path/filepath"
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
}

// Verb says what an Order asks for.
type Verb uint8

// The harness answers a Hello with Report or Ask.
const (
	Report Verb = iota + 1 // report changes without waiting
	Ask                    // make each thread wait before a change
	Resume                 // let a waiting thread go on
	Kill                   // kill the process of a waiting thread
	Pass                   // let a waiting thread make its call, and then wait again
)

// Order is an instruction from the harness.
type Order struct {
	Verb Verb
	TID  int // the thread, for Resume, Kill and Pass
}

// An encoded order is its verb, and then the thread in 4 bytes.
const orderSize = 5

// Encode returns the order as the harness sends it.
func (o Order) Encode() []byte {
	return binary.LittleEndian.AppendUint32([]byte{byte(o.Verb)}, uint32(o.TID))
}

func decodeOrder(raw []byte) Order {
	return Order{Verb: Verb(raw[0]), TID: int(binary.LittleEndian.Uint32(raw[1:]))}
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
