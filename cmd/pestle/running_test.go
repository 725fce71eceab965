package main

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"pestle/internal/testport"
	"pestle/internal/testsize"
	"pestle/systems"
	"pestle/systems/target"
)

// A run kills, pauses and partitions a NATS server that was started outside Pestle. The
// server must keep every acknowledged message and still be running afterwards.
func TestRunOnRunningServer(t *testing.T) {
	testsize.Integration(t)
	program, err := systems.Program(target.Target{Kind: "nats"}, "nats-server")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	pid := filepath.Join(dir, "pid")
	signal := func(name string) []string { return []string{"sh", "-c", "kill -" + name + " $(cat " + pid + ")"} }
	n := target.Node{Address: testport.Address(t), HTTP: testport.Address(t), Kill: signal("KILL"), Pause: signal("STOP"), Resume: signal("CONT")}
	config := fmt.Sprintf("listen: %q\nhttp: %q\npid_file: %q\njetstream { store_dir: %q }\n", n.Address, n.HTTP, pid, dir)
	write(t, filepath.Join(dir, "nats.conf"), config)
	n.Start = []string{program, "-c", filepath.Join(dir, "nats.conf")}
	first := exec.Command(n.Start[0], n.Start[1:]...)
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	go first.Wait() //nolint:errcheck // it is killed
	t.Cleanup(func() { _ = exec.Command(n.Kill[0], n.Kill[1:]...).Run() })
	answers := func() bool {
		conn, err := net.Dial("tcp", n.Address)
		return err == nil && conn.Close() == nil
	}
	until(t, "the server answers", answers)

	node, err := json.Marshal(n)
	if err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(dir, "own.yaml"), fmt.Sprintf(`
name: own
target: {kind: nats, running: [%s]}
workload:
  producers: {count: 1, rate: 50/s}
phases: {chaos: 8s, recovery: 30s}
faults:
  - {kind: kill, target: broker, for: 100ms}
  - {kind: pause, target: broker, for: 500ms}
  - {kind: silence, target: producer, for: 500ms}
properties: [no-data-corruption, no-phantom-messages, no-data-loss]
`, node))
	run := exec.Command("pestle", "run", filepath.Join(dir, "own.yaml"), "--out", filepath.Join(dir, "run"))
	if said, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, said)
	}
	until(t, "the server answers again", answers)
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
