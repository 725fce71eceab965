// Package pestle runs Pestle's own broker as a system under test. It builds on the NSQ
// adapter and adds the broker's cluster API.
//
// # Neighbours
//
// Neighbours (systems/internal/pestle/neighbours.go) are other users of Pestle's broker, which
// write no history. They test volumes that are too large to simulate.
//
// After the drain, their backlog and ephemeral channels must be complete, and each broker must
// accept a message. No broker's resident memory may have grown by more than 320 MiB plus what its
// configured sizes allow.
package pestle

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"pestle/checker"
	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/nsq"
	"pestle/systems/internal/web"
	"pestle/systems/target"
)

// System is Pestle's broker.
type System struct {
	nsq.System
	applied *watermark
	resized *resized
}

var (
	_ systems.System  = System{}
	_ systems.Shared  = System{}
	_ systems.Storing = System{}
	_ systems.Surging = (*neighbours)(nil)
)

// New returns the system for Pestle's broker, configured by t.
func New(t target.Target) System { return System{nsq.System{Target: t}, new(watermark), new(resized)} }

// leastKeyAge is the time for which the broker promises to remember an idempotency key.
const leastKeyAge = 30 * time.Second

// Promises implements systems.System.
func (s System) Promises() systems.Promises {
	// A broker that does not sync may lose the tail of its log and then reuse positions.
	durable := s.Target.Durability != "memory"
	keys := checker.Duplication{KeyWindow: int64(leastKeyAge), IgnoresWallClock: true}
	return systems.Promises{Order: checker.OrderPartition, Available: true, AtomicBatches: durable, UniquePositions: durable, Duplication: keys}
}

// Command implements systems.System.
func (s System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	t := s.Target
	args := append([]string{cmp.Or(t.Program, at.Program), "broker"}, s.listenFlags(n, at)...)
	args = append(args, "--data-path="+at.Data(n), "--durability="+t.Durability)
	if grows := len(at.Nodes) > 1 && at.Nodes[1].Spare; t.Nodes > 1 || grows {
		args = append(args, "--node-id="+strconv.Itoa(n.Number), "--peer-address="+n.Peer, "--cluster="+cluster(n, at))
	}
	args = append(args, discoveryFlags(n, at)...)
	if n.Spare {
		args = append(args, "--join")
	}
	if t.Level > 0 {
		args = append(args, "--initial-feature-level="+strconv.Itoa(t.Level))
	}
	if t.Knobs != nil {
		k := t.Knobs.Of(n.Number, 0)
		args = append(args, fmt.Sprintf("--journal-file-size=%d", k.FileSize), fmt.Sprintf("--cache-bytes=%d", k.Cache))
		if k.Log > 0 {
			args = append(args, fmt.Sprintf("--log-bytes=%d", k.Log))
		}
		// Give each node a different limit, as during a rolling configuration change. Every
		// limit is at least an hour, the workload's longest deferral.
		if k.Uneven {
			args = append(args, fmt.Sprintf("--max-req-timeout=%s", time.Duration(k.Times(n.Number, 0))*time.Hour))
		}
		if k.Groups > 0 {
			args = append(args, fmt.Sprintf("--data-groups=%d", k.Groups))
		}
		if k.Largest > 0 {
			args = append(args, fmt.Sprintf("--max-msg-size=%d", k.Largest), fmt.Sprintf("--max-body-size=%d", k.Largest), fmt.Sprintf("--max-rdy-count=%d", k.Ready))
		}
	}
	if t.Disk != "" {
		args = append(args, "--chaos-disk="+t.Disk)
	}
	args = append(append(args, at.Flags...), t.Flags...)
	if t.Plant != "" {
		args = append(args, "--plant="+t.Plant)
	}
	return withoutUsersSettings(args), nil
}

// withoutUsersSettings returns the command of a server that ignores the PESTLE_ variables of the user's
// shell. They would change a result, and the run would not record them.
func withoutUsersSettings(args []string) systems.Command {
	return systems.Command{Args: args, Env: []string{"PESTLE_IGNORE_ENVIRONMENT=1"}}
}

// cluster returns the value of a node's --cluster flag: the initial members and, for a node
// that joins later, the nodes that joined before it. Those may be the only members left.
func cluster(of systems.Node, at systems.Site) string {
	var members []string
	for _, n := range at.Nodes {
		if !n.Spare || n.Number < of.Number {
			members = append(members, fmt.Sprintf("%d=%s", n.Number, n.Peer))
		}
	}
	return strings.Join(members, ",")
}

// Ready implements systems.System.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	err := web.Get(ctx, n, "/ping", nil, nil)
	if brokerapi.StatusOf(err) == 0 {
		return err == nil, ""
	}
	how, err := web.Client(n).Cluster(ctx)
	if err != nil {
		return false, ""
	}
	apart = strings.TrimSpace(how.Quarantine)
	return apart != "", apart
}
