package chance

import (
	"crypto/rand"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// electionTick is the minimum election timeout of the test nodes. It is a power of two, so
// that one draw uses the low bits of a single byte.
const electionTick = 16

// checkLibrary checks that crypto/rand.Reader determines how long a Raft node waits before
// its first election. It overwrites crypto/rand.Reader and does not restore it.
func checkLibrary() error {
	for _, drawn := range []byte{5, 11} {
		rand.Reader = constantReader(drawn)
		got, err := ticksToCampaign()
		if err != nil {
			return fmt.Errorf("check how the Raft library picks election timeouts: %w", err)
		}
		if want := electionTick + int(drawn); got != want {
			return fmt.Errorf("the Raft library started an election after %d ticks instead of %d, so simulated runs would not be reproducible; check whether it still reads its election timeouts from crypto/rand", got, want)
		}
	}
	return nil
}

// constantReader is an io.Reader that returns the same byte forever.
type constantReader byte

func (a constantReader) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = byte(a)
	}
	return len(p), nil
}

// ticksToCampaign returns the number of ticks after which the first node of a three-node
// cluster starts an election.
func ticksToCampaign() (int, error) {
	storage := raft.NewMemoryStorage()
	three := &raftpb.SnapshotMetadata{
		ConfState: &raftpb.ConfState{Voters: []uint64{1, 2, 3}},
		Index:     new(uint64(1)), Term: new(uint64(1)),
	}
	if err := storage.ApplySnapshot(&raftpb.Snapshot{Metadata: three}); err != nil {
		return 0, err
	}
	node, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: electionTick, HeartbeatTick: 1, Storage: storage, PreVote: true,
		MaxInflightMsgs: 1, Logger: silent{},
	})
	if err != nil {
		return 0, err
	}
	for ticks := 1; ticks <= 2*electionTick; ticks++ {
		if node.Tick(); node.BasicStatus().RaftState == raft.StatePreCandidate {
			return ticks, nil
		}
	}
	return 0, errors.New("a node without a leader did not start an election")
}

// silent is a Raft logger that discards its output. The default logger prints lines with
// the wall-clock time.
type silent struct{}

func (silent) Debug(...any)            {}
func (silent) Debugf(string, ...any)   {}
func (silent) Info(...any)             {}
func (silent) Infof(string, ...any)    {}
func (silent) Warning(...any)          {}
func (silent) Warningf(string, ...any) {}
func (silent) Error(...any)            {}
func (silent) Errorf(string, ...any)   {}

func (silent) Fatal(v ...any)            { panic(fmt.Sprint(v...)) }
func (silent) Fatalf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
func (silent) Panic(v ...any)            { panic(fmt.Sprint(v...)) }
func (silent) Panicf(f string, v ...any) { panic(fmt.Sprintf(f, v...)) }
