//go:build linux

package mount

import (
	"sync/atomic"

	"github.com/hanwen/go-fuse/v2/fuse"
)

// counted is a file system that counts the frequent requests for which a program waits.
type counted struct {
	fuse.RawFileSystem
	requests *atomic.Int64
}

func (c counted) Lookup(cancel <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.Lookup(cancel, in, name, out)
}

func (c counted) GetAttr(cancel <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.GetAttr(cancel, in, out)
}

func (c counted) Create(cancel <-chan struct{}, in *fuse.CreateIn, name string, out *fuse.CreateOut) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.Create(cancel, in, name, out)
}

func (c counted) Open(cancel <-chan struct{}, in *fuse.OpenIn, out *fuse.OpenOut) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.Open(cancel, in, out)
}

func (c counted) Read(cancel <-chan struct{}, in *fuse.ReadIn, buffer []byte) (fuse.ReadResult, fuse.Status) {
	c.requests.Add(1)
	return c.RawFileSystem.Read(cancel, in, buffer)
}

func (c counted) Writev(cancel <-chan struct{}, in *fuse.WriteIn, data [][]byte) (uint32, fuse.Status) {
	c.requests.Add(1)
	return c.RawFileSystem.Writev(cancel, in, data)
}

func (c counted) Fsync(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.Fsync(cancel, in)
}

func (c counted) FsyncDir(cancel <-chan struct{}, in *fuse.FsyncIn) fuse.Status {
	c.requests.Add(1)
	return c.RawFileSystem.FsyncDir(cancel, in)
}
