package holder

import (
	"context"
	"fmt"
	"io"
	"net/rpc"
	"net/rpc/jsonrpc"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"

	"pestle/faults/disk"
	"pestle/internal/loopdisk"
	"pestle/internal/ondisk"
	"pestle/run/inject"
)

// This file runs in the holder's container.

const serviceName = "Holder"

// Serve answers calls until the streams end.
func Serve(streams io.ReadWriteCloser) error {
	syscall.Umask(0) // the kernel has already applied that of the broker to the mode of a new file
	s := &service{dir: Dir, volumes: map[int]*inject.Volume{}}
	releases := make(chan os.Signal, 1)
	signal.Notify(releases, ReleaseSignal)
	go func() {
		<-releases
		s.release()
	}()
	return s.serve(streams)
}

// service has the methods that a Client calls by their names.
type service struct {
	dir string // see Dir

	mu       sync.Mutex
	volumes  map[int]*inject.Volume
	released bool // no disk may wake again
}

func (s *service) serve(streams io.ReadWriteCloser) error {
	server := rpc.NewServer()
	if err := server.RegisterName(serviceName, s); err != nil {
		return err
	}
	server.ServeCodec(jsonrpc.NewServerCodec(streams))
	return nil
}

func (s *service) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.released = true
	for _, v := range s.volumes {
		v.Idle(true)
	}
}

// with runs a step on the disk of a request.
func (s *service) with(r Request, step func(*inject.Volume) error) error {
	s.mu.Lock()
	v := s.volumes[r.Disk]
	s.mu.Unlock()
	if v == nil {
		return fmt.Errorf("there is no disk %d", r.Disk)
	}
	return step(v)
}

// link points a disk's link at its current device.
func (s *service) link(number int, v *inject.Volume) error {
	device, _ := v.Device()
	link := Link(s.dir, number)
	if err := loopdisk.Link(device, link+".new"); err != nil {
		return err
	}
	return os.Rename(link+".new", link)
}

func (s *service) Add(l Layers, added *Added) error {
	v := &inject.Volume{Dir: filepath.Join(Copies, l.Copy), OnDevice: true, InNamespace: func(step func() error) error { return step() }}
	if l.Copy == "" {
		v.Dir = filepath.Join(s.dir, strconv.Itoa(l.Disk))
		// A service that has no volume for its data directory expects to be able to create it.
		if err := os.Mkdir(v.Dir, 0o777); err != nil {
			return err
		}
	}
	if err := v.AddDisk(); err != nil {
		return err
	}
	if l.Faults {
		if err := v.AddFaults(l.POSIX); err != nil {
			added.NoFaults = err.Error()
		}
	}
	_, added.FileSystem = v.Device()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.volumes[l.Disk] = v
	return s.link(l.Disk, v)
}

func (s *service) EndSetup(r Request, _ *struct{}) error { return s.with(r, (*inject.Volume).EndSetup) }

func (s *service) Save(r Request, _ *struct{}) error { return s.with(r, (*inject.Volume).Release) }

func (s *service) Wipe(r Request, _ *struct{}) error {
	return s.with(r, func(v *inject.Volume) error {
		if err := v.Wipe(); err != nil {
			return err
		}
		return s.link(r.Disk, v)
	})
}

func (s *service) Wake(r Request, _ *struct{}) error {
	return s.with(r, func(v *inject.Volume) error {
		s.mu.Lock()
		defer s.mu.Unlock()
		v.Idle(s.released)
		return nil
	})
}

func (s *service) Unblock(r Request, _ *struct{}) error {
	blocks := func(f disk.Imposed) bool { return f.Kind.Spec().DelaysDisk }
	return s.with(r, func(v *inject.Volume) error {
		if slices.ContainsFunc(v.ActiveFaults(), blocks) {
			v.Idle(true)
		}
		return nil
	})
}

func (s *service) Idle(r Request, active *[]disk.Imposed) error {
	return s.with(r, func(v *inject.Volume) error {
		v.Idle(true)
		*active = append(*active, v.ActiveFaults()...)
		return nil
	})
}

func (s *service) Survey(r Request, found *ondisk.Content) error {
	return s.with(r, func(v *inject.Volume) error {
		*found = v.Survey()
		return nil
	})
}

func (s *service) Meter(r Request, t *Times) error {
	return s.with(r, func(v *inject.Volume) error {
		t.Ran, t.Waited = v.MeterServer()
		return nil
	})
}

func (s *service) CutPower(r Request, lost *string) error {
	return s.with(r, func(v *inject.Volume) (err error) {
		*lost, err = v.CutPower(r.Fault, r.Seed)
		if err != nil {
			return err
		}
		return s.link(r.Disk, v)
	})
}

func (s *service) Inject(r Request, e *inject.Effect) error {
	return s.with(r, func(v *inject.Volume) (err error) {
		*e, err = v.Inject(context.Background(), r.Fault, r.Seed)
		return err
	})
}

func (s *service) Sample(r Request, e *inject.Effect) error {
	return s.with(r, func(v *inject.Volume) (err error) {
		*e, err = v.Sample(context.Background(), r.Fault)
		return err
	})
}

func (s *service) Heal(r Request, e *inject.Effect) error {
	return s.with(r, func(v *inject.Volume) (err error) {
		*e, err = v.Heal(context.Background(), r.Fault)
		return err
	})
}
