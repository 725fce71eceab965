// Package holder is the program in the container that holds the disks of a run, and the harness's client
// for it. Each disk is an inject.Volume, as in the process world. The engine mounts a disk by its device,
// so the holder's own mounts never leave its container.
//
// Requests and answers are JSON-RPC on the container's standard streams. That has no state between two
// calls, so the launcher and then the harness can use the same streams. Calls run concurrently.
//
//	c := holder.NewClient(streams)
//	added, err := c.Add(ctx, holder.Layers{Disk: 0, Faults: true})
//	// create a volume of the type added.FileSystem, on the device holder.Link(volume, 0)
//	effect, err := c.Inject(ctx, 0, fault, seed)
package holder

import (
	"context"
	"io"
	"net/rpc"
	"net/rpc/jsonrpc"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"pestle/faults"
	"pestle/faults/disk"
	"pestle/internal/ondisk"
	"pestle/run/inject"
)

// Paths in the holder's container.
const (
	Dir    = "/disks" // its volume, which has the links to the disks' devices
	Copies = "/data"  // the brokers' data directories on the harness's machine, if it has them
)

// ReleaseSignal makes the holder end all disk faults for good. A process cannot exit while a fault
// blocks one of its file operations.
const ReleaseSignal = syscall.Signal(10) // SIGUSR1 on Linux, whatever system sends it

// Link returns the file that stands for a disk's current device (see loopdisk.Link), given a path of the volume at Dir.
func Link(volume string, disk int) string { return filepath.Join(volume, strconv.Itoa(disk)+".device") }

// Layers describes a new disk.
type Layers struct {
	Disk   int    // its number
	Copy   string // the directory in Copies whose files it starts with, or ""
	Faults bool   // it needs the FUSE file system
	POSIX  bool   // a power loss may undo changes of its directories
}

// Added describes a disk that the engine can mount.
type Added struct {
	FileSystem string // its type for the mount call
	NoFaults   string // why it has no FUSE file system although it needs one, or ""
}

// Request is the argument of every call on an existing disk.
type Request struct {
	Disk  int
	Fault faults.Fault `json:",omitzero"`
	Seed  uint64
}

// Times are those of inject.Volume.MeterServer.
type Times struct{ Ran, Waited time.Duration }

// Client calls a holder. It is safe for concurrent use.
type Client struct{ calls *rpc.Client }

// NewClient returns a client that owns the holder's streams.
func NewClient(streams io.ReadWriteCloser) *Client { return &Client{jsonrpc.NewClient(streams)} }

// Close disconnects. The holder keeps running.
func (c *Client) Close() error { return c.calls.Close() }

func call[Answer any](ctx context.Context, c *Client, method string, argument any) (Answer, error) {
	var answer, none Answer
	select {
	case done := <-c.calls.Go(serviceName+"."+method, argument, &answer, make(chan *rpc.Call, 1)).Done:
		return answer, done.Error
	case <-ctx.Done():
		return none, ctx.Err()
	}
}

func (c *Client) do(ctx context.Context, method string, disk int) error {
	_, err := call[struct{}](ctx, c, method, Request{Disk: disk})
	return err
}

// Add creates a disk.
func (c *Client) Add(ctx context.Context, l Layers) (Added, error) {
	return call[Added](ctx, c, "Add", l)
}

// EndSetup makes a disk's files durable.
func (c *Client) EndSetup(ctx context.Context, disk int) error { return c.do(ctx, "EndSetup", disk) }

// Wipe removes all files of a disk that no container is using.
func (c *Client) Wipe(ctx context.Context, disk int) error { return c.do(ctx, "Wipe", disk) }

// Save releases a disk, and leaves its files in the directory that it was copied from.
func (c *Client) Save(ctx context.Context, disk int) error { return c.do(ctx, "Save", disk) }

// Wake applies a disk's faults again, because its broker is about to start.
func (c *Client) Wake(ctx context.Context, disk int) error { return c.do(ctx, "Wake", disk) }

// Unblock suspends a disk's faults if one of them can keep a killed broker from exiting.
func (c *Client) Unblock(ctx context.Context, disk int) error { return c.do(ctx, "Unblock", disk) }

// Idle suspends a disk's faults, because its broker has exited. It returns the active ones.
func (c *Client) Idle(ctx context.Context, number int) ([]disk.Imposed, error) {
	return call[[]disk.Imposed](ctx, c, "Idle", Request{Disk: number})
}

// Survey returns what has been written to a disk since the setup.
func (c *Client) Survey(ctx context.Context, disk int) (ondisk.Content, error) {
	return call[ondisk.Content](ctx, c, "Survey", Request{Disk: disk})
}

// Meter returns how long the holder ran and waited for a CPU for a disk's requests since the last call.
func (c *Client) Meter(ctx context.Context, disk int) (Times, error) {
	return call[Times](ctx, c, "Meter", Request{Disk: disk})
}

// CutPower drops a disk's unsynced data, and gives it a new device. It describes the loss if that is known.
func (c *Client) CutPower(ctx context.Context, disk int, f faults.Fault, seed uint64) (string, error) {
	return call[string](ctx, c, "CutPower", Request{disk, f, seed})
}

// Inject starts a disk fault.
func (c *Client) Inject(ctx context.Context, disk int, f faults.Fault, seed uint64) (inject.Effect, error) {
	return call[inject.Effect](ctx, c, "Inject", Request{disk, f, seed})
}

// Sample observes a disk fault.
func (c *Client) Sample(ctx context.Context, disk int, f faults.Fault) (inject.Effect, error) {
	return call[inject.Effect](ctx, c, "Sample", Request{Disk: disk, Fault: f})
}

// Heal ends a disk fault.
func (c *Client) Heal(ctx context.Context, disk int, f faults.Fault) (inject.Effect, error) {
	return call[inject.Effect](ctx, c, "Heal", Request{Disk: disk, Fault: f})
}
