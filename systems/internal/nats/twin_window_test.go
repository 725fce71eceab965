package nats

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"pestle/internal/testport"
	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/target"
)

func TestATwinRemembersIDsAsBrieflyAsTheOwnersStream(t *testing.T) {
	for age, want := range map[string]time.Duration{"": 5 * time.Second, "600": 5 * time.Second, "2": 2 * time.Second} {
		owners := target.Target{Kind: "nats", Running: make([]target.Node, 1), Settings: map[string]string{"max_age_seconds": age}}.Complete()
		owners.Twin = &target.Twin{TopicKind: target.TopicKind{Properties: propertiesOf(jetstream.StreamConfig{Name: "a", Duplicates: 5 * time.Second})}}
		s := System{Target: owners}
		stream := s.streams("t")[0]
		if got := time.Duration(s.Promises().Duplication.KeyWindow); got != want || stream.MaxAge > 0 && stream.Duplicates > stream.MaxAge {
			t.Errorf("with the age %q, the checker has %v, and the stream %v", age, got, stream.Duplicates)
		}
	}
}

func TestAServersLimitShortensTheWindowOfANewStream(t *testing.T) {
	testsize.Integration(t)
	s := System{Target: target.Target{Kind: "nats"}.Complete()}
	program, err := systems.Program(s.Target, "nats-server")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	n := systems.Node{Endpoints: systems.Endpoints{TCP: testport.Address(t)}}
	file := filepath.Join(dir, "nats.conf")
	if err := os.WriteFile(file, []byte(`listen: "`+n.TCP+`", jetstream {store_dir: "`+dir+`", limits {duplicate_window: "5s"}}`), 0o600); err != nil {
		t.Fatal(err)
	}
	server := exec.Command(program, "-c", file)
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	for deadline := time.Now().Add(time.Minute); pingJetStream(t.Context(), n) != nil && time.Now().Before(deadline); {
		time.Sleep(10 * time.Millisecond)
	}
	for range 2 { // the second would see a stream that the first has left
		seen, err := s.ObserveTopics(t.Context(), n, "t")
		if err != nil || seen.Default.String() != "duplicate_window=5s" || len(seen.Topics) > 0 {
			t.Fatal(seen, err)
		}
	}
}
