package compat

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"github.com/nats-io/nats.go"

	"pestle/internal/processgroup"
)

// twinRun is the run whose topic is the twin of an owner's stream.
const twinRun = "process-twin"

// recordTwin starts a NATS server with two kinds of stream, and runs twin.yaml on it in stored.
func recordTwin(p Program, scratch, stored string) error {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	address := free.Addr().String()
	free.Close()
	host, port, _ := net.SplitHostPort(address) // a listener's address has both
	server, err := processgroup.Start(context.Background(), processgroup.Command{
		Args: []string{"nats-server", "-js", "-sd", filepath.Join(scratch, "streams"), "-a", host, "-p", port},
	})
	if err != nil {
		return err
	}
	defer server.Kill()
	if err := createStreams(address); err != nil {
		return fmt.Errorf("create the owner's streams: %w", err)
	}
	out := execute(stored, p.Path, "run", "twin.yaml", "--set", "target.running=[{address: '"+address+"'}]", "--out", twinRun)
	if out.Code != pass {
		return fmt.Errorf("pestle run twin.yaml: %v", out)
	}
	return nil
}

func createStreams(address string) error {
	conn, err := nats.Connect(address, nats.RetryOnFailedConnect(true), nats.ReconnectWait(100*time.Millisecond))
	if err != nil {
		return err
	}
	defer conn.Close()
	streams, err := conn.JetStream()
	if err != nil {
		return err
	}
	_, onDisk := streams.AddStream(&nats.StreamConfig{Name: "invoices"})
	_, inMemory := streams.AddStream(&nats.StreamConfig{Name: "clicks", Storage: nats.MemoryStorage, MaxAge: time.Hour})
	return errors.Join(onDisk, inMemory)
}
