package server

import (
	"net"
	"testing"
	"time"

	"pestle/broker/internal/peer"
	"pestle/broker/internal/queue"
	"pestle/broker/server/datadir"
	"pestle/broker/step"
)

// The frames that a node sends in one batch arrive in order in the other node's event
// queue. The receiving connection waits until the event loop has processed them.
func TestPeerMessagesArriveInOrder(t *testing.T) {
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.Core.Node, cfg.PeerAddress = 2, "127.0.0.1:0"
	there, err := Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	there.peers.Serve()
	t.Cleanup(func() { there.peers.Close(); _ = there.closeListeners() })

	here := &loop{mail: queue.New[message](), disk: datadir.New(nil, nil), peers: newPeers(t, 1), core: newCore(t), ready: make(chan struct{}), segments: newSegmentTimes()}
	for _, text := range []string{"one", "two"} {
		here.fx.List = append(here.fx.List, step.Effect{Kind: step.FxTell, Node: 2, Text: there.PeerAddr().String(), Data: []byte(text)})
	}
	if done, err := here.applyEffects(step.Time{}); done || err != nil {
		t.Fatalf("got %v, %v", done, err)
	}
	var told []message
	pollUntil(t, "both frames have arrived", func() bool {
		receiver := &loop{mail: there.mail, poller: there.poller, core: here.core, clock: cfg.Clock, eager: true}
		told = append(told, receiver.nextBatch(nil, nil)...)
		return len(told) >= 2
	})
	for i, want := range []string{"one", "two"} {
		if ev := told[i].event; ev.Kind != step.EvTold || string(ev.Data) != want || told[i].frame == nil {
			t.Errorf("event %d is %+v, want EvTold with %q and its frame", i, ev, want)
		}
	}
}

// The loop releases each peer frame after processing it, so a peer can send far more than
// one flow-control window in total.
func TestPeerFramesAreReleasedAfterProcessing(t *testing.T) {
	cfg := testConfig(openDir(t, t.TempDir()))
	cfg.PeerAddress = "127.0.0.1:0"
	cfg.Core.Node = 1
	there := start(t, cfg)
	here := newPeers(t, 2)
	const count = 40
	for deadline := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
		if stats := there.peers.Stats(); len(stats) > 0 && stats[0].ReceivedFrames >= count {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("too few frames of 1 MiB arrived: %+v", there.peers.Stats())
		}
		here.Tell(1, there.PeerAddr().String(), make([]byte, 1<<20))
		here.Flush(true)
	}
	if n := here.Stats()[0].Connects; n != 1 {
		t.Errorf("it took %d connections, want one", n)
	}
}

func newPeers(t *testing.T, node uint64) *peer.Transport {
	t.Helper()
	peers := peer.New(peer.Config{Node: node, Log: testConfig(nil).Log})
	t.Cleanup(peers.Close)
	return peers
}

func TestThePeerAddressIsAPortOfItsOwn(t *testing.T) {
	if s := startIn(t, t.TempDir()); s.PeerAddr() != nil {
		t.Errorf("a broker alone listens for peers at %v", s.PeerAddr())
	}
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	fs := openDir(t, t.TempDir())
	cfg := testConfig(fs)
	cfg.PeerAddress = taken.Addr().String()
	if _, err := Open(cfg); err == nil {
		t.Fatal("a port that is taken was not refused")
	}
	start(t, testConfig(fs)) // succeeds only if the directory lock and the other ports were released
}
