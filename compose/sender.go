package compose

import (
	"encoding/json"
	"os"
	"path/filepath"
	"syscall"

	"pestle/systems"
)

// This file starts a producer in a container of a service. Compose creates that container, with the
// service's variables and files, before the harness knows the producer's command.

func startFile(process string) string { return filepath.Join(runPath, authDir, process+".json") }

func writeStartFile(process string, c systems.Command) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return os.WriteFile(startFile(process), text, 0o644)
}

// becomeProducer replaces this process with the command that writeStartFile has stored.
func becomeProducer(process string) error {
	var c systems.Command
	if err := readJSON(startFile(process), &c); err != nil {
		return err
	}
	return syscall.Exec(programPath, c.Args, append(os.Environ(), c.Env...))
}
