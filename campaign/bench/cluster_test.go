package bench

import (
	"strings"
	"testing"
	"time"
)

// Every broker that does not exit in time must be killed, not only the first one.
func TestStopKillsEveryBrokerThatHangs(t *testing.T) {
	c := &cluster{}
	for range 3 {
		n, err := startNode("cat", nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { n.stdin.Close() })
		c.nodes = append(c.nodes, n)
	}
	stopped := make(chan error, 1)
	go func() { stopped <- c.awaitExit(0) }()
	select {
	case err := <-stopped:
		if err == nil || strings.Count(err.Error(), "did not stop within") != len(c.nodes) {
			t.Errorf("got %v, want each of the %d brokers reported as hanging", err, len(c.nodes))
		}
	case <-time.After(2 * time.Minute):
		t.Fatal("the benchmark still waits for a broker whose time is up")
	}
}
