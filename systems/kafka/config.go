package kafka

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/google/uuid"
	"golang.org/x/sync/errgroup"

	"pestle/systems"
)

// libs is the folder of a release that has its Java archives.
const libs = "libs"

// home returns the folder of the release that the target names; of the newest that
// is installed, if it names none.
func (s *System) home() (string, error) {
	if dir, ok := systems.Installed(s.Kind, s.Target.Version); ok {
		return dir, nil
	}
	if dir := os.Getenv("KAFKA_HOME"); dir != "" && s.Target.Version == "" {
		return dir, nil
	}
	return "", fmt.Errorf("%w; or unpack a release of Kafka 4 and set KAFKA_HOME to it", systems.Missing(s.Target))
}

// java returns the command line of a class of the release. Nodes are small and
// short-lived: what they save by it they start faster.
func (s *System) java(class string, args ...string) ([]string, error) {
	home, err := s.home()
	if err != nil {
		return nil, err
	}
	program, err := exec.LookPath("java")
	if err != nil {
		return nil, fmt.Errorf("%w: there is no java on PATH; Kafka 4 needs Java 17 or later", systems.ErrMissing)
	}
	return append([]string{
		program, "-Xms256m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:+ExitOnOutOfMemoryError",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true",
		"-cp", filepath.Join(home, libs, "*"), class,
	}, args...), nil
}

// Prepare implements systems.System.
func (s *System) Prepare(ctx context.Context, at systems.Site) error {
	id := uuid.New()
	cluster := base64.RawURLEncoding.EncodeToString(id[:])
	var all errgroup.Group
	for _, n := range slices.Concat(at.Nodes, s.controllers(at)) {
		file := propertiesOf(n, at)
		if err := os.WriteFile(file, []byte(s.properties(n, at)), 0o644); err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
		format, err := s.java("kafka.tools.StorageTool", "format", "--cluster-id="+cluster, "--config", file) // it may begin with a dash
		if err != nil {
			return err
		}
		all.Go(func() error {
			if said, err := exec.CommandContext(ctx, format[0], format[1:]...).CombinedOutput(); err != nil {
				return fmt.Errorf("format the directory of %s: %w: %s", n.Name, err, said)
			}
			return nil
		})
	}
	return all.Wait()
}

// controllers lists those that are no brokers.
func (s *System) controllers(at systems.Site) []systems.Node {
	if s.Settings["controller"] != "apart" {
		return nil
	}
	const number = 100 // more than any broker has
	return []systems.Node{{Name: "controller", Number: number, Endpoints: systems.Endpoints{Peer: systems.Beside(at.Nodes[0].TCP, 0)}}}
}

// Companions implements systems.System.
func (s *System) Companions(at systems.Site) (list []systems.Companion, err error) {
	for _, n := range s.controllers(at) {
		command, err := s.Command(n, at)
		if err != nil {
			return nil, err
		}
		list = append(list, systems.Companion{Name: n.Name, Command: command})
	}
	return list, nil
}

// propertiesOf is the configuration file of a node.
func propertiesOf(n systems.Node, at systems.Site) string {
	return path.Join(at.Dir, n.Name+".properties")
}

// Command implements systems.System.
func (s *System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	args, err := s.java("kafka.Kafka", append([]string{propertiesOf(n, at)}, s.Flags...)...)
	return systems.Command{Args: args}, err
}

// properties returns the configuration of a node. Sessions are short, so that a
// run of a minute sees several leaders; the rest is what operators are told to set.
func (s *System) properties(n systems.Node, at systems.Site) string {
	voters := s.controllers(at)
	controls := len(voters) == 0 || n.TCP == ""
	if len(voters) == 0 {
		voters = at.Nodes
	}
	var quorum, roles, listeners []string
	for _, v := range voters {
		quorum = append(quorum, fmt.Sprintf("%d@%s", v.Number, v.Peer))
	}
	if n.TCP != "" {
		roles, listeners = append(roles, "broker"), append(listeners, "PLAINTEXT://"+n.TCP)
	}
	if controls {
		roles, listeners = append(roles, "controller"), append(listeners, "CONTROLLER://"+n.Peer)
	}
	copies := len(at.Nodes)
	var text strings.Builder
	for _, p := range [][2]any{
		{"process.roles", strings.Join(roles, ",")},
		{"node.id", n.Number},
		{"controller.quorum.voters", strings.Join(quorum, ",")},
		{"controller.listener.names", "CONTROLLER"},
		{"listeners", strings.Join(listeners, ",")},
		{"inter.broker.listener.name", "PLAINTEXT"},
		{"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"},
		{"log.dirs", at.Data(n)},
		{"message.max.bytes", 8 << 20}, // the workload's largest batch has 5 MiB, and headers beside them
		{"auto.create.topics.enable", false},
		{"default.replication.factor", copies},
		{"min.insync.replicas", majority(copies)},
		{"unclean.leader.election.enable", false},
		{"offsets.topic.replication.factor", copies},
		{"offsets.topic.num.partitions", 4},
		{"transaction.state.log.replication.factor", copies},
		{"transaction.state.log.min.isr", majority(copies)},
		{"share.coordinator.state.topic.replication.factor", copies},
		{"share.coordinator.state.topic.min.isr", majority(copies)},
		{"group.initial.rebalance.delay.ms", 0},
		{"group.min.session.timeout.ms", 1000},
		{"broker.session.timeout.ms", 3000},
		{"broker.heartbeat.interval.ms", 500},
	} {
		fmt.Fprintf(&text, "%s=%v\n", p[0], p[1])
	}
	if n.TCP != "" {
		fmt.Fprintf(&text, "advertised.listeners=PLAINTEXT://%s\n", n.TCP) // a controller has none, not even an empty one
	}
	return text.String()
}

func majority(copies int) int { return copies/2 + 1 }
