// Package released holds data directories that the released binaries wrote, as test data.
// To add a release, run the following on an idle machine and add its name to Releases:
//
//	go run ./broker/internal/released/record BINARY broker/internal/released/testdata/NUMBER
package released

import (
	"compress/gzip"
	"embed"
	"encoding/json"
	"fmt"
	"testing"
	"time"
)

// Releases returns the names of the recorded releases, oldest first.
func Releases() []string { return []string{"0.1.0", "0.2.0", "0.3.0"} }

// FileSize is the size in bytes of the recorded journal files.
const FileSize = 32 << 10

// Recording is the data of a broker or cluster that was killed, and what the same release
// delivered when it was started again on a copy of that data.
type Recording struct {
	Nodes    []Node // node 1 first
	Stopped  time.Time
	Channels []Channel
}

// Node is one node's data.
type Node struct {
	Address string            // peer address, or empty for a single broker
	Files   map[string][]byte // content of the data directory, by file name
}

// Channel lists the unfinished messages of a channel.
type Channel struct {
	Topic, Name string
	Paused      bool
	Messages    []Message // sorted by ID
}

// Message is the first delivery of a message after the restart.
type Message struct {
	ID        string
	Timestamp int64
	Attempts  uint16
	Body      string
	Due       time.Time // earliest time of delivery; zero if the message was due when the broker was killed
}

//go:embed testdata
var recordings embed.FS

// Load returns a release's recording of one or three nodes.
func Load(t testing.TB, release string, nodes int) *Recording {
	t.Helper()
	f, err := recordings.Open(fmt.Sprintf("testdata/%s/%d.json.gz", release, nodes))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	var r Recording
	in, err := gzip.NewReader(f)
	if err == nil {
		err = json.NewDecoder(in).Decode(&r)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &r
}

// Journal returns the content of a node's journal files, by number.
func (n Node) Journal() map[uint64][]byte {
	files := map[uint64][]byte{}
	for name, data := range n.Files {
		var number uint64
		if _, err := fmt.Sscanf(name, "journal-%16x.log\n", &number); err == nil {
			files[number] = data
		}
	}
	return files
}
