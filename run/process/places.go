package process

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"pestle/internal/account"
	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/services"
	"pestle/services/app"
)

// This file gives each instance of an application an address and a directory.

// The ports of instances are below the ephemeral range, so that no connection takes one during a
// restart.
const firstPort, portCount = 21000, 4000

// place is a driver.Place, and what must be undone after the run.
type place struct {
	driver.Place
	reservation io.Closer
	home        string // where Dir belongs in the run directory
}

var _ driver.Placer = (*Host)(nil)

// Place implements driver.Placer.
func (h *Host) Place(process string) driver.Place { return h.places[process].Place }

func (h *Host) makePlaces() error {
	h.places = map[string]place{}
	for _, p := range h.layout.Processes {
		if !p.IsInstance() {
			continue
		}
		port, reservation, err := reservePort()
		if err != nil {
			return fmt.Errorf("find a port for %s: %w", p.Name, err)
		}
		host := "127.0.0.1" // many services take only a port, and listen here or on every address
		for _, pod := range h.network {
			if pod.Name == p.Name {
				host = pod.Address.String()
			}
		}
		home := filepath.Clean(h.dataDir(p.Name))
		at := place{driver.Place{Address: net.JoinHostPort(host, port), Dir: home}, reservation, home}
		err = at.makeDir(h.layout.Plan.Demands(), p)
		if err == nil && at.User != nil && p.HandlesInputs() { // root can still write to {data}
			err = os.Chown(h.dataDir(app.SharedData), int(at.User.Uid), int(at.User.Gid))
		}
		if h.places[p.Name] = at; err != nil {
			return fmt.Errorf("set up %s: %w", p.Name, err)
		}
	}
	return nil
}

// reservePort finds a TCP port that is free on every address. It holds the UDP port of the same
// number, which tells other runs that the port is taken even while nothing listens on it.
func reservePort() (port string, reservation io.Closer, err error) {
	for i := range portCount {
		port = strconv.Itoa(firstPort + (os.Getpid()+i)%portCount)
		if reservation, err = net.ListenPacket("udp4", "127.0.0.1:"+port); err != nil {
			continue
		}
		var trial net.Listener
		if trial, err = net.Listen("tcp", ":"+port); err == nil {
			return port, reservation, trial.Close()
		}
		reservation.Close()
	}
	return "", nil, err
}

// makeDir creates the instance's directory where its user can reach it.
func (at *place) makeDir(demands services.Demands, p scenarios.Process) (err error) {
	if at.User, at.Env, err = account.Find(demands.ProgramOf(p).User); err != nil {
		return err
	}
	if at.User != nil && account.FirstClosed(filepath.Dir(at.home), at.User) != "" {
		dir, err := os.MkdirTemp("", "pestle-"+p.Name+"-")
		if err != nil {
			return err
		}
		at.Dir = dir
	}
	if err := os.MkdirAll(at.Dir, 0o755); err != nil || at.User == nil {
		return err
	}
	if closed := account.FirstClosed(filepath.Dir(at.Dir), at.User); closed != "" {
		return fmt.Errorf("its user may enter neither the run's directory nor %s; set TMPDIR to a directory such as /tmp", closed)
	}
	if account.FirstClosed(demands.Dir, at.User) != "" {
		at.WorkDir = at.Dir
	}
	return account.Give(at.Dir, at.User)
}

// releasePlaces frees the ports, and moves temporary directories into the run directory.
func (h *Host) releasePlaces() error {
	var errs []error
	for _, at := range h.places {
		errs = append(errs, at.reservation.Close())
		if at.Dir == at.home {
			continue
		}
		if said, err := exec.Command("mv", at.Dir, at.home).CombinedOutput(); err != nil { // mv also crosses file systems
			errs = append(errs, fmt.Errorf("move %s into the run directory: %w: %s", at.Dir, err, said))
		}
	}
	return errors.Join(errs...)
}
