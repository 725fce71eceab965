package redis

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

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
	err = withClient(n, func(c *redis.Client) error {
		// One transaction, so that the content belongs to the replication offset.
		tx := c.TxPipeline()
		info, length := tx.Info(ctx, "replication"), tx.XLen(ctx, of.Topic)
		newest, groups := tx.XRevRangeN(ctx, of.Topic, "+", "-", 1), tx.XInfoGroups(ctx, of.Topic)
		_, err := tx.Exec(ctx)
		if info.Err() != nil || info.Val() == "" {
			return err
		}
		role := map[string]string{}
		for line := range strings.Lines(info.Val()) {
			if key, value, ok := strings.Cut(strings.TrimSpace(line), ":"); ok {
				role[key] = value
			}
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
		if redis.HasErrorPrefix(err, "no such key") {
			v.Addf("stream %s does not exist", of.Topic)
			return nil
		} else if err != nil {
			return err
		}
		content := fmt.Sprintf("length %d", length.Val())
		for _, last := range newest.Val() {
			content += ", the last is " + last.ID
		}
		v.Addf("stream %s: %s", of.Topic, content)
		current := role["role"] == primary || role["master_link_status"] == "up"
		v.Replicas = append(v.Replicas, systems.Replica{Of: "stream " + of.Topic, Current: current, Position: position, Content: content, Exact: true})
		v.Keep("XINFO GROUPS", groups.Val())
		for _, g := range groups.Val() {
			if !slices.Contains(of.Channels, g.Name) {
				continue
			}
			state := fmt.Sprintf("last delivered %s, pending %d", g.LastDeliveredID, g.Pending)
			v.Replicas = append(v.Replicas, systems.Replica{Of: "group " + g.Name, Current: current, Position: position, Content: state})
			if pending, err := c.XPending(ctx, of.Topic, g.Name).Result(); err == nil && pending.Count > 0 {
				v.Keep("XPENDING "+g.Name, pending)
				state += " from " + pending.Lower
			}
			v.Addf("group %s: %s, lag %d, consumers %d", g.Name, state, g.Lag, g.Consumers)
		}
		return nil
	})
	return v, err
}
