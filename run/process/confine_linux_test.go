package process

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"pestle/run/driver"
	"pestle/scenarios"
	"pestle/systems"
	"pestle/systems/target"
)

// confinement starts scripts as a Host starts a broker.
type confinement struct {
	*testing.T
	spawner *spawner
	bridge  *bridge
	cell    *cell
	dir     string
}

func newConfinement(t *testing.T) confinement {
	if !Privileged() {
		t.Skip("namespaces need root")
	}
	c := confinement{T: t, spawner: newSpawner(), dir: t.TempDir()}
	t.Cleanup(c.spawner.close)
	var err error
	if c.bridge, err = c.spawner.makeBridge(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.bridge.close() })
	address, err := c.bridge.subnet.Pod(0)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.bridge.plug("broker-1", address); err != nil {
		t.Fatal(err)
	}
	if c.cell, err = c.spawner.makeCell(c.dir); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.cell.close)
	return c
}

// succeeds reports whether a script exits with 0, in the broker's namespaces or outside them.
func (c confinement) succeeds(confined bool, script string) bool {
	c.Helper()
	one := &child{name: "script", log: filepath.Join(c.dir, "script.log"), Command: systems.Command{Args: []string{"bash", "-c", script}}}
	if confined {
		one.pod, one.cell = "broker-1", c.cell
	}
	program, err := c.spawner.start(one, c.bridge, nil)
	if err != nil {
		c.Fatal(err)
	}
	defer program.Tree.Close()
	return program.Wait() == nil
}

func TestAConfinedBrokerWritesOnlyIntoTheRunDirectory(t *testing.T) {
	c := newConfinement(t)
	owners := filepath.Join(t.TempDir(), "dump.rdb")
	if c.succeeds(true, "echo x >"+owners) {
		t.Error("the broker has written outside the run directory")
	}
	if !c.succeeds(true, "echo x >"+filepath.Join(c.dir, "dump.rdb")) {
		t.Error("the broker cannot write into the run directory")
	}
	if !c.succeeds(false, "echo x >"+owners) {
		t.Error("a client that starts after the broker is confined too")
	}
}

func TestAConfinedBrokerDoesNotReachThisMachinesLoopback(t *testing.T) {
	c := newConfinement(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	dial := ": </dev/tcp/" + strings.Replace(listener.Addr().String(), ":", "/", 1)
	if !c.succeeds(false, dial) {
		t.Fatal("not even a client reaches the listener")
	}
	if c.succeeds(true, dial) {
		t.Error("the broker has reached the listener")
	}
	if !c.succeeds(true, `[[ $(wc -l </proc/net/route) == 2 ]]`) {
		t.Error("the broker has another route than that of the run's subnet")
	}
}

// A power loss unmounts a broker's disk while the other brokers run.
func TestACellFollowsTheSpawnersMounts(t *testing.T) {
	c := newConfinement(t)
	data := filepath.Join(c.dir, "data")
	if err := os.Mkdir(data, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(c.spawner.private(), c.spawner.do(func() error { return syscall.Mount("tmpfs", data, "tmpfs", 0, "") })); err != nil {
		t.Fatal(err)
	}
	if !c.succeeds(true, "echo x >"+data+"/message") || !c.succeeds(false, "test -e "+data+"/message") {
		t.Fatal("the broker does not write to its volume")
	}
	if err := c.spawner.do(func() error { return syscall.Unmount(data, syscall.MNT_DETACH) }); err != nil {
		t.Fatal(err)
	}
	if c.succeeds(true, "grep -q "+data+" /proc/self/mounts") {
		t.Error("the volume is still mounted in the cell")
	}
}

func TestAHostWithoutANetworkRefusesAnOwnersFile(t *testing.T) {
	h := NewHost("pestle")
	h.layout = driver.Layout{Plan: scenarios.Plan{Target: scenarios.Target{Config: &target.Config{Path: "/etc/redis.conf"}}}}
	h.networkErr = syscall.EPERM
	if err := h.confine(); err == nil || !strings.Contains(err.Error(), "redis.conf") {
		t.Errorf("got %v, want a refusal that names the file", err)
	}
}
