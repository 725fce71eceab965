// Package redis runs Redis Streams as a system under test: either one server, or a primary
// with replicas and a sentinel that promotes a replica when the primary fails.
//
// A topic is a stream, and a channel is a consumer group that reads it from the start. A
// message's position is its entry ID.
package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/conda"
	"pestle/systems/internal/debian"
	"pestle/systems/internal/secure"
	"pestle/systems/internal/stored"
	"pestle/systems/target"
	"pestle/workload"
)

// System is Redis.
type System struct{ target.Target }

var (
	_ systems.System         = System{}
	_ systems.Installer      = System{}
	_ systems.Keeper         = System{}
	_ systems.VersionChecker = System{}
)

// Promises implements systems.System.
func (s System) Promises() systems.Promises {
	not := map[string]string{
		checker.AckFinality: "Redis keeps delivering without waiting for XACKs, so the history cannot prove that an XACK arrived",
		checker.Punctual:    "Redis does not redeliver by itself; consumers poll for timed-out entries",
	}
	if s.Size() > 1 {
		not[checker.Refusals] = "after a failover, the old primary is demoted about ten seconds later and only then starts to reject writes"
	}
	return systems.Promises{Order: checker.OrderPartition, Not: not}
}

// Newest implements systems.Installer.
func (System) Newest(ctx context.Context) (string, error) {
	version, err := conda.Newest(ctx, "redis-server", newestOnConda)
	if err != nil {
		return "", fmt.Errorf("%w; %s", err, condaAdvice)
	}
	return version, nil
}

const newestOnConda = "8.8.0"

var condaAdvice = conda.Advice("redis", newestOnConda)

// CheckVersion implements systems.VersionChecker.
func (System) CheckVersion(version string) error {
	if systems.Before(version, "6.2") {
		return fmt.Errorf("the harness needs Redis 6.2 or later (for XAUTOCLAIM and XADD NOMKSTREAM), but this is version %s; %s", version, condaAdvice)
	}
	return nil
}

// Install implements systems.Installer. Releases that apt does not offer come from
// conda-forge.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	if onApt, err := debian.Newest(ctx, "redis-server"); err != nil || version != onApt {
		return conda.Install(ctx, filepath.Join(dir, "usr"), progress, "redis-server", version)
	}
	return debian.Unpack(ctx, dir, version, progress, "redis-server", "redis-tools") // redis-tools contains the actual server binary
}

// server returns the command that runs redis-server, without arguments.
func (s System) server() (c systems.Command, err error) {
	program := "redis-server"
	if dir, ok := systems.Installed(s.Kind, s.Target.Version); ok {
		program = filepath.Join(dir, "usr/bin", program)
		c.Env = []string{debian.Libraries(dir)}
	} else if path, err := exec.LookPath(program); err == nil && s.Target.Version == "" {
		program = path
	} else {
		return c, systems.Missing(s.Target)
	}
	c.Args = []string{program}
	return c, nil
}

// Command implements systems.System.
func (s System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	c, err := s.server()
	if err != nil {
		return c, err
	}
	release := ""
	if s.Settings["appendfsync"] == waitAOF { // nothing else depends on it
		release = systems.ProgramVersion(context.Background(), c)
	}
	if len(at.Nodes) > 1 || s.Config != nil {
		c.Args = append(c.Args, configOf(n, at))
	}
	host, port := splitAddress(n.TCP)
	c.Args = append(c.Args, "--bind", host, "--port", port, "--replica-announce-ip", host)
	if s.Config == nil {
		c.Args = append(c.Args, "--repl-diskless-sync-delay", "0")
	}
	c.Args = append(c.Args, s.Arguments(at.Data(n), release)...)
	return c, nil
}

// Arguments returns the options that the settings and flags give to a server of a release, which keeps
// its files in dir.
func (s System) Arguments(dir, release string) []string {
	args := []string{"--protected-mode", "no", "--dir", dir}
	if s.Config == nil {
		args = append(args, "--appendonly", s.Settings["appendonly"], "--appendfsync", s.syncPolicy(release))
	}
	if s.Settings["appendonly"] == "yes" { // without an AOF, keep snapshots: they are the only persistence, even on a graceful stop
		args = append(args, "--save", "")
	}
	if s.LowThresholds() {
		args = append(args, lowThresholds...)
	}
	for _, flag := range s.Flags { // Redis does not know the form --name=value
		if name, value, ok := strings.Cut(flag, "="); ok && strings.HasPrefix(name, "--") && !strings.Contains(name, " ") {
			flag = name + " " + cmp.Or(value, `""`)
		}
		args = append(args, flag)
	}
	return args
}

// Ready implements systems.System. A server is ready once it has loaded its files and, if
// it is a replica, has synced with its primary.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	err := withConn(ctx, n, func(c *conn) error {
		role, err := roleOf(ctx, c)
		ready = role["role"] == primary || role["master_link_status"] == "up"
		return errors.Join(err, c.run(ctx, "PING"))
	})
	return ready && err == nil, ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) (version string) {
	err := withConn(ctx, n, func(c *conn) error {
		info, err := infoOf(c.do(ctx, "INFO", "server"))
		version = cmp.Or(info["valkey_version"], info["redis_version"])
		return err
	})
	if err != nil {
		return "unknown: " + err.Error()
	}
	return version
}

// Connect implements systems.System.
func (s System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return s.open(config, report), nil
}

// Create implements systems.System. Redis creates a stream only together with a group or an
// entry, so a topic is created with a consumer group that nobody reads (markerGroup).
func (System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if channel == "" {
		channel = markerGroup
	}
	err := withConn(ctx, n, func(c *conn) error {
		_, err := createGroup(ctx, c, topic, channel)
		return err
	})
	if hasCode(err, "NOPERM") {
		return secure.CreationDenied(topic, err)
	}
	return err
}

// createGroup creates a consumer group that reads from the first entry, unless the group
// exists.
func createGroup(ctx context.Context, c *conn, topic, name string) (created bool, err error) {
	err = c.run(ctx, "XGROUP", "CREATE", topic, name, "0", "MKSTREAM")
	if hasCode(err, "BUSYGROUP") {
		return false, nil
	}
	return err == nil, err
}

// Survey implements systems.System. It reports no leader while two servers both claim to be
// the primary.
func (s System) Survey(ctx context.Context, nodes []systems.Node, topic string) (found history.Survey) {
	answers := make(chan history.Survey, len(nodes))
	for _, n := range nodes {
		go func() { answers <- s.pollServer(ctx, n, topic) }()
	}
	primaries := 0
	for range nodes {
		if one := <-answers; one.Leader != "" {
			found = one
			primaries++
		}
	}
	if primaries > 1 {
		return history.Survey{}
	}
	return found
}

// pollServer returns one server's status. The result is empty unless the server is a
// primary.
func (s System) pollServer(ctx context.Context, n systems.Node, topic string) (found history.Survey) {
	_ = withConn(ctx, n, func(c *conn) error { // on an error, the result stays empty
		role, err := roleOf(ctx, c)
		if err != nil || role["role"] != primary {
			return err
		}
		if s.Undeclared { // the stream need not exist
			found.Leader, found.Metadata = n.Name, n.Name
		}
		newest, err := entriesOf(c.do(ctx, "XREVRANGE", topic, "+", "-", "COUNT", 1))
		if err != nil {
			return err
		}
		groups, err := groupsOf(c.do(ctx, "XINFO", "GROUPS", topic))
		if err != nil {
			return err
		}
		found.Leader, found.Metadata, found.Left = n.Name, n.Name, map[string]int64{}
		for _, g := range groups {
			// The position outranks the lag, which Redis 6 does not report and Redis 7.2.4
			// overstates after a restart. Without either, the backlog is unknown.
			isAtEnd := len(newest) == 0 || g.LastDeliveredID == newest[0].ID
			if isAtEnd {
				found.Left[g.Name] = g.Pending
			} else if g.Lag > 0 {
				found.Left[g.Name] = g.Lag + g.Pending
			}
		}
		return nil
	})
	return found
}

// Kept implements systems.Keeper.
func (s System) Kept(ctx context.Context, nodes []systems.Node, topic string, each func(id, position string)) error {
	n, err := s.primaryOf(ctx, nodes, topic)
	if err != nil {
		return err
	}
	return withConn(ctx, n, func(c *conn) error {
		return readEntries(ctx, c, topic, func(e entry) { each(stored.ID(topic, bodyOf(e)), e.ID) })
	})
}

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: Pestle does not implement replacing a Redis server", systems.ErrRefused)
}
