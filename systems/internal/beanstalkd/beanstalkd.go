// Package beanstalkd runs a single beanstalkd server as a system under test.
//
// beanstalkd has no topics, only job queues called tubes. Each channel is therefore a tube,
// and a producer puts a copy of each message into every tube. Job IDs differ between tubes
// and restart when a server starts empty, so they cannot serve as positions. Instead, the
// producer writes a unique name for each send attempt as the first line of the job.
package beanstalkd

import (
	"context"
	"fmt"
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/beanstalkd/go-beanstalk"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/debian"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// maxJobSize is the server's job size limit in bytes. It fits the workload's largest
// message plus the line that the producer prepends to identify the send.
const maxJobSize = 2 << 20

// smallBinlog is the size of a binlog file with low thresholds, in bytes.
const smallBinlog = 32 << 10

// System is beanstalkd.
type System struct {
	systems.Alone
	target.Target
}

var (
	_ systems.System    = System{}
	_ systems.Installer = System{}
)

// Promises implements systems.System.
func (System) Promises() systems.Promises {
	return systems.Promises{Order: checker.OrderPartition, PublisherPositions: true, Not: map[string]string{
		checker.Punctual: "beanstalkd counts timeouts and delays in whole seconds",
	}}
}

// Newest implements systems.Installer.
func (System) Newest(ctx context.Context) (string, error) { return debian.Newest(ctx, "beanstalkd") }

// Install implements systems.Installer.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	return debian.Unpack(ctx, dir, version, progress, "beanstalkd")
}

// Command implements systems.System. The server is configured entirely by flags.
func (s System) Command(n systems.Node, at systems.Site) (c systems.Command, err error) {
	program := "beanstalkd"
	if dir, ok := systems.Installed(s.Kind, s.Target.Version); ok {
		program = filepath.Join(dir, "usr/bin", program)
		c.Env = []string{debian.Libraries(dir)}
	} else if path, err := exec.LookPath(program); err == nil && s.Target.Version == "" {
		program = path
	} else {
		return c, systems.Missing(s.Target)
	}
	host, port, err := net.SplitHostPort(n.TCP)
	if err != nil {
		return c, fmt.Errorf("address of %s: %w", n.Name, err)
	}
	c.Args = []string{program, "-l", host, "-p", port, "-z", strconv.Itoa(maxJobSize)}
	switch s.Settings["binlog"] {
	case "always":
		c.Args = append(c.Args, "-b", at.Data(n), "-f", "0")
	case "50ms":
		c.Args = append(c.Args, "-b", at.Data(n), "-f", "50")
	}
	if s.LowThresholds() {
		c.Args = append(c.Args, "-s", strconv.Itoa(smallBinlog))
	}
	c.Args = append(c.Args, s.Flags...)
	return c, nil
}

// Ready implements systems.System. A server listens only after it has replayed its binlog,
// and rejects new jobs while it is draining.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	about, err := stats(ctx, n)
	return err == nil && about["draining"] == "false", ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) string {
	about, err := stats(ctx, n)
	if err != nil {
		return "unknown: " + err.Error()
	}
	return strings.Trim(about["version"], `"`)
}

// CheckLogin implements systems.LoginChecker.
func (System) CheckLogin(ctx context.Context, n systems.Node) error {
	return secure.Node(n).Check(ctx, func(ctx context.Context) error {
		_, err := stats(ctx, n)
		return err
	})
}

func stats(ctx context.Context, n systems.Node) (about map[string]string, err error) {
	err = withConn(ctx, n, func(c *beanstalk.Conn) error {
		about, err = c.Stats()
		return err
	})
	return about, err
}

// withConn runs the callback with a new connection to the node, and closes the connection
// afterwards.
func withConn(ctx context.Context, n systems.Node, do func(*beanstalk.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	l, err := dial(ctx, secure.Node(n))
	if err != nil {
		return err
	}
	defer l.Close()
	return l.do(ctx, do)
}

// Connect implements systems.System.
func (s System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return s.open(config, report), nil
}

// Create implements systems.System. It only checks that the server responds, because
// beanstalkd creates a tube on first use.
func (System) Create(ctx context.Context, n systems.Node, _, _ string) error {
	_, err := stats(ctx, n)
	return err
}

func tubeOf(topic, channel string) string { return topic + "." + channel }

// Survey implements systems.System. beanstalkd deletes a tube once it is empty and no
// client uses it.
func (System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	found := history.Survey{}
	for _, n := range nodes {
		left := map[string]int64{}
		err := withConn(ctx, n, func(c *beanstalk.Conn) error {
			tubes, err := c.ListTubes()
			for _, tube := range tubes {
				channel, ok := strings.CutPrefix(tube, tubeOf(topic, ""))
				if !ok {
					continue
				}
				about, err := beanstalk.NewTube(c, tube).Stats()
				if err != nil {
					return err
				}
				for _, state := range []string{"ready", "reserved", "delayed", "buried"} {
					jobs, err := strconv.ParseInt(about["current-jobs-"+state], 10, 64)
					if err != nil {
						return err
					}
					left[channel] += jobs
				}
			}
			return err
		})
		if err == nil {
			found.Leader, found.Metadata, found.Left = n.Name, n.Name, left
		}
	}
	return found
}

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: beanstalkd has no cluster", systems.ErrRefused)
}

// seconds rounds a duration in nanoseconds up to whole seconds, the unit that beanstalkd
// uses.
func seconds(ns int64) time.Duration {
	return (time.Duration(ns) + time.Second - 1).Truncate(time.Second)
}
