package process

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pestle/faults"
	"pestle/run/driver"
	"pestle/scenarios"
)

var cut = faults.Fault{Ref: 1, Kind: faults.Cut, Target: "broker-1", Peer: "broker-2"}

// isolatedBrokers returns a Host with three fake brokers. Each runs in its own network
// namespace and prints that namespace's ID.
func isolatedBrokers(t *testing.T) *Host {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "broker")
	script := fmt.Sprintf("#!/bin/sh\n[ $1 = agent ] && exec %q \"$@\"\nreadlink /proc/self/ns/net\n", self)
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(dir, "logs"), 0o755); err != nil {
		t.Fatal(err)
	}
	l := driver.Layout{Dir: dir, Plan: scenarios.Plan{Target: scenarios.Target{Kind: "pestle", Nodes: 3}, Faults: []faults.Fault{cut}}}
	for n := 1; n <= 3; n++ {
		l.Processes = append(l.Processes, scenarios.Process{Name: scenarios.BrokerName(n), Role: faults.Broker, Number: n})
	}
	h := NewHost(program)
	t.Cleanup(func() {
		if err := h.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := h.Prepare(t.Context(), l); err != nil {
		t.Fatal(err)
	}
	if why := h.Can(cut); why != "" {
		t.Skip(why)
	}
	return h
}

func TestEachProcessHasANetworkOfItsOwn(t *testing.T) {
	h := isolatedBrokers(t)
	here, err := os.Readlink("/proc/thread-self/ns/net")
	if err != nil {
		t.Fatal(err)
	}
	seen := []string{here}
	for _, p := range h.layout.Processes {
		if err := h.Start(p.Name); err != nil {
			t.Fatal(err)
		}
		next(t, h)
		own, _ := h.LastWords(p.Name)
		if slices.Contains(seen, own) {
			t.Errorf("%s is in %s, one of %v", p.Name, own, seen)
		}
		seen = append(seen, own)
	}
	uplink := h.bridge.uplink.Attrs().Index
	if err := h.Close(); err != nil {
		t.Fatal(err)
	}
	if device, err := net.InterfaceByIndex(uplink); err == nil {
		t.Errorf("%s is left", device.Name)
	}
}

// Cutting the link between two brokers affects only those two: the third broker and the
// harness still get through.
func TestACutIsBetweenTwoProcesses(t *testing.T) {
	h := isolatedBrokers(t)
	within := func(process string, do func() error) error {
		return h.spawner.do(func() error { return h.bridge.within(process, do) })
	}
	var door net.Listener
	if err := within("broker-1", func() (err error) { door, err = net.Listen("tcp", h.Address(1).TCP); return err }); err != nil {
		t.Fatal(err)
	}
	defer door.Close()
	call := func(from string, wait time.Duration) error {
		return within(from, func() error {
			c, err := net.DialTimeout("tcp", h.Address(1).TCP, wait)
			if err != nil {
				return err
			}
			return c.Close()
		})
	}
	h.Impose(cut)
	awaitEdge(t, h, cut, driver.Imposed)
	if call("broker-2", time.Second) == nil {
		t.Error("broker-2 gets through")
	}
	for _, from := range []string{"broker-3", "the harness"} {
		if err := call(from, patience); err != nil {
			t.Errorf("%s: %v", from, err)
		}
	}
	h.Lift(cut)
	if on := awaitEdge(t, h, cut, driver.Lifted); !slices.Contains(on, driver.Link{Process: "broker-1", Peer: "broker-2"}) {
		t.Errorf("it has changed something of %v, want of what broker-2 sent to broker-1", on)
	}
	if err := call("broker-2", patience); err != nil {
		t.Errorf("when it is healed: %v", err)
	}
}
