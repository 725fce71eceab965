package nats

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"pestle/internal/brokerapi"
	"pestle/systems"
	"pestle/systems/internal/web"
)

// LogPatterns implements systems.LogClassifier.
func (System) LogPatterns() systems.LogPatterns {
	return systems.LogPatterns{
		Ignore: []string{`Healthcheck failed`, `plaintext passwords`}, // the harness's polls and configuration cause these
		Serious: []string{
			`detected orphaned`, `is ahead of stream`, `wrong index`, `error recreating`, `error recovering`, `proposing to delete`, `metafile`, `resetting stream cluster state`,
			`sequence mismatch`, `critical write error`, `out of (space|resources)`, `will be disabled`, `error applying`, `unrecoverable`, `lost \d+ messages`, `malformed`,
		},
		Expected: []string{
			`connect to route`, `waiting for routing`, `established contact with a meta leader`, `has no quorum`, `stalled`, `slow consumer`, `stale (client )?connection`,
			`falling behind`, `not current`, `readloop processing time`, `took too long`, `no metadata leader`, `stream state (outdated|too short)`, `blocking snapshot`,
		},
		Variable: []string{`RAFT \[[^\]]*\]`, `-R\d[FM]-\w+`, `\b(\d[\d.]*(ms|µs|ns|h|m|s))+\b`},
	}
}

// jszGroup is a server's view of a Raft group in its answer to /jsz.
type jszGroup struct {
	Leader   string
	Replicas []struct {
		Name             string
		Current, Offline bool
		Lag              uint64
	}
}

// describe returns a clause that starts with a comma, or "" for a server without a cluster.
func (g *jszGroup) describe() string {
	if g == nil {
		return ""
	}
	text := ", leader " + cmp.Or(g.Leader, "none")
	// Only the leader knows how far the others are, and it does not list itself.
	for _, r := range g.Replicas {
		if r.Name == g.Leader {
			return text
		}
	}
	for _, r := range g.Replicas {
		switch {
		case g.Leader == "":
		case r.Offline:
			text += ", " + r.Name + " offline"
		case !r.Current:
			text += fmt.Sprintf(", %s not current (lag %d)", r.Name, r.Lag)
		}
	}
	return text
}

// jszStream is a server's own copy of a stream.
type jszStream struct {
	Name    string
	Cluster *jszGroup
	Config  struct {
		Retention, Storage string
		MaxAge             int64 `json:"max_age"`
		MaxMsgs            int64 `json:"max_msgs"`
		MaxBytes           int64 `json:"max_bytes"`
		MaxPerSubject      int64 `json:"max_msgs_per_subject"`
	}
	State struct {
		Messages uint64
		First    uint64 `json:"first_seq"`
		Last     uint64 `json:"last_seq"`
	}
	Consumers []jszConsumer `json:"consumer_detail"`
}

type jszConsumer struct {
	Name      string
	Cluster   *jszGroup
	Delivered struct {
		Seq uint64 `json:"stream_seq"`
	}
	AckFloor struct {
		Seq uint64 `json:"stream_seq"`
	} `json:"ack_floor"`
	Unacked int64 `json:"num_ack_pending"`
	Pending int64 `json:"num_pending"`
	Waiting int64 `json:"num_waiting"`
}

// Inspect implements systems.Inspector. A server's replicas are current if its health check
// passes, which covers each of its streams and consumers.
func (s System) Inspect(ctx context.Context, n systems.Node, of systems.Inspection) (v systems.View, err error) {
	if n.Call == "" {
		return s.inspectByAPI(ctx, n, of.Topic)
	}
	var raw json.RawMessage
	if err := web.Get(ctx, web.Anonymous(n), "/jsz", map[string]string{"accounts": "true", "streams": "true", "consumers": "true", "config": "true", "raft": "true"}, &raw); err != nil {
		return v, err
	}
	var js struct {
		Meta     *jszGroup `json:"meta_cluster"`
		Accounts []struct {
			Streams []jszStream `json:"stream_detail"`
		} `json:"account_details"`
	}
	if err := json.Unmarshal(raw, &js); err != nil {
		return v, err
	}
	if !s.ConfiguredElsewhere() { // the answer of an external cluster describes other people's streams too
		v.Keep("/jsz", raw)
		var groups json.RawMessage
		if web.Get(ctx, web.Anonymous(n), "/raftz", map[string]string{"acc": "$G"}, &groups) == nil { // since 2.10.17
			v.Keep("/raftz", groups)
		}
	}
	unhealthy := checkHealth(ctx, n)
	if status, ok := errors.AsType[*brokerapi.Error](unhealthy); ok {
		var answer struct{ Error string }
		_ = json.Unmarshal([]byte(status.Detail), &answer) // if it is not JSON, the body is quoted
		v.Addf("unhealthy: %s", cmp.Or(answer.Error, status.Detail))
	}
	found := false
	for _, account := range js.Accounts {
		slices.SortFunc(account.Streams, func(a, b jszStream) int { return strings.Compare(a.Name, b.Name) })
		for _, stream := range account.Streams {
			if of.All || stream.Name == of.Topic || stream.Name == of.Topic+"-source" {
				found = true
				stream.addTo(&v, unhealthy == nil, js.Meta != nil)
			}
		}
	}
	if !found && !of.All {
		v.Addf("stream %s is not on this server", of.Topic)
	}
	if js.Meta != nil {
		v.Addf("metadata%s", strings.Replace(js.Meta.describe(), ",", ":", 1))
	}
	return v, nil
}

// addTo adds the stream and its consumers to a server's view.
func (s jszStream) addTo(v *systems.View, current, clustered bool) {
	group := func(g *jszGroup) string {
		if !clustered {
			return ""
		}
		return g.describe()
	}
	state, c := s.State, s.Config
	v.Addf("stream %s: %d messages, sequences %d to %d%s", s.Name, state.Messages, state.First, state.Last, group(s.Cluster))
	v.Replicas = append(v.Replicas, systems.Replica{
		Of: "stream " + s.Name, Current: current,
		Position: fmt.Sprint("last sequence ", state.Last), Content: fmt.Sprintf("%d messages from sequence %d", state.Messages, state.First),
		// Each server removes acknowledged and expired messages by itself, and a restart empties
		// a stream in memory. Only the other streams are decided by the Raft log alone.
		Exact: c.Retention == "limits" && c.Storage == "file" && !isLimit(c.MaxMsgs) && max(c.MaxAge, c.MaxBytes, c.MaxPerSubject) <= 0,
	})
	slices.SortFunc(s.Consumers, func(a, b jszConsumer) int { return strings.Compare(a.Name, b.Name) })
	for _, c := range s.Consumers {
		v.Addf("consumer %s: delivered %d, ack floor %d, unacked %d, pending %d, waiting pulls %d%s", c.Name, c.Delivered.Seq, c.AckFloor.Seq, c.Unacked, c.Pending, c.Waiting, group(c.Cluster))
		v.Replicas = append(v.Replicas, systems.Replica{Of: "consumer " + c.Name + " of stream " + s.Name, Current: current, Position: fmt.Sprint("ack floor ", c.AckFloor.Seq)})
	}
}
