package rabbitmq

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier.
func (*System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{
			`HTTP listener registry`, `deprecated features?`, `by default, this feature`,
			`proplists.get_keys.{1,2}undefined`,                        // the harness causes this by polling the management API of a starting node
			`inequivalent arg 'x-queue-type' for queue '[^']*\.probe'`, // see probeDefaults
		},
		Serious: []string{
			`crasher:`, `CRASH REPORT`, `\*\* (generic server|state machine) .* terminating`, `reached_max_restart_intensity`, `badmatch`, `function_clause`, `case_clause`, `badarg`,
			`inconsistent_database`, `failed to recover`, `missing_key`, `checksum`, `wal_gap`, `segment_writer.*skipping`,
		},
		Expected: []string{
			`closing (AMQP|stream) connection`, `client unexpectedly closed`, `missed heartbeats`, `CONNECTION_FORCED`, `node .* (down|not responding)`, `nodedown`, `noconnection`,
			`net_tick_timeout`, `rebuilding indices from scratch`, `peer discovery`, `could not auto-cluster`, `management API: (failed|could not)`,
		},
	}
}

// inspectedQueue is a queue or stream in the management API.
type inspectedQueue struct {
	Name, Type, State, Leader string
	Members, Online           []string
	Consumers                 int64
	Ready                     int64 `json:"messages_ready"`
	Unacked                   int64 `json:"messages_unacknowledged"`
}

// Inspect implements systems.Inspector, for queues and for streams.
func (s *System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	var list []json.RawMessage
	if err := listInVHost(ctx, n, "queues", &list); err != nil {
		return v, err
	}
	var errs []error
	for _, raw := range list {
		var q inspectedQueue
		if json.Unmarshal(raw, &q) != nil {
			continue
		}
		if _, ours := s.channelOf(of.Topic, strings.TrimPrefix(q.Name, delayQueueOf(""))); !ours && q.Name != of.Topic && !of.All {
			continue
		}
		v.Keep("/api/queues "+q.Name, raw)
		line := fmt.Sprintf("%s queue %s: %s, ready %d, unacked %d, consumers %d", q.Type, q.Name, cmp.Or(q.State, "no statistics"), q.Ready, q.Unacked, q.Consumers)
		if len(q.Members) > 0 {
			leader, _, _ := strings.Cut(q.Leader, "@")
			line += fmt.Sprintf(", leader %s, %d of %d members online", cmp.Or(leader, "none"), len(q.Online), len(q.Members))
		}
		v.Addf("%s", line)
		if len(s.Running) == 0 && s.cluster != nil && (q.Type == "quorum" || q.Type == "stream") {
			errs = append(errs, s.inspectMember(ctx, n, q, &v))
		}
	}
	if len(v.Summary) == 0 {
		v.Addf("topic %s has no queues", of.Topic)
	}
	return v, errors.Join(append(errs, inspectNodes(ctx, n, &v))...)
}

// inspectNodes adds the nodes that n considers down, partitioned or blocked by an alarm.
func inspectNodes(ctx context.Context, n systems.Node, v *systems.View) error {
	var nodes []struct {
		Name        string   `json:"name"`
		Running     bool     `json:"running"`
		Partitions  []string `json:"partitions"`
		MemoryAlarm bool     `json:"mem_alarm"`
		DiskAlarm   bool     `json:"disk_free_alarm"`
	}
	if err := getAPI(ctx, n, "/api/nodes", &nodes); err != nil {
		return err
	}
	v.Keep("/api/nodes", nodes)
	for _, node := range nodes {
		switch {
		case !node.Running:
			v.Addf("node %s is not running", node.Name)
		case len(node.Partitions) > 0:
			v.Addf("node %s is partitioned from %s", node.Name, strings.Join(node.Partitions, ", "))
		case node.MemoryAlarm || node.DiskAlarm:
			v.Addf("node %s blocks publishers: memory alarm %v, disk alarm %v", node.Name, node.MemoryAlarm, node.DiskAlarm)
		}
	}
	return nil
}

// inspectMember adds the state of the node's own member of a quorum queue or stream.
func (s *System) inspectMember(ctx context.Context, n systems.Node, q inspectedQueue, v *systems.View) error {
	members, err := s.memberStatus(ctx, n, q)
	if err != nil {
		return fmt.Errorf("status of %s: %w", q.Name, err)
	}
	v.Keep(q.Type+"_status "+q.Name, members)
	for _, m := range members {
		if cmp.Or(m["Node Name"], m["node"]) != nameOf(n) {
			continue
		}
		role, position := m["Raft State"], "commit index "+m["Commit Index"]
		detail := fmt.Sprintf("in term %s, log index %s", m["Term"], cmp.Or(m["Last Log Index"], m["Log Index"]))
		if q.Type == "stream" {
			role, position, detail = m["role"], "offset "+m["offset"], fmt.Sprintf("in epoch %s, committed offset %s", m["epoch"], m["committed_offset"])
		}
		v.Addf("member of %s: %s %s, %s", q.Name, role, detail, position)
		v.Replicas = append(v.Replicas, systems.Replica{
			Of: "queue " + q.Name, Position: position, Current: slices.Contains([]string{"leader", "follower", "writer", "replica"}, role),
		})
	}
	return nil
}

// memberStatus returns the table that `rabbitmq-queues quorum_status` or `rabbitmq-streams
// stream_status` prints. It uses erl_call, because those tools take seconds to start.
func (s *System) memberStatus(ctx context.Context, n systems.Node, q inspectedQueue) ([]map[string]string, error) {
	root, _, err := s.release()
	if err != nil {
		return nil, err
	}
	name := strings.ReplaceAll(strings.Trim(fmt.Sprintf("%d", []byte(q.Name)), "[]"), " ", ",") // bytes need no quoting
	program := fmt.Sprintf(`Text = fun(X) when is_binary(X); is_atom(X) -> io_lib:format("~s", [X]); (X) -> io_lib:format("~w", [X]) end,
lists:flatten([[[[Text(K), "=", Text(V), "|"] || {K, V} <- Row], ";"] || Row <- rabbit_%s_queue:status(<<"/">>, <<%s>>)]).
`, q.Type, name)
	cmd := exec.CommandContext(ctx, filepath.Join(root, erlang, "bin/erl_call"), "-R", "-address", net.JoinHostPort(hostOf(n), distribution(n)), "-e")
	cmd.Stdin, cmd.Env = strings.NewReader(program), environment(root, n, s.cluster.Site())
	output, err := cmd.CombinedOutput()
	members := parseMembers(string(output))
	if err != nil || members == nil {
		return nil, errors.Join(err, fmt.Errorf("erl_call printed %.200q", output))
	}
	return members, nil
}

// parseMembers parses `{ok, "key=value|key=value|;…"}`. It returns nil for anything else.
func parseMembers(output string) (members []map[string]string) {
	table, ok := strings.CutPrefix(strings.TrimSpace(output), `{ok, "`)
	if !ok {
		return nil
	}
	for row := range strings.SplitSeq(table, ";") {
		member := map[string]string{}
		for field := range strings.SplitSeq(row, "|") {
			if key, value, ok := strings.Cut(field, "="); ok {
				member[key] = value
			}
		}
		if len(member) > 0 {
			members = append(members, member)
		}
	}
	return members
}
