// Package artemis runs a single ActiveMQ Artemis broker as a system under test, over AMQP
// 1.0.
//
// A topic is an Artemis address, and a channel is a queue that receives all messages of the
// address. Artemis does not report message positions, so the producer gives each send
// attempt a unique message ID that serves as its position.
package artemis

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/Azure/go-amqp"

	"pestle/checker"
	"pestle/history"
	"pestle/systems"
	"pestle/systems/internal/secure"
	"pestle/systems/target"
	"pestle/workload"
)

// newest is the latest Artemis release whose binary archive is available through Maven.
const newest = "2.40.0"

// System is ActiveMQ Artemis.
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
	return systems.Promises{Order: checker.OrderUndisturbed, PublisherPositions: true, Not: map[string]string{
		checker.AckFinality: "Artemis does not confirm consumer acknowledgements, so it may redeliver a message after any restart or disconnect",
	}}
}

// Newest implements systems.Installer.
func (System) Newest(context.Context) (string, error) { return newest, nil }

// Install implements systems.Installer.
func (System) Install(ctx context.Context, dir, version string, progress io.Writer) error {
	archive := "apache-artemis-" + version + "-bin.tar.gz"
	for _, args := range [][]string{
		{"mvn", "--batch-mode", "--quiet", "dependency:copy", "-Dartifact=org.apache.activemq:apache-artemis:" + version + ":tar.gz:bin", "-DoutputDirectory=" + dir},
		{"tar", "--extract", "--gzip", "--strip-components=1", "--file", archive},
		{"rm", archive},
	} {
		cmd := exec.CommandContext(ctx, args[0], args[1:]...)
		cmd.Dir, cmd.Stdout, cmd.Stderr = dir, progress, progress
		if err := cmd.Run(); err != nil {
			return fmt.Errorf("%s (requires Maven and Java): %w", strings.Join(args, " "), err)
		}
	}
	return nil
}

// program returns the path of the artemis command, which creates broker instances.
func (s System) program() (string, error) { return systems.Program(s.Target, "bin/artemis") }

// instanceOf returns a broker's instance directory, which holds its configuration and start
// script.
func instanceOf(n systems.Node, at systems.Site) string {
	return filepath.Join(at.Dir, "artemis", n.Name)
}

// Prepare implements systems.System. Each broker serves all protocols on one port.
func (s System) Prepare(ctx context.Context, at systems.Site) error {
	program, err := s.program()
	if err != nil {
		return err
	}
	for _, n := range at.Nodes {
		host, port, err := net.SplitHostPort(n.TCP)
		if err != nil {
			return fmt.Errorf("address of %s: %w", n.Name, err)
		}
		args := []string{
			"create", instanceOf(n, at), "--silent", "--user", "pestle", "--password", "pestle", "--allow-anonymous",
			"--host", host, "--default-port", port, "--data", at.Data(n), "--nio", "--no-autotune", "--no-web",
			"--no-amqp-acceptor", "--no-mqtt-acceptor", "--no-stomp-acceptor", "--no-hornetq-acceptor",
			"--java-options", "-Xms256M -Xmx512M -XX:TieredStopAtLevel=1", // TieredStopAtLevel=1 speeds up JVM startup
		}
		if out, err := exec.CommandContext(ctx, program, append(args, s.Flags...)...).CombinedOutput(); err != nil {
			return fmt.Errorf("configure %s: %w: %s", n.Name, err, out)
		}
		config := filepath.Join(instanceOf(n, at), "etc/broker.xml")
		if err = removeDiskLimit(config); err == nil && s.LowThresholds() {
			err = lowerThresholds(config)
		}
		if err != nil {
			return fmt.Errorf("configure %s: %w", n.Name, err)
		}
	}
	return nil
}

var maxDiskUsage = regexp.MustCompile(`<max-disk-usage>[^<]*</max-disk-usage>`)

// removeDiskLimit lets a broker use all of its disk. By default it blocks producers once the
// disk is 90 % full, which would make the verdict depend on the host's other files. It still
// blocks them on a disk that is completely full, as under the disk-full fault.
func removeDiskLimit(config string) error {
	return replaceInFile(config, maxDiskUsage, "<max-disk-usage>100</max-disk-usage>")
}

func replaceInFile(config string, old *regexp.Regexp, replacement string) error {
	text, err := os.ReadFile(config)
	if err != nil {
		return err
	}
	return os.WriteFile(config, old.ReplaceAll(text, []byte(replacement)), 0o644)
}

// Command implements systems.System. The start script execs the broker, so signals reach it
// directly.
func (s System) Command(n systems.Node, at systems.Site) (c systems.Command, err error) {
	if _, err := s.program(); err != nil {
		return c, err
	}
	return systems.Command{Args: []string{filepath.Join(instanceOf(n, at), "bin/artemis"), "run"}}, nil
}

// Ready implements systems.System.
func (System) Ready(ctx context.Context, n systems.Node) (ready bool, apart string) {
	return manage(ctx, n, "isStarted", nil) == nil, ""
}

// Version implements systems.System.
func (System) Version(ctx context.Context, n systems.Node) (version string) {
	if err := manage(ctx, n, "getVersion", &version); err != nil {
		return "unknown: " + err.Error()
	}
	return version
}

// Create implements systems.System. Creating a queue also creates its address.
func (System) Create(ctx context.Context, n systems.Node, topic, channel string) error {
	if channel == "" {
		return manage(ctx, n, "createAddress", nil, topic, "MULTICAST")
	}
	queue, err := json.Marshal(map[string]any{"name": queueOf(topic, channel), "address": topic, "routing-type": "MULTICAST", "durable": true, "auto-delete": false})
	if err != nil {
		return err
	}
	return manage(ctx, n, "createQueue", nil, string(queue), true) // true: succeed if the queue already exists
}

func queueOf(topic, channel string) string { return topic + "." + channel }

// Survey implements systems.System.
func (System) Survey(ctx context.Context, nodes []systems.Node, topic string) history.Survey {
	found := history.Survey{}
	for _, n := range nodes {
		queues, err := listQueues(ctx, n)
		if err != nil {
			continue
		}
		found.Leader, found.Metadata, found.Left = n.Name, n.Name, map[string]int64{}
		for _, q := range queues {
			if channel, ok := strings.CutPrefix(q.Name, queueOf(topic, "")); ok {
				if left, err := q.Left.Int64(); err == nil {
					found.Left[channel] = left
				}
			}
		}
	}
	return found
}

// Replace implements systems.System.
func (System) Replace(context.Context, []systems.Node, systems.Node, systems.Node) error {
	return fmt.Errorf("%w: Pestle runs Artemis with only one broker", systems.ErrRefused)
}

// Connect implements systems.System.
func (s System) Connect(_ string, config workload.ClientConfig, report func(workload.Event)) (workload.Client, error) {
	return s.open(config, report, s.Settings["messages"] == "durable"), nil
}

// manage invokes a management operation on a broker and decodes the result into out. The
// request is a message to the management address, and the response arrives at a temporary
// address.
func manage(ctx context.Context, n systems.Node, operation string, out any, args ...any) error {
	l, err := dial(ctx, "harness", secure.Node(n))
	if err != nil {
		return err
	}
	defer l.Close()
	answers, err := l.session.NewReceiver(ctx, "", &amqp.ReceiverOptions{DynamicAddress: true})
	if err != nil {
		return err
	}
	to, err := l.session.NewSender(ctx, "activemq.management", nil)
	if err != nil {
		return err
	}
	list, err := json.Marshal(append([]any{}, args...))
	if err != nil {
		return err
	}
	address := answers.Address()
	if err := to.Send(ctx, &amqp.Message{
		Value: string(list), Properties: &amqp.MessageProperties{ReplyTo: &address},
		ApplicationProperties: map[string]any{"_AMQ_ResourceName": "broker", "_AMQ_OperationName": operation},
	}, nil); err != nil {
		return err
	}
	answer, err := answers.Receive(ctx, nil)
	if err != nil {
		return err
	}
	text, _ := answer.Value.(string)
	if done, _ := answer.ApplicationProperties["_AMQ_OperationSucceeded"].(bool); !done {
		if strings.Contains(text, "already exists") {
			return nil
		}
		return errors.New(operation + ": " + text)
	}
	if out == nil {
		return nil
	}
	var results []json.RawMessage
	if err := json.Unmarshal([]byte(text), &results); err != nil || len(results) != 1 {
		return fmt.Errorf("%s returned %.200q, which is not a JSON list with one element", operation, text)
	}
	return json.Unmarshal(results[0], out)
}
