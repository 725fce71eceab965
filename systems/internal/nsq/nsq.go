// Package nsq runs NSQ's nsqd as a system under test. It also parses the /stats response,
// which Pestle's own broker shares with nsqd.
package nsq

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/gomodule"
	"pestle/systems/internal/web"
	"pestle/systems/target"
)

// System is NSQ.
type System struct {
	systems.Alone
	target.Target
}

var (
	_ systems.System    = System{}
	_ systems.Installer = System{}
)

// module is the Go module path of NSQ.
const module = "github.com/nsqio/nsq"

// Promises implements systems.System.
func (System) Promises() systems.Promises {
	return systems.Promises{Order: checker.OrderNone, Not: map[string]string{
		checker.MessageOrdering: "NSQ does not guarantee message order",
		checker.AckFinality:     "NSQ does not persist consumer acknowledgements (FIN), so it may redeliver a message after any restart",
		checker.NotEarly:        "NSQ drops a message's delay when nsqd restarts or its memory queue is full",
		checker.Punctual:        "nsqd can take up to five seconds to start checking a new channel for due messages",
	}}
}

// Newest implements systems.Installer.
func (System) Newest(ctx context.Context) (string, error) { return gomodule.Newest(ctx, module) }

// Install implements systems.Installer.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	return errors.Join(
		gomodule.Build(ctx, dir, module, version, "./apps/nsqd", progress),
		gomodule.Build(ctx, dir, module, version, "./apps/nsqlookupd", progress))
}

// Command implements systems.System.
func (s System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	nsqd, err := systems.Program(s.Target, "nsqd")
	if err != nil {
		return systems.Command{}, err
	}
	host, _, err := net.SplitHostPort(n.TCP)
	if err != nil {
		return systems.Command{}, fmt.Errorf("address of %s: %w", n.Name, err)
	}
	args := []string{
		nsqd, "--tcp-address=" + n.TCP, "--http-address=" + n.HTTP, "--broadcast-address=" + host, "--data-path=" + at.Data(n),
		"--node-id=" + strconv.Itoa(n.Number), // nsqd embeds the node ID in message IDs
	}
	if s.LowThresholds() {
		args = append(args, lowThresholds...)
	}
	if s.discovers() || at.Discovery != "" {
		args = append(args, RegisterFlag(at))
	}
	return systems.Command{Args: append(args, s.Flags...)}, nil
}

// Ready implements systems.System.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	return web.Get(ctx, n, "/ping", nil, nil) == nil, ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) string {
	var info struct {
		Version string `json:"version"`
	}
	if err := web.Get(ctx, n, "/info", nil, &info); err != nil {
		return "unknown: " + err.Error()
	}
	return info.Version
}

// Create implements systems.System.
func (System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if channel == "" {
		return web.Post(ctx, n, "/topic/create", map[string]string{"topic": topic})
	}
	return web.Post(ctx, n, "/channel/create", map[string]string{"topic": topic, "channel": channel})
}

// Operate implements systems.Operated.
func (System) Operate(ctx context.Context, n systems.Node, verb, topic, channel string) error {
	if channel == "" {
		return web.Post(ctx, n, "/topic/"+verb, map[string]string{"topic": topic})
	}
	return web.Post(ctx, n, "/channel/"+verb, map[string]string{"topic": topic, "channel": channel})
}

// Survey implements systems.System. Each nsqd holds an unreplicated share of the topic, so
// the backlog is known only if every node responds.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	found, answers := history.Survey{Left: map[string]int64{}}, 0
	for _, n := range nodes {
		stats, err := Statistics(ctx, n, topic)
		if err != nil {
			continue
		}
		answers++
		for channel, left := range stats.Left(topic) {
			found.Left[channel] += left
		}
		if s.Size() == 1 { // several nsqd nodes are independent and have no leader
			found.Leader, found.Metadata = n.Name, n.Name
		}
	}
	if answers < s.Size() {
		found.Left = nil
	}
	return found
}

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: NSQ has no cluster", systems.ErrRefused)
}
