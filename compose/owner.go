package compose

import (
	"fmt"
	"os"
	"strconv"
	"strings"
)

// The labels on every Docker object that this package creates.
const (
	labelRun     = "pestle.run"     // id of the run
	labelOwner   = "pestle.owner"   // the run's harness process: <pid>:<start time>
	labelMachine = "pestle.machine" // the harness's machine; one engine may serve several machines
)

// owner identifies a run's harness process, so that other processes can check whether it is
// still alive.
type owner struct {
	pid     int
	start   string // start time in an OS-specific format; distinguishes processes that reuse a pid
	machine string
}

// self returns the owner value of the current process.
func self() (owner, error) {
	pid := os.Getpid()
	start, err := startOf(pid)
	if err != nil {
		return owner{}, fmt.Errorf("read this process's start time: %w", err)
	}
	return owner{pid: pid, start: start, machine: machine()}, nil
}

// labels returns the Docker labels for the objects of one of this owner's runs.
func (o owner) labels(run string) map[string]string {
	return map[string]string{
		labelRun:     run,
		labelOwner:   fmt.Sprintf("%d:%s", o.pid, o.start),
		labelMachine: o.machine,
	}
}

// ownerOf parses the owner from an object's labels. It returns false if the labels are not
// in this package's format.
func ownerOf(labels map[string]string) (owner, bool) {
	number, start, ok := strings.Cut(labels[labelOwner], ":")
	pid, err := strconv.Atoi(number)
	if !ok || err != nil || pid < 1 || start == "" {
		return owner{}, false
	}
	return owner{pid: pid, start: start, machine: labels[labelMachine]}, true
}

// dead reports whether the owner ran on this machine and has exited. An owner on another
// machine is never considered dead.
func (o owner) dead() bool {
	if o.machine != machine() {
		return false
	}
	start, err := startOf(o.pid)
	switch {
	case os.IsNotExist(err):
		return true
	case err != nil:
		return false
	}
	return start != o.start
}
