// Package controlport is the HTTP server for the protocol in pestle/faults/control. It routes each
// request to the process's disk or clock. pestled does not include it.
//
// # The loopback rule
//
// Anyone who can reach the port can destroy the broker's data, so it listens only on
// loopback addresses.
//
//	l, err := controlport.Listen("127.0.0.1:4199")
//	go http.Serve(l, controlport.New(dir, clock))
package controlport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"

	"pestle/faults/clock"
	"pestle/faults/control"
	"pestle/faults/disk"
	"pestle/internal/crosssite"
)

// Listen listens at host:port, where the host has to be a loopback address or
// localhost; port 0 takes a free one.
func Listen(address string) (net.Listener, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, fmt.Errorf("--chaos-address %q: %w; use host:port", address, err)
	}
	ip := net.ParseIP(host)
	if host != "localhost" && (ip == nil || !ip.IsLoopback()) {
		return nil, fmt.Errorf("--chaos-address %q: %q is not loopback, and anyone who can reach this port can destroy the data; use 127.0.0.1", address, host)
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("--chaos-address: %w", err)
	}
	return l, nil
}

// port holds the disk and the clock that the requests act on.
type port struct {
	disk  *disk.Dir
	clock *clock.Clock
}

// New returns the handler of a process with this disk and clock.
func New(d *disk.Dir, c *clock.Clock) http.Handler {
	p := &port{disk: d, clock: c}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /impose", p.impose)
	mux.HandleFunc("POST /lift", p.lift)
	mux.HandleFunc("POST /power-loss", p.losePower)
	mux.HandleFunc("GET /status", p.status)
	return crosssite.Guard(mux)
}

func (p *port) impose(w http.ResponseWriter, r *http.Request) {
	var ask control.Imposition
	if !read(w, r, &ask) {
		return
	}
	f := ask.Fault
	if f.Ref < 1 {
		refuse(w, http.StatusBadRequest, fmt.Errorf("the fault number (ref) is %d; faults are numbered from 1", f.Ref))
		return
	}
	if p.refuseIfPowerLost(w) {
		return
	}
	var err error
	switch {
	case clock.Does(f.Kind):
		err = p.clock.Impose(f)
	case disk.Does(f.Kind):
		err = p.disk.Impose(f, ask.Seed)
	default:
		refuse(w, http.StatusBadRequest, fmt.Errorf("inject %q: not a disk or clock fault", f.Kind))
		return
	}
	if err != nil {
		refuse(w, statusOf(err), err)
		return
	}
	answer(w, struct{}{})
}

// statusOf returns the HTTP status code for an error from injecting a fault.
func statusOf(err error) int {
	var real interface{ Timeout() bool } // matches errors from the operating system
	switch {
	case errors.Is(err, disk.ErrUnderWay), errors.Is(err, clock.ErrUnderWay):
		return http.StatusConflict
	case errors.As(err, &real):
		return http.StatusInternalServerError
	}
	return http.StatusBadRequest
}

func (p *port) lift(w http.ResponseWriter, r *http.Request) {
	var ask control.Lifting
	if !read(w, r, &ask) || p.refuseIfPowerLost(w) {
		return
	}
	p.clock.Lift(ask.Ref)
	bites, err := p.disk.Lift(ask.Ref)
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	answer(w, control.Lifted{Bites: bites + p.clock.Bites(ask.Ref)})
}

func (p *port) losePower(w http.ResponseWriter, r *http.Request) {
	var ask control.PowerLoss
	if !read(w, r, &ask) {
		return
	}
	loss, err := p.disk.PowerLoss(ask.Seed)
	if err != nil {
		refuse(w, http.StatusInternalServerError, err)
		return
	}
	answer(w, loss)
}

func (p *port) status(w http.ResponseWriter, _ *http.Request) {
	s := control.Status{PowerLost: p.disk.Lost(), Lying: p.disk.Lying(), Clock: control.Clock(p.clock.State()), Faults: []control.Imposed{}}
	for _, f := range p.disk.Faults() {
		s.Faults = append(s.Faults, control.Imposed(f))
	}
	for _, f := range p.clock.Faults() {
		s.Faults = append(s.Faults, control.Imposed{Ref: f.Ref, Kind: f.Kind, Bites: p.clock.Bites(f.Ref)})
	}
	answer(w, s)
}

// refuseIfPowerLost responds with 409 and returns true after a power loss, when disk calls
// would block forever.
func (p *port) refuseIfPowerLost(w http.ResponseWriter) bool {
	lost := p.disk.Lost()
	if lost {
		refuse(w, http.StatusConflict, errors.New("a power loss was injected; kill the process and restart it"))
	}
	return lost
}

// read decodes the request body, which must be one JSON value without unknown fields.
// Otherwise it responds with 400 and returns false.
func read(w http.ResponseWriter, r *http.Request, into any) bool {
	d := json.NewDecoder(http.MaxBytesReader(w, r.Body, control.MaxRequest))
	d.DisallowUnknownFields()
	err := d.Decode(into)
	if err == nil {
		if _, more := d.Token(); more == nil {
			err = errors.New("unexpected data after the JSON value")
		} else if !errors.Is(more, io.EOF) {
			err = more
		}
	}
	if err != nil {
		refuse(w, http.StatusBadRequest, fmt.Errorf("invalid request: %w", err))
	}
	return err == nil
}

func answer(w http.ResponseWriter, v any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) // an error means that the client has disconnected
}

func refuse(w http.ResponseWriter, status int, err error) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(control.Refusal{Error: err.Error()})
}
