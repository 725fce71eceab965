package server

import (
	"context"
	"net/http"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"pestle/broker/step"
)

// metricsHandler returns the handler for GET /metrics.
func (s *httpAPI) metricsHandler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(
		s.engine.disk.Times.Write, s.engine.disk.Times.Sync, s.engine.segments.vec, s.engine.watchdog.stalls, s.engine.watchdog.pauses,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	)
	if s.cfg.PeerTLS != nil {
		registry.MustRegister(s.cfg.PeerTLS.Certificates)
	}
	if store := s.cfg.TLS.Certificates; store != nil {
		registry.MustRegister(store)
	}
	return promhttp.HandlerFor(prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
		others, err := registry.Gather()
		return gather(others, collector{s}.collect), err
	}), promhttp.HandlerOpts{})
}

// collector takes one snapshot of the core's statistics per
// scrape, so that the values are consistent with each other.
type collector struct{ api *httpAPI }

// The metrics of a node. Counters kept in replicated state survive restarts. The others
// reset when the process restarts or the leader changes.
var (
	answered    = gauge("stats_answered", "1 if the broker returned its statistics for this scrape. If 0, only the connection, peer, disk and process metrics are present.")
	connections = gauge("connections", "Open client connections.")
	quarantined = gauge("quarantined", "1 if this node is quarantined: it no longer participates in the cluster and must be replaced.")
	members     = gauge("cluster_members", "Nodes in the cluster, including learners.")

	caughtUp = gauge("caught_up", "1 once this node has caught up with every group since its start.")
	diskFull = gauge("disk_full", "1 if this node cannot create its next journal file.")
	refusing = gauge("refusing_publishes", "1 if this node refuses publishes to some or all topics. The reasons are no_majority, busy, access_file and disk_full, which is set a few MiB early.", "reason")

	journalBytes = gauge("journal_bytes", "Size of this node's journal files.")
	neededBytes  = gauge("journal_needed_bytes", "Approximate part of the journal that stored messages take.")

	connectionsAllowed = gauge("connection_limit", "Limit on client connections, TCP and HTTP together.")
	connectionsCounted = gauge("connection_limit_used", "Open TCP and HTTP connections that count against the limit.")
	connectionsRefused = counter("connections_refused", "Clients refused at the connection limit.", "protocol")

	accessRefused = counter("access_refused", "Requests and commands refused for their credentials, permissions or origin.")

	topicMessages = counter("topic_messages", "Messages published since the topic was created.", "topic")
	topicBytes    = counter("topic_bytes", "Total body size of the messages published since the topic was created.", "topic")
	topicDepth    = gauge("topic_depth", "Messages waiting in the topic that no channel has received yet.", "topic")
	topicStored   = gauge("topic_stored_bytes", "Approximate size of the topic's stored messages, finished or not.", "topic")
	topicExpired  = counter("topic_expired", "Messages that expired while the topic had no channel.", "topic")
	topicLeads    = gauge("topic_leads", "1 if this node is the leader of the topic's first partition.", "topic")

	channelDepth    = gauge("channel_depth", "Messages waiting for delivery, excluding in-flight and deferred messages.", "topic", "channel")
	channelMessages = counter("channel_messages", "Messages that the channel has received.", "topic", "channel")
	channelFinished = gauge("channel_finished_below", "Offset below which every message of the channel is finished.", "topic", "channel")
	channelInFlight = gauge("channel_in_flight", "Messages delivered to consumers and not yet finished. Reported only by the leader.", "topic", "channel")
	channelDeferred = gauge("channel_deferred", "Deferred messages that are not due yet. Reported only by the leader.", "topic", "channel")
	channelRequeues = counter("channel_requeues", "Messages requeued by consumers.", "topic", "channel")
	channelTimeouts = counter("channel_timeouts", "Deliveries that timed out before the consumer finished or requeued the message.", "topic", "channel")
	channelExpired  = counter("channel_expired", "Unfinished messages that were given up because of a retention limit or a time to live.", "topic", "channel")
	channelOldest   = gauge("channel_oldest_message_age_seconds", "Time since the channel's oldest unfinished message was published, even if that message is deferred; 0 if there is none.", "topic", "channel")
	channelClients  = gauge("channel_clients", "Consumers connected to this node.", "topic", "channel")

	groupRole    = gauge("group_role", "This node's Raft role in the group: 0 follower, 1 candidate, 2 leader, 3 learner.", "group")
	groupState   = gauge("group_state", "State of the group as seen by this node: 0 healthy, 1 degraded, 2 read-only, 3 electing.", "group")
	groupTerm    = gauge("group_term", "Current Raft term of the group.", "group")
	groupLead    = gauge("group_leader", "ID of the group's leader, or 0 if none is known.", "group")
	groupFirst   = gauge("group_first_index", "Index of the oldest log entry in memory.", "group")
	groupCommit  = gauge("group_commit_index", "Index of the last log entry known to be committed.", "group")
	groupApplied = gauge("group_applied_index", "Index of the last applied log entry.", "group")
	groupLast    = gauge("group_last_index", "Index of the last log entry.", "group")
	groupLag     = gauge("group_peer_lag", "Log entries that the peer does not have on disk yet. Reported only by the leader.", "group", "peer")
	groupActive  = gauge("group_peer_active", "1 if the leader heard from the peer within the election timeout. Reported only by the leader.", "group", "peer")

	peerSentFrames     = counter("peer_sent_frames", "Frames sent to the peer.", "peer")
	peerSentBytes      = counter("peer_sent_bytes", "Bytes sent to the peer.", "peer")
	peerDropped        = counter("peer_dropped_frames", "Frames dropped because the peer was unreachable or too slow.", "peer")
	peerReceivedFrames = counter("peer_received_frames", "Frames received from the peer.", "peer")
	peerReceivedBytes  = counter("peer_received_bytes", "Bytes received from the peer.", "peer")
	peerConnects       = counter("peer_connects", "Connections established to the peer.", "peer")
)

// collect adds the broker's own metrics to a scrape.
func (c collector) collect(m metrics) {
	st, trouble := c.api.fetchStats(context.Background())
	m.flag(answered, trouble == "")
	m.put(connections, float64(c.api.listeners.clients.Load()))
	a := c.api.listeners.admission
	c.api.listeners.security.collect(m)
	m.put(connectionsAllowed, float64(a.limit))
	m.put(connectionsCounted, float64(a.open.Load()))
	m.put(connectionsRefused, float64(a.tcp.refused.Load()), "tcp")
	m.put(connectionsRefused, float64(a.http.refused.Load()), "http")
	m.put(accessRefused, float64(c.api.listeners.refusals.Total()))
	c.peers(m)
	c.peerTLS(m)
	if trouble != "" {
		return
	}
	m.flag(quarantined, st.Quarantine != "")
	m.put(members, float64(len(st.Cluster)))
	m.flag(caughtUp, c.api.caughtUp.Load())
	m.flag(diskFull, st.DiskFull)
	m.flag(refusing, c.api.cfg.Access.Broken(), "access_file")
	m.flag(refusing, st.Refusals.Busy, "busy")
	m.flag(refusing, st.Refusals.DiskFull, "disk_full")
	m.flag(refusing, st.Refusals.NoMajority, "no_majority")
	m.put(journalBytes, float64(st.JournalBytes))
	m.put(neededBytes, float64(st.NeededBytes))
	for i := range st.Topics {
		m.topic(&st.Topics[i])
	}
	for i := range st.Groups {
		m.group(&st.Groups[i])
	}
}

func (c collector) peers(m metrics) {
	for _, p := range c.api.engine.peers.Stats() {
		peer := strconv.FormatUint(p.Node, 10)
		m.put(peerSentFrames, float64(p.SentFrames), peer)
		m.put(peerSentBytes, float64(p.SentBytes), peer)
		m.put(peerDropped, float64(p.DroppedFrames), peer)
		m.put(peerReceivedFrames, float64(p.ReceivedFrames), peer)
		m.put(peerReceivedBytes, float64(p.ReceivedBytes), peer)
		m.put(peerConnects, float64(p.Connects), peer)
	}
}

func (m metrics) flag(f *family, set bool, labels ...string) {
	value := 0.0
	if set {
		value = 1
	}
	m.put(f, value, labels...)
}

func (m metrics) topic(t *step.TopicStats) {
	m.put(topicMessages, float64(t.MessageCount), t.Name)
	m.put(topicBytes, float64(t.MessageBytes), t.Name)
	m.put(topicDepth, float64(t.Depth), t.Name)
	m.put(topicStored, float64(t.StoredBytes), t.Name)
	m.put(topicExpired, float64(t.Expired), t.Name)
	m.flag(topicLeads, t.Leads, t.Name)
	m.partitions(t)
	m.removals(t)
	for i := range t.Channels {
		m.channel(t, &t.Channels[i])
	}
}

func (m metrics) channel(t *step.TopicStats, ch *step.ChannelStats) {
	m.put(channelDepth, float64(ch.Depth), t.Name, ch.Name)
	m.put(channelMessages, float64(ch.MessageCount), t.Name, ch.Name)
	m.put(channelFinished, float64(ch.FinishedBelow), t.Name, ch.Name)
	m.put(channelRequeues, float64(ch.RequeueCount), t.Name, ch.Name)
	m.put(channelTimeouts, float64(ch.TimeoutCount), t.Name, ch.Name)
	m.put(channelExpired, float64(ch.Expired), t.Name, ch.Name)
	m.put(channelOldest, float64(ch.OldestAge)/1e9, t.Name, ch.Name)
	m.put(channelClients, float64(len(ch.Clients)), t.Name, ch.Name)
	m.policy(t.Name, ch)
	if leadsAny(t) {
		m.put(channelInFlight, float64(ch.InFlight), t.Name, ch.Name)
		m.put(channelDeferred, float64(ch.Deferred), t.Name, ch.Name)
	}
}

func (m metrics) group(g *step.GroupStats) {
	group := groupName(g.Group)
	m.put(groupRole, float64(g.Role), group)
	m.put(groupState, float64(g.State), group)
	m.put(groupTerm, float64(g.Term), group)
	m.put(groupLead, float64(g.Lead), group)
	m.put(groupFirst, float64(g.First), group)
	m.put(groupCommit, float64(g.Commit), group)
	m.put(groupApplied, float64(g.Applied), group)
	m.put(groupLast, float64(g.Last), group)
	for _, p := range g.Peers {
		peer := strconv.FormatUint(p.Node, 10)
		m.put(groupLag, float64(g.Last)-float64(p.Match), group, peer)
		m.flag(groupActive, p.Active, group, peer)
	}
}
