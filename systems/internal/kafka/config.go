package kafka

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"pestle/systems"
)

// libs is the subdirectory of a release that holds its JAR files.
const libs = "libs"

// home returns the directory of the target's Kafka release. If the target names no version,
// it uses the newest installed release, or else KAFKA_HOME.
func (s *System) home() (string, error) {
	if dir, ok := systems.Installed(s.Kind, s.Target.Version); ok {
		return dir, nil
	}
	if dir := os.Getenv("KAFKA_HOME"); dir != "" && s.Target.Version == "" {
		return dir, nil
	}
	return "", fmt.Errorf("%w; or unpack a release of Kafka 4 and set KAFKA_HOME to it", systems.Missing(s.Target))
}

// FastStartFlags returns the JVM flags that make a start cheap, because the nodes are small and short-lived.
// They choose no garbage collector, since a JVM exits if an image's script chooses another one.
func FastStartFlags() []string {
	return []string{
		"-XX:+IgnoreUnrecognizedVMOptions", "-XX:+UnlockDiagnosticVMOptions",
		"-XX:TieredStopAtLevel=1", "-XX:-BytecodeVerificationRemote", "-XX:-UsePerfData",
		"-XX:MetaspaceSize=128m", // loading Kafka's classes would cause full collections
	}
}

// java returns the command line that runs a Java class from the release.
func (s *System) java(class string, args ...string) ([]string, error) {
	home, err := s.home()
	if err != nil {
		return nil, err
	}
	program, err := exec.LookPath("java")
	if err != nil {
		return nil, fmt.Errorf("%w: java was not found on PATH; Kafka 4 needs Java 17 or later", systems.ErrMissing)
	}
	return slices.Concat([]string{program}, FastStartFlags(), []string{
		"-Xms256m", "-Xmx512m", "-XX:+UseSerialGC", "-XX:+ExitOnOutOfMemoryError",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true",
		"-cp", filepath.Join(home, libs, "*"), class,
	}, args), nil
}

// Prepare implements systems.System.
func (s *System) Prepare(ctx context.Context, at systems.Site) error {
	cluster, voters := newID(), initialVoters(at)
	var all errgroup.Group
	for _, n := range slices.Concat(at.Nodes, s.controllers(at)) {
		file := propertiesOf(n, at)
		if err := os.WriteFile(file, []byte(s.properties(n, at)), 0o644); err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
		format, err := s.java("kafka.tools.StorageTool", "format", "--cluster-id="+cluster, "--config", file) // use "=": the cluster ID may start with a dash
		if err != nil {
			return err
		}
		if dynamic := s.dynamicQuorum(at); dynamic && n.Spare {
			format = append(format, "--no-initial-controllers")
		} else if dynamic {
			format = append(format, "--initial-controllers", voters)
		}
		all.Go(func() error {
			if output, err := exec.CommandContext(ctx, format[0], format[1:]...).CombinedOutput(); err != nil {
				return fmt.Errorf("format the data directory of %s: %w: %s", n.Name, err, output)
			}
			// Only now does the file get the owner's text, because nothing confines the tool.
			return os.WriteFile(file, []byte(s.Configuration(n, at)), 0o644)
		})
	}
	return all.Wait()
}

// controllers returns the dedicated controller nodes. There are none if the brokers also
// act as controllers.
func (s *System) controllers(at systems.Site) []systems.Node {
	if s.Settings["controller"] != "apart" {
		return nil
	}
	const number = 100 // node ID above that of any broker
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

// propertiesOf returns the path of a node's configuration file.
func propertiesOf(n systems.Node, at systems.Site) string {
	return path.Join(at.Dir, n.Name+".properties")
}

// Command implements systems.System.
func (s *System) Command(n systems.Node, at systems.Site) (systems.Command, error) {
	args, err := s.java("kafka.Kafka", append([]string{propertiesOf(n, at)}, s.Flags...)...)
	if err == nil && s.Config != nil { // it unpacks its codecs, and can write nowhere else
		args = slices.Insert(args, 1, "-Djava.io.tmpdir="+at.Dir)
	}
	return systems.Command{Args: args}, err
}

// properties returns Pestle's part of a node's configuration file.
func (s *System) properties(n systems.Node, at systems.Site) string {
	voters, dynamic := s.controllers(at), s.dynamicQuorum(at)
	controls := n.TCP == "" || dynamic || len(voters) == 0 && !n.Spare
	if len(voters) == 0 {
		voters = founders(at)
	}
	var quorum, roles, listeners []string
	for _, v := range voters {
		quorum = append(quorum, fmt.Sprintf("%d@%s", v.Number, v.Peer))
	}
	quorumKey := "controller.quorum.voters"
	if dynamic {
		quorumKey, quorum = "controller.quorum.bootstrap.servers", nil
		for _, v := range at.Nodes {
			quorum = append(quorum, v.Peer)
		}
	}
	if n.TCP != "" {
		roles, listeners = append(roles, "broker"), append(listeners, "PLAINTEXT://"+n.TCP)
	}
	if controls {
		roles, listeners = append(roles, "controller"), append(listeners, "CONTROLLER://"+n.Peer)
	}
	var text strings.Builder
	for _, p := range slices.Concat([][2]any{
		{"process.roles", strings.Join(roles, ",")},
		{"node.id", n.Number},
		{quorumKey, strings.Join(quorum, ",")},
		{"controller.listener.names", "CONTROLLER"},
		{"listeners", strings.Join(listeners, ",")},
		{"inter.broker.listener.name", "PLAINTEXT"},
		{"listener.security.protocol.map", "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT"},
		{"log.dirs", at.Data(n)},
	}, s.safeProperties(at), s.chosenProperties(n)) {
		fmt.Fprintf(&text, "%s=%v\n", p[0], p[1])
	}
	if n.TCP != "" {
		fmt.Fprintf(&text, "advertised.listeners=PLAINTEXT://%s\n", n.TCP) // a dedicated controller must not set this key, even to ""
	}
	return text.String()
}

// safeProperties returns the values that operators are usually advised to set. An owner's file gets none.
func (s *System) safeProperties(at systems.Site) [][2]any {
	if s.Config != nil {
		return nil
	}
	copies := len(founders(at))
	return [][2]any{
		{"message.max.bytes", maxBatchBytes},
		{"auto.create.topics.enable", s.Undeclared},
		{"default.replication.factor", copies},
		{"min.insync.replicas", majority(copies)},
		{"unclean.leader.election.enable", false},
		{"offsets.topic.replication.factor", copies},
		{"offsets.topic.num.partitions", 4},
		{"transaction.state.log.replication.factor", copies},
		{"transaction.state.log.num.partitions", 4},
		{"transaction.state.log.min.isr", majority(copies)},
		{"share.coordinator.state.topic.replication.factor", copies},
		{"share.coordinator.state.topic.min.isr", majority(copies)},
		{"group.initial.rebalance.delay.ms", 0},
		{"group.min.session.timeout.ms", 1000},
	}
}

func majority(copies int) int { return copies/2 + 1 }

// Configuration returns the text of a node's configuration file: the owner's, if any, and then Pestle's.
func (s *System) Configuration(n systems.Node, at systems.Site) string {
	owners, _ := s.Config.Texts(at.Dir) // the format has no includes
	return owners + s.properties(n, at)
}
