package compose

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"pestle/systems"
)

// This file starts a client through the run directory. Compose creates a producer's container of a
// service, with the service's variables and files, before the harness knows the producer's command.
// On a clock, each client also gets its commands there, because the clock cannot see a line that is
// on its way through the engine.

func startFile(process string) string { return filepath.Join(runPath, authDir, process+".json") }

func commandPipe(process string) string { return filepath.Join(runPath, authDir, process+".pipe") }

func writeStartFile(process string, c systems.Command) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return os.WriteFile(startFile(process), text, 0o644)
}

// createPipe returns the end for writing of a new, empty named pipe.
func createPipe(path string) (*os.File, error) {
	_ = os.Remove(path) // the next call fails if it is still there
	if err := unix.Mkfifo(path, 0o644); err != nil {
		return nil, fmt.Errorf("create the pipe %s: %w", path, err)
	}
	return os.OpenFile(path, os.O_RDWR, 0) // this mode waits for no reader
}

// readFromPipe makes a named pipe the standard input, if the pipe exists.
func readFromPipe(path string) error {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0) // the harness may have gone
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = errors.Join(unix.SetNonblock(fd, false), unix.Dup2(fd, 0))
	}
	return os.NewSyscallError("open "+path, err)
}

// becomeClient replaces this process with the command that writeStartFile has stored.
func becomeClient(process string) error {
	var c systems.Command
	if err := errors.Join(readJSON(startFile(process), &c), readFromPipe(commandPipe(process))); err != nil {
		return err
	}
	return syscall.Exec(programPath, c.Args, append(os.Environ(), c.Env...))
}
