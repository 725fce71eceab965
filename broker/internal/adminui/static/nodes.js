// The pages about nodes and their Raft groups.

import { drain, endDrain, tombstone, transfer } from "./actions.js";
import { chart, record } from "./charts.js";
import { h } from "./dom.js";
import { bytes, duration, number, plural, short } from "./format.js";
import { link } from "./route.js";
import { missingPage, unfinishedCounts } from "./topic.js";
import {
  action, badge, channelLink, clientTable, consumerCounts, count, counts, empty, facts, faint, heading, nodeLink, pagedTable, pager, section, table, tiles, topicLink,
} from "./widgets.js";

const capital = (text) => text[0].toUpperCase() + text.slice(1);
const working = (group) => group.state === "healthy" || group.state === "degraded";

// A disk with less than this share of free space gets a warning.
const lowDiskShare = 0.1;

const knowsDisk = (n) => n.disk_total_bytes > 0;
const diskIsLow = (n) => knowsDisk(n) && n.disk_free_bytes < lowDiskShare * n.disk_total_bytes;
const diskShare = (n) => `${Math.floor(100 * n.disk_free_bytes / n.disk_total_bytes)} % of ${bytes(n.disk_total_bytes)}`;

// problemsOf lists what is wrong as {tone, text}, the worst first.
export function problemsOf(view) {
  const problems = (view.warnings ?? []).map((text) => ({ tone: "warn", text }));
  for (const { groups } of view.clusters) {
    const names = groups.filter((g) => !working(g)).map((g) => g.name);
    if (names.length > 0) problems.push({ tone: "bad", text: `No leader with a majority in ${names.length > 1 ? "groups" : "group"} ${names.join(", ")}. Publishes and changes there wait or fail.` });
  }
  for (const n of view.nodes) {
    const name = n.pestle ? capital(n.name) : n.name;
    if (n.state === "down") problems.push({ tone: "bad", text: `${name} is down.` });
    else if (n.state === "unreachable") problems.push({ tone: "warn", text: `${name} is in contact with its cluster, but its figures and consumers cannot be fetched: ${n.problem}` });
    else if (n.problem) problems.push({ tone: "warn", text: `${name} reports: ${n.problem}` });
    else if (diskIsLow(n)) problems.push({ tone: "warn", text: `${name} has ${bytes(n.disk_free_bytes)} of disk space left, ${diskShare(n)}.` });
  }
  if (view.nodes.some((n) => n.busy)) {
    problems.push({ tone: "bad", text: "The cluster is busy: publishes arrive faster than it can store them, so it refuses some. Slow the producers down, or add a cluster." });
  }
  const numbers = view.clusters.map((c) => c.number);
  if (new Set(numbers).size < numbers.length) problems.push({ tone: "warn", text: "Several clusters have the same --cluster-number, so their message IDs repeat." });
  return problems.sort((a, b) => a.tone.localeCompare(b.tone));
}

const stateBadges = (n) => [
  badge(n.state === "up" && n.problem ? "unhealthy" : n.state, n.state === "down" ? "bad" : n.problem ? "warn" : "good", n.problem),
  n.busy && badge("busy", "warn"), n.draining && badge("drained", "warn"), n.joining && badge("joining", "warn"),
];

const groupsOf = (view, node) => view.clusters[node.cluster]?.groups ?? [];
const groupsLed = (view, node) => groupsOf(view, node).filter((g) => g.leader === node.key).map((g) => g.name).join(", ") || faint("none");

// lagOf shows the number of log entries that a node lacks in all groups together.
function lagOf(view, node) {
  const lags = groupsOf(view, node).map((g) => g.replicas.find((r) => r.node === node.key)?.lag ?? null);
  return lags.includes(null) ? faint("unknown") : count(lags.reduce((sum, lag) => sum + lag, 0));
}

function drainButton(view, node) {
  const via = view.clusters[node.cluster]?.via;
  if (!node.pestle || view.nodes.filter((n) => n.cluster === node.cluster).length < 2) return null;
  return node.draining ? action(view.denials.cluster, "End drain", () => endDrain(node, via)) : action(view.denials.cluster, "Drain", () => drain(node, via));
}

const ifUp = (cell) => (n) => (n.state === "up" ? cell(n) : faint("–"));

// version flags a node whose release differs from that of the other nodes of its kind.
const version = (view, node) => [node.version || faint("unknown"), " ",
  node.version && view.nodes.some((n) => n.pestle === node.pestle && n.version && n.version !== node.version) && badge("mixed", "warn", "The nodes run different releases.")];

export const nodesPage = () => ({
  title: "Nodes",
  draw: (view) => [
    heading({ title: "Nodes" }),
    view.nodes.length === 0 ? empty("No broker is registered.") : pagedTable("offset", [
      { label: "Node", cell: (n) => [nodeLink(view, n.key), " ", stateBadges(n), h("small", {}, n.pestle ? n.key : n.state === "up" && "nsqd", n.local && " · serves this page")] },
      { label: "Version", cell: (n) => version(view, n) },
      { label: "Leads groups", cell: (n) => (n.pestle ? groupsLed(view, n) : faint("–")) },
      { label: "Leads topics", numeric: true, cell: ifUp((n) => count(n.topics)) },
      { label: "Consumers", numeric: true, cell: ifUp((n) => count(n.consumers)) },
      { label: "Lag", numeric: true, cell: (n) => (n.pestle ? lagOf(view, n) : faint("–")) },
      { label: "Journal", numeric: true, cell: ifUp((n) => (n.pestle ? bytes(n.journal_bytes) : faint("–"))) },
      { label: "Free disk", numeric: true, cell: (n) => (knowsDisk(n) ? [diskIsLow(n) ? badge(bytes(n.disk_free_bytes), "warn") : bytes(n.disk_free_bytes), h("small", {}, diskShare(n))] : faint("–")) },
      { label: "Uptime", numeric: true, cell: ifUp((n) => duration(view.time - 1000 * n.start_time)) },
      view.nodes.some((n) => drainButton(view, n)) && { wide: true, cell: (n) => drainButton(view, n) },
    ], view.nodes, (n) => n.key),
    view.clusters.length > 0 && h("p.caption", {}, faint("Every node of a cluster stores all topics and serves any client. Lag is the number of log entries that a node lacks.")),
  ],
});

export const nodePage = (key, { offset }) => ({
  title: key,
  parameters: { node: key, offset },
  load(view) {
    const memory = view.nodes.find((n) => n.key === key)?.memory;
    if (memory) record(`node ${key}`, view.time, { ...memory, p95: memory.gc_pause_usec_95 / 1000, p99: memory.gc_pause_usec_99 / 1000, p100: memory.gc_pause_usec_100 / 1000 });
  },
  draw(view) {
    const node = view.nodes.find((n) => n.key === key), trail = [["Nodes", link(["nodes"])]];
    if (!node) return missingPage(trail, key, "node");
    const { consumers = [], producers = [] } = view;
    return [
      heading({ trail, title: node.pestle ? capital(node.name) : node.name, badges: stateBadges(node), actions: drainButton(view, node) }),
      h("div.card", {}, facts([
        ["HTTP", key], node.tcp_address && ["TCP", node.tcp_address], node.peer_address && ["Peer", node.peer_address], ["Version", version(view, node)],
        node.pestle && ["Leads groups", groupsLed(view, node)], node.problem && ["Problem", node.problem]])),
      node.state === "up" && [
        tiles(
          ["Uptime", duration(view.time - 1000 * node.start_time)], [node.pestle ? "Leads topics" : "Topics", number(node.topics)], ["Consumers", number(node.consumers)], ["Producers", number(producers.length)],
          node.pestle && ["Lag", lagOf(view, node), "log entries"], node.pestle && ["Journal", bytes(node.journal_bytes), `${bytes(node.needed_bytes)} needed`],
          knowsDisk(node) && ["Free disk", bytes(node.disk_free_bytes), diskShare(node), diskIsLow(node) && "warn"]),
        h("div.charts", {},
          chart("Memory", `node ${key}`, [{ label: "Heap in use", field: "heap_in_use_bytes" }, { label: "Next collection", field: "next_gc_bytes" }], bytes),
          chart("GC pauses", `node ${key}`, [{ label: "p95", field: "p95" }, { label: "p99", field: "p99" }, { label: "Longest", field: "p100" }], (ms) => `${short(ms)} ms`)),
        section(node.pestle ? "Topics that it leads" : "Topics", null, view.rows.length === 0 ? empty("There are none.") : table([
          { label: "Topic", cell: (t) => topicLink(t.name) }, node.pestle && counts(["Partitions led", "partitions"])[0], ...unfinishedCounts, ...counts(["Published", "published"]),
          view.lookupds && { wide: true, cell: (t) => action(view.denials.any_topic, "Tombstone", () => tombstone(t.name, node), "danger") },
        ], view.rows, (t) => t.name), pager("offset", view.offset, view.matches)),
        section("Consumers", null, consumers.length === 0 ? empty("No consumer is connected to this node.") : clientTable(view, "consumers", consumers, [
          { label: "Topic and channel", wide: true, cell: (c) => [topicLink(c.topic), " / ", channelLink(c.topic, c.channel)] }, ...consumerCounts])),
        section("Producers", null, producers.length === 0 ? empty("No producer is connected to this node over TCP.") : clientTable(view, "producers", producers, [
          { label: "Published", wide: true, cell: (c) => (c.pub_counts ?? []).map((p) => `${p.topic}: ${number(p.count)}`).join(", ") }])),
      ],
    ];
  },
});

// quorumOf counts a group's voters. It returns null if the group's leader has not answered.
function quorumOf(group) {
  const voters = group.replicas.filter((r) => !r.learner);
  const active = voters.filter((r) => r.active).length;
  return voters.length === 0 ? null : { voters: voters.length, active, spare: active - Math.floor(voters.length / 2) - 1 };
}

function replicaCell(group, node) {
  const replica = group.replicas.find((r) => r.node === node.key);
  if (group.leader === node.key && node.state !== "down") return badge("leader", "accent");
  if (!replica) return node.state === "down" ? badge("down", "bad") : faint("unknown");
  return [!replica.active && badge("silent", "bad"), replica.learner && badge("learner"), " ",
    replica.lag > 0 ? `${number(replica.lag)} behind` : replica.active && faint(replica.lag === 0 ? "in sync" : "catching up")];
}

function clusterSection(view, cluster, index) {
  const nodes = view.nodes.filter((n) => n.cluster === index), quorums = cluster.groups.map(quorumOf);
  const healthy = cluster.groups.filter(working).length;
  const spare = healthy === cluster.groups.length && quorums.length > 0 && !quorums.includes(null) ? Math.min(...quorums.map((q) => q.spare)) : null;
  const lags = cluster.groups.flatMap((g) => g.replicas.map((r) => r.lag));
  const candidates = (g) => nodes.filter((n) => n.key !== g.leader && n.state !== "down" && !n.draining && !n.joining);
  return h("section", { key: index },
    view.clusters.length > 1 && h("h2", {}, `Cluster ${cluster.number}, of ${nodes[0].key}`),
    tiles(
      ["Groups with a quorum", `${healthy} of ${cluster.groups.length}`, null, healthy < cluster.groups.length ? "bad" : "good"],
      ["Failures it can survive", spare === null ? "–" : number(Math.max(0, spare)), plural(nodes.length, "node"), spare <= 0 && nodes.length > 1 && "warn"],
      ["Largest lag", lags.length === 0 ? "–" : `${lags.includes(null) ? "≥ " : ""}${number(Math.max(...lags))}`, "log entries"],
      ["Feature level", cluster.level]),
    table([
      { label: "Group", cell: (g) => [g.name === "metadata" ? "Metadata" : `Group ${g.name}`, " ", badge(g.state, g.state === "healthy" ? "good" : working(g) ? "warn" : "bad")] },
      { label: "Voters heard", cell: (g) => (quorumOf(g) ? `${quorumOf(g).active} of ${quorumOf(g).voters}` : faint("unknown")) },
      ...counts(["Term", "term"], ["Committed", "commit"]),
      ...nodes.map((n) => ({ label: capital(n.name), cell: (g) => replicaCell(g, n) })),
      nodes.length > 1 && { wide: true, cell: (g) => working(g) && candidates(g).length > 0 && action(view.denials.cluster, "Transfer", () => transfer(g.name, candidates(g), cluster.via)) },
    ], cluster.groups, (g) => g.name));
}

export const quorumPage = () => ({
  title: "Quorum",
  parameters: { brief: true },
  draw: (view) => [
    heading({ title: "Quorum and lag" }),
    view.clusters.length === 0 ? empty("No Pestle cluster answers. An nsqd does not replicate its messages.") : [
      view.clusters.map((cluster, index) => clusterSection(view, cluster, index)),
      h("p.caption", {}, faint("Each partition belongs to a group. A group accepts messages while its leader hears from a majority of its voters."))],
  ],
});
