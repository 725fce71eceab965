package redis

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gomodule/redigo/redis"

	"pestle/systems"
)

// LogPatterns implements systems.LogClassifier. Redis has no level for errors, and logs
// some routine events as warnings.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{
			`Redis is starting`, `Redis version=`, `configuration loaded`, `server initialized`, `memory overcommit`, `transparent huge`, `TCP backlog`, `no config file specified`,
			`requested shutdown`, `ready to exit`, `received SIG(TERM|INT)`, `does not require authentication`, `sentinel ID is`, `\+monitor`, `diskless rdb transfer, done`,
		},
		Serious: []string{`bad file format`, `short read`, `truncating the aof`, `unexpected end of file`, `== CRITICAL ==`, `can.t recover from`, `wrong (RDB )?(checksum|signature)`},
		Expected: []string{
			`connection with (master|replica) .*lost`, `error condition on socket`, `timeout connecting`, `MASTER timeout`, `# [+-][a-z-]+ `, `unable to connect to MASTER`,
			`setting secondary replication ID`, `CONFIG REWRITE executed`, `master replication ID changed`, `disconnecting timedout replica`,
		},
		Error: []string{`# .*\b(error|failed|can.t)\b`},
	}
}

// Inspect implements systems.Inspector.
func (System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	err = withConn(ctx, n, func(c *conn) error {
		// One transaction, so that the content belongs to the replication offset.
		replies, err := c.transact(ctx,
			command{"INFO", []any{"replication"}},
			command{"XLEN", []any{of.Topic}},
			command{"XREVRANGE", []any{of.Topic, "+", "-", "COUNT", 1}},
			command{"XINFO", []any{"GROUPS", of.Topic}})
		if err != nil {
			return err
		}
		role, err := infoOf(replies[0], nil)
		if err != nil || len(role) == 0 {
			return err
		}
		v.Keep("INFO replication", role)
		position := fmt.Sprintf("replication offset %s of %.8s", role["master_repl_offset"], role["master_replid"])
		if role["role"] == primary {
			v.Addf("primary, replicas %s, %s", role["connected_slaves"], position)
		} else {
			v.Addf("replica of %s:%s, link %s, %s", role["master_host"], role["master_port"], role["master_link_status"], position)
		}
		if of.All {
			return inspectKeys(ctx, c, &v)
		}
		length, lengthErr := redis.Int64(replies[1], nil)
		newest, newestErr := entriesOf(replies[2], nil)
		groups, groupsErr := groupsOf(replies[3], nil)
		err = cmp.Or(lengthErr, newestErr, groupsErr)
		if hasCode(err, "no such key") {
			v.Addf("stream %s does not exist", of.Topic)
			return nil
		} else if err != nil {
			return err
		}
		content := fmt.Sprintf("length %d", length)
		for _, last := range newest {
			content += ", the last is " + last.ID
		}
		v.Addf("stream %s: %s", of.Topic, content)
		current := role["role"] == primary || role["master_link_status"] == "up"
		v.Replicas = append(v.Replicas, systems.Replica{Of: "stream " + of.Topic, Current: current, Position: position, Content: content, Exact: true})
		v.Keep("XINFO GROUPS", groups)
		for _, g := range groups {
			if !slices.Contains(of.Channels, g.Name) {
				continue
			}
			state := fmt.Sprintf("last delivered %s, pending %d", g.LastDeliveredID, g.Pending)
			v.Replicas = append(v.Replicas, systems.Replica{Of: "group " + g.Name, Current: current, Position: position, Content: state})
			if pending, err := pendingSummaryOf(c.do(ctx, "XPENDING", of.Topic, g.Name)); err == nil && pending.Count > 0 {
				v.Keep("XPENDING "+g.Name, pending)
				state += " from " + pending.Lower
			}
			v.Addf("group %s: %s, lag %d, consumers %d", g.Name, state, g.Lag, g.Consumers)
		}
		return nil
	})
	return v, err
}
