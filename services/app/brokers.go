package app

import (
	"context"

	"pestle/services/internal/setaside"
	"pestle/workload"
)

// This file lists all that an App needs to know of the brokers.

// Brokers is the run's system. Its methods may block, and must be safe for concurrent use.
type Brokers interface {
	// Backlog returns the number of messages that a channel has not finished, and reports whether that is known.
	Backlog(ctx context.Context, topic, channel string) (messages int64, known bool)

	// Subscribe consumes a topic with the system's own client. It completes the addresses and the certificates.
	Subscribe(config workload.ClientConfig, report func(workload.Event)) (workload.Client, error)

	// PositionsIdentify reports whether two deliveries with one position are of one stored message.
	PositionsIdentify() bool

	// Locate returns the places in the brokers' data that hold inputs, and reports whether it has searched
	// all of that data. idsIn returns the wanted inputs that a value names.
	Locate(ctx context.Context, idsIn func(value []byte) []string) (found []Location, complete bool)
}

// Location is a place that holds an input.
type Location = setaside.Location

// Site holds the paths and addresses of a run, as its processes see them.
type Site struct {
	Program string // path of Pestle's binary
	Dir     string // the run directory
	Release string // the directory of the brokers' installed release, or ""
	Nodes   []Node // all brokers, by number
}

// Node is one broker.
type Node struct {
	Name      string
	TCP, HTTP string // the addresses of its clients' port and of its admin API
	Spare     bool   // it joins during the run
}
