package redis

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"pestle/systems"
)

const (
	// downAfterMS is how long a primary may be unresponsive before the sentinel promotes a
	// replica. failoverTimeoutMS limits the failover.
	downAfterMS, failoverTimeoutMS = 3000, 5000

	// sentinel is the name of the sentinel's configuration file.
	sentinel = "sentinel.conf"
)

// splitAddress splits host:port, because Redis takes them as separate arguments.
func splitAddress(address string) (host, port string) {
	host, port, _ = net.SplitHostPort(address) // cannot fail: the address came from JoinHostPort
	return host, port
}

func configOf(n systems.Node, at systems.Site) string { return filepath.Join(at.Dir, n.Name+".conf") }

// Prepare implements systems.System. It refuses a server that is too old. The replication
// roles are written to files, because the sentinel changes them.
func (s System) Prepare(ctx context.Context, at systems.Site) error {
	server, err := s.server()
	if err != nil {
		return err
	}
	if err := systems.CheckVersion(s, systems.ProgramVersion(ctx, server)); err != nil {
		return fmt.Errorf("%s: %w", server.Args[0], err)
	}
	owners, included := s.Config.Texts(at.Dir)
	failed := systems.WriteFiles(included)
	if len(at.Nodes) > 1 || s.Config != nil {
		failed = errors.Join(failed, os.WriteFile(configOf(at.Nodes[0], at), []byte(owners), 0o644))
	}
	if len(at.Nodes) == 1 {
		return failed
	}
	host, port := splitAddress(at.Nodes[0].TCP)
	own, ownPort := splitAddress(systems.Beside(at.Nodes[0].TCP, 0))
	watch := fmt.Sprintf("bind %s\nport %s\nsentinel monitor pestle %s %s 1\n", own, ownPort, host, port)
	for _, n := range at.Nodes[1:] {
		other, otherPort := splitAddress(n.TCP)
		watch += fmt.Sprintf("sentinel known-replica pestle %s %s\n", other, otherPort)
		failed = errors.Join(failed, os.WriteFile(configOf(n, at), fmt.Appendf(nil, "%sreplicaof %s %s\n", owners, host, port), 0o644))
	}
	watch += fmt.Sprintf("sentinel down-after-milliseconds pestle %d\nsentinel failover-timeout pestle %d\n", downAfterMS, failoverTimeoutMS)
	return errors.Join(failed, os.WriteFile(filepath.Join(at.Dir, sentinel), []byte(watch), 0o644))
}

// Companions implements systems.System.
func (s System) Companions(at systems.Site) ([]systems.Companion, error) {
	if len(at.Nodes) == 1 {
		return nil, nil
	}
	c, err := s.server()
	c.Args = append(c.Args, filepath.Join(at.Dir, sentinel), "--sentinel")
	return []systems.Companion{{Name: "sentinel", Command: c}}, err
}

// primary is Redis's name for the role of the server that accepts writes.
const primary = "master"

// roleOf returns the replication section of a server's INFO output.
func roleOf(ctx context.Context, c *conn) (map[string]string, error) {
	return infoOf(c.do(ctx, "INFO", "replication"))
}
