// Package message defines what the guest and the host of the vm world exchange.
//
// A recorded run holds the guest's side of these definitions, because its image has the build of
// Pestle that recorded it. They may therefore grow, but what the host sends in answer to an
// existing request must stay the same, byte for byte.
//
// A request is one byte that gives its kind, and then:
//
//	KindTick      8 bytes: the guest's monotonic clock in ns, little-endian; the response is an Order
//	KindProgress  a driver.Progress, as JSON
//	KindFiles     any number of pieces of files; see AppendPiece
//	KindEnd       an End, as JSON
//	KindSecrets   nothing; the response is scenarios.Plan.Secrets, as JSON, which no image records
package message

import (
	"encoding/binary"
	"errors"
	"time"

	"pestle/run/driver"
)

// Paths in the guest. All other paths show the host's files.
const (
	Root     = "/.pestle"
	Program  = Root + "/pestle"
	JobFile  = Root + "/job.json"
	PlanFile = Root + "/plan.json"
	RunDir   = Root + "/run"
	Cache    = Root + "/cache"           // the value of XDG_CACHE_HOME
	Releases = Cache + "/pestle/systems" // shows the user's installed systems
	Commands = Root + "/path"            // has a link to each program on the user's PATH
)

// ModulesDir is the directory of the boot archive that holds the kernel modules, whose names
// sort in the order in which they are loaded.
const ModulesDir = "modules"

// The kinds of request.
const (
	KindTick byte = iota + 1
	KindProgress
	KindFiles
	KindEnd
	KindSecrets
)

// TickEvery is the guest time between two requests for an Order. Every run makes them, so
// that a replay can stop at one without having differed before.
const TickEvery = 100 * time.Millisecond

// Job tells the guest what to do.
type Job struct {
	Seed     string   `json:"seed"` // seeds the kernel's random number generator
	Dir      string   `json:"dir"`  // working directory
	Env      []string `json:"env"`
	SelfTest bool     `json:"self_test,omitempty"` // measure wake-up times instead of running a plan
}

// Order is the host's response to a tick, as JSON. An empty response means "go on".
type Order struct {
	Interrupt bool   `json:"interrupt,omitempty"` // end the run as Ctrl-C does
	Exec      string `json:"exec,omitempty"`      // run this shell command, and end
}

// ExecLog is the name of the log that gets the output of Order.Exec.
const ExecLog = "exec"

// End is the guest's last request.
type End struct {
	Outcome driver.Outcome `json:"outcome"`
	Error   string         `json:"error,omitempty"`   // failure of the harness
	Missing bool           `json:"missing,omitempty"` // Error stands for systems.ErrMissing
	Clock   int64          `json:"clock"`             // the guest's monotonic clock, in ns

	ExecStatus int    `json:"exec_status,omitempty"` // exit code of Order.Exec
	Digest     string `json:"digest,omitempty"`      // result of Job.SelfTest
}

// Piece is a part of a file in the run directory.
type Piece struct {
	Path   string // relative to the run directory
	Size   int64  // length of the whole file
	Offset int64
	Data   []byte
}

// PieceHeader is the number of bytes that a piece needs besides its path and data.
const PieceHeader = 24

// AppendPiece appends a piece to a request. The numbers are little-endian.
//
//	bytes 0..7    Size
//	bytes 8..15   Offset
//	bytes 16..19  length of Path
//	bytes 20..23  length of Data
//	bytes 24..    Path, and then Data
func AppendPiece(request []byte, p Piece) []byte {
	request = binary.LittleEndian.AppendUint64(request, uint64(p.Size))
	request = binary.LittleEndian.AppendUint64(request, uint64(p.Offset))
	request = binary.LittleEndian.AppendUint32(request, uint32(len(p.Path)))
	request = binary.LittleEndian.AppendUint32(request, uint32(len(p.Data)))
	return append(append(request, p.Path...), p.Data...)
}

// CutPiece returns the first piece in b, and the bytes after it.
func CutPiece(b []byte) (p Piece, rest []byte, err error) {
	if len(b) < PieceHeader {
		return p, nil, errPiece
	}
	p.Size, p.Offset = int64(binary.LittleEndian.Uint64(b)), int64(binary.LittleEndian.Uint64(b[8:]))
	path, data := int64(binary.LittleEndian.Uint32(b[16:])), int64(binary.LittleEndian.Uint32(b[20:]))
	if b = b[PieceHeader:]; path+data > int64(len(b)) || p.Offset < 0 || p.Size < 0 || p.Offset > p.Size-data {
		return p, nil, errPiece
	}
	p.Path, p.Data = string(b[:path]), b[path:path+data]
	return p, b[path+data:], nil
}

var errPiece = errors.New("the guest sent a malformed piece of a file")
