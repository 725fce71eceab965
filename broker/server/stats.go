package server

import (
	"math"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"time"

	"pestle/broker/core"
	"pestle/broker/internal/access"
	"pestle/broker/internal/lookupd"
	"pestle/broker/step"
	"pestle/internal/brokerapi"
)

// statsView selects what a response to GET /stats contains.
type statsView struct {
	topic, channel string // if set, only this topic, and only the topics with this channel
	clients        bool
	quantiles      []float64 // see StatsConfig.Percentiles
}

// stats handles GET /stats, in JSON or text format.
func (s *httpAPI) stats(r *http.Request) (any, error) {
	values, err := parameters(r)
	if err != nil {
		return nil, err
	}
	scope, err := s.statsScope(values.Get("scope"), lookupd.AcceptsV1(r))
	if err != nil {
		return nil, err
	}
	view := statsView{values.Get("topic"), values.Get("channel"), flag(values, "include_clients", true, true), s.cfg.Stats.Percentiles}
	reply, err := s.ask(r.Context(), step.Request{Kind: step.ReqStats, Topic: view.topic, Channel: view.channel})
	if err != nil {
		return nil, err
	}
	if scope == ScopeNode {
		keepOwnShare(reply.Stats)
	}
	out := s.describe(reply.Stats, view)
	if flag(values, "include_mem", true, true) {
		out.Memory = readMemory()
	}
	if values.Get("format") == "json" {
		space := s.space.read(s.cfg.FS)
		if space.Total > 0 {
			out.DiskFree, out.DiskTotal = &space.Free, space.Total
		}
		if flag(values, "include_idle", false, true) && access.From(r.Context()).May(access.Read|access.Metrics, "", "") {
			idle, err := inspect(r.Context(), s.engine, (*core.Core).IdleClients)
			out.Idle = view.describeClients(idle)
			return out, err
		}
		return out, nil
	}
	return statsText(&out, time.Now()), nil
}

// describe converts the core's statistics to NSQ's format.
func (s *httpAPI) describe(st *step.Stats, view statsView) brokerapi.Stats {
	out := brokerapi.Stats{
		Version: s.limits.Version, Health: st.Health, StartTime: s.started.Unix(),
		Node: st.Node, Quarantine: st.Quarantine, Groups: describeGroups(st.Groups), Busy: st.Refusals.Busy,
		JournalBytes: st.JournalBytes, NeededBytes: st.NeededBytes,
	}
	if len(st.Topics) > 0 || view.topic == "" {
		out.Topics = make([]brokerapi.Topic, 0, len(st.Topics))
	}
	for _, t := range st.Topics {
		if view.channel == "" || len(t.Channels) > 0 {
			out.Topics = append(out.Topics, view.describeTopic(t))
		}
	}
	slices.SortFunc(out.Topics, func(a, b brokerapi.Topic) int { return strings.Compare(a.Name, b.Name) })
	if view.clients {
		out.Producers = view.describeClients(st.Producers)
	}
	return out
}

func (v statsView) describeTopic(t step.TopicStats) brokerapi.Topic {
	out := brokerapi.Topic{
		Name: t.Name, ID: t.ID, Channels: make([]brokerapi.Channel, 0, len(t.Channels)),
		Depth: t.Depth, MessageCount: t.MessageCount, MessageBytes: t.MessageBytes,
		Paused: t.Paused, Group: t.Group, Leads: t.Leads,
		PartitionCount: t.PartitionCount, Partitions: describePartitions(t.Partitions),
		StoredBytes: t.StoredBytes, Expired: t.Expired,
		Removals: describeRemovals(&t.Removals), Refused: describeRefusals(t.Unstored.Refused), Duplicates: t.Unstored.Duplicates,
	}
	if t.Keys != (step.KeyStats{}) {
		out.Deduplication = &brokerapi.Deduplication{Keys: int64(t.Keys.Count), Window: t.Keys.Window / step.Millisecond}
	}
	var latencies *step.Latencies
	for _, c := range t.Channels {
		latencies = latencies.Plus(c.Latency)
		channel := brokerapi.Channel{
			Latency: v.describeLatencies(c.Latency),
			Expired: c.Expired, Removed: c.Removed, OldestAge: c.OldestAge / step.Millisecond, Removals: describeRemovals(&c.Removals),
			Name: c.Name, Depth: c.Depth, InFlight: c.InFlight, Deferred: c.Deferred,
			MessageCount: c.MessageCount, RequeueCount: c.RequeueCount, TimeoutCount: c.TimeoutCount,
			Paused: c.Paused, ClientCount: len(c.Clients), FinishedBelow: c.FinishedBelow, Owner: describeOwner(c.Owner), Relayed: c.Relayed,
			DeadLetters: c.DeadLetters, Redriven: c.Redriven, Retrying: c.Retrying, Policy: describePolicy(c.Policy),
		}
		if v.clients {
			channel.Clients = append([]brokerapi.Connection{}, v.describeClients(c.Clients)...)
		}
		out.Channels = append(out.Channels, channel)
	}
	slices.SortFunc(out.Channels, func(a, b brokerapi.Channel) int { return strings.Compare(a.Name, b.Name) })
	out.Latency = v.describeLatencies(latencies)
	return out
}

// describeLatencies returns the configured percentiles, by the nearest-rank method.
func (v statsView) describeLatencies(h *step.Latencies) brokerapi.Latency {
	out := brokerapi.Latency{Count: h.Count()}
	for _, q := range v.quantiles {
		out.Percentiles = append(out.Percentiles, brokerapi.Percentile{Quantile: q, Value: float64(h.Nth(int64(math.Ceil(q * float64(h.Count())))))})
	}
	return out
}

func (v statsView) describePubCounts(counts *step.PubCounts) (out []brokerapi.PubCount) {
	if counts == nil {
		return nil
	}
	for _, p := range *counts {
		if v.topic == "" || v.topic == p.Topic {
			out = append(out, brokerapi.PubCount(p))
		}
	}
	return out
}

func (v statsView) describeClients(clients []step.ClientStats) []brokerapi.Connection {
	var out []brokerapi.Connection
	for _, c := range clients {
		out = append(out, brokerapi.Connection{
			ClientID: c.ClientID, Hostname: c.Hostname, Version: "V2", RemoteAddress: c.RemoteAddress,
			State: c.State, ReadyCount: c.Ready, InFlightCount: c.InFlight,
			MessageCount: c.MessageCount, FinishCount: c.FinishCount, RequeueCount: c.RequeueCount,
			ConnectTime: c.ConnectedWall / int64(time.Second), UserAgent: c.UserAgent, Connection: uint64(c.Conn), Relayed: c.Relayed,
			SampleRate: c.SampleRate, TopologyZone: c.TopologyZone, TopologyRegion: c.TopologyRegion, PubCounts: v.describePubCounts(c.Published),
			Deflate: c.Deflate, Snappy: c.Snappy, TLS: c.TLS, TLSVersion: c.TLSVersion, TLSCipherSuite: c.TLSCipherSuite,
			Authed: c.Authed, AuthIdentity: c.AuthIdentity, AuthIdentityURL: c.AuthIdentityURL,
		})
	}
	return out
}

func readMemory() *brokerapi.Memory {
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	pauses := m.PauseNs[:min(int(m.NumGC), len(m.PauseNs))] // a ring buffer, but the order does not matter for percentiles
	slices.Sort(pauses)
	return &brokerapi.Memory{
		HeapObjects: m.HeapObjects, HeapIdleBytes: m.HeapIdle, HeapInUseBytes: m.HeapInuse,
		HeapReleasedBytes: m.HeapReleased, NextGCBytes: m.NextGC, GCTotalRuns: m.NumGC,
		GCPauseUsec100: percentile(pauses, 100) / 1000,
		GCPauseUsec99:  percentile(pauses, 99) / 1000,
		GCPauseUsec95:  percentile(pauses, 95) / 1000,
	}
}

// percentile returns the p-th percentile of a sorted list by the nearest-rank method, or 0
// if the list is empty.
func percentile(sorted []uint64, p int) uint64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[max(0, (len(sorted)*p+99)/100-1)]
}
