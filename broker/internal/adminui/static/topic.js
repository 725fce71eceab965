// The page of one topic.

import * as actions from "./actions.js";
import { broker } from "./api.js";
import { latestRate, sparkline } from "./charts.js";
import { h } from "./dom.js";
import { bytes, duration, number, plural, rate } from "./format.js";
import { loadStored, storedMessages } from "./messages.js";
import { link } from "./route.js";
import {
  action, badge, channelLink, count, counts, deadLetterCount, empty, facts, faint, heading, inexactNotice, latencyColumn, nodeLink, notice, pagedTable, sample,
  sampleWithHistory, section, tabs, tiles, trafficCharts,
} from "./widgets.js";

export const unfinishedCounts = counts(["Waiting", "depth"], ["In flight", "in_flight"], ["Deferred", "deferred"]);

export const missingPage = (trail, title, kind) => [heading({ trail, title }), empty(`This ${kind} does not exist, or you may not see it.`)];

export const pauseButton = (denial, target, paused) => (paused ? action(denial, "Resume", () => actions.resume(target), "primary") : action(denial, "Pause", () => actions.pause(target)));

export const copiesNotice = (view, topic) => topic.copies > 1 && topic.pestle && notice(null,
  "Several separate brokers have this topic. The figures are their sums, while partitions, messages and settings are those of the cluster of ", nodeLink(view, topic.via), ".");

export const channelBadges = (c) => [c.paused && badge("paused", "warn"), c.policy?.ordered && badge("ordered"), c.consumers === 0 && c.depth > 0 && badge("no consumers", "warn")];

export const leaderColumn = (view) => ({ label: "Leader", cell: (p) => [nodeLink(view, p.leader), " ", !p.exact && p.leader && badge("no answer", "warn")] });

function channels(view, topic) {
  if (topic.channels.length === 0) return empty("The topic has no channels, and keeps its messages for the first one.");
  return pagedTable("channels", [
    { label: "Channel", cell: (c) => [channelLink(topic.name, c.name), " ", channelBadges(c)] },
    { label: "Waiting", numeric: true, cell: (c) => [sparkline(`channel ${topic.name} ${c.name}`, "depth"), count(c.depth)] },
    ...counts(["In flight", "in_flight"], ["Deferred", "deferred"], ["Requeued", "requeued"], ["Timed out", "timed_out"]),
    { label: "Dead letters", numeric: true, cell: deadLetterCount }, ...counts(["Received", "message_count"], ["Consumers", "consumers"]),
    topic.pestle && { label: "Oldest", numeric: true, cell: (c) => (c.oldest_age_ms ? duration(c.oldest_age_ms) : faint("–")) },
  ], topic.channels, (c) => c.name);
}

const partitions = (view, topic) => pagedTable("partitions", [
  { label: "Partition", cell: (p) => `Partition ${p.number}` }, leaderColumn(view), { label: "Group", numeric: true, cell: (p) => p.group },
  ...unfinishedCounts, ...counts(["Published", "published"]), { label: "Bytes", numeric: true, cell: (p) => bytes(p.published_bytes) },
], topic.partitions, (p) => p.number);

const hosts = (view, topic) => pagedTable("hosts", [
  { label: "Node", cell: (x) => nodeLink(view, x.node) }, topic.pestle && counts(["Partitions led", "leads"])[0],
  ...unfinishedCounts, ...counts(["Published", "published"], ["Consumers", "consumers"]), latencyColumn(topic.hosts),
  view.lookupds && { wide: true, cell: (x) => action(view.denials.topic, "Tombstone", () => actions.tombstone(topic.name, view.nodes.find((n) => n.key === x.node)), "danger") },
], topic.hosts, (x) => x.node);

// settingFacts lists the values of a setting under the labels of its form.
export const settingFacts = (fields, values) => h("div.card", {}, facts(fields.map(({ name, label, type, options }) => {
  const value = values[name];
  if (type === "checkbox") return [label, value ? "yes" : "no"];
  if (options) return [label, (options.find(([v]) => v === value) ?? options[0])[1]];
  return [label, value === undefined || value === "" ? faint("none") : Number.isInteger(value) ? number(value) : value];
})));

function retention(view, target, { retention: limits, failure }) {
  if (failure) return notice("bad", failure.message);
  const set = Object.fromEntries(Object.entries(limits ?? {}).filter(([, value]) => actions.isLimit(value)));
  return section("Limits of each partition", [
    action(view.denials.topic, limits ? "Edit limits" : "Set limits", () => actions.editRetention(target, limits)),
    limits && action(view.denials.topic, "Remove limits", () => actions.removeRetention(target), "danger"),
  ], limits ? settingFacts(actions.retentionFields, { ...set, keep_unfinished: actions.keepsUnfinished(limits) }) : empty("The topic has no limits. It keeps each message until every channel has finished it."));
}

function deduplication(view, target, inForce, { deduplication: setting, failure }) {
  if (failure) return notice("bad", failure.message);
  return section("Idempotency keys", [
    action(view.denials.topic, setting ? "Edit window" : "Set window", () => actions.editDeduplication(target, setting)),
    setting && action(view.denials.topic, "Remove window", () => actions.removeDeduplication(target), "danger"),
  ],
  inForce && h("p.caption", {}, `The topic holds ${plural(inForce.keys, "key")}, and recognizes the retries of the last ${duration(inForce.window_ms)}.`),
  setting ? settingFacts(actions.deduplicationFields, setting) : empty("The topic has no window. It remembers keys for no fixed time."));
}

export const topicPage = (name, { tab, partition, from }) => ({
  title: name,
  parameters: { topic: name },
  async load(view) {
    const { topic } = view;
    if (!topic) return null;
    await sampleWithHistory(view, `topic ${name}`, topic, { topic: name });
    for (const c of topic.channels.slice(0, 200)) sample(view, `channel ${name} ${c.name}`, c);
    if (tab === "messages" && topic.pestle) return loadStored(topic, partition, from);
    if (["retention", "deduplication"].includes(tab) && topic.pestle) return broker("GET", `/topic/${tab}`, { topic: name, via: topic.via }).catch((failure) => ({ failure }));
    return null;
  },
  draw(view, data) {
    const { topic } = view, trail = [["Topics", link(["topics"])]];
    if (!topic) return missingPage(trail, name, "topic");
    const target = { topic: name }, routed = { topic: name, via: topic.via };
    const overview = () => [
      trafficCharts(`topic ${name}`, "Published"),
      section("Channels", action(view.denials.any_channel, "Create channel", () => actions.createChannel(name)), channels(view, topic)),
      topic.pestle && section("Partitions", action(view.denials.topic, "Add partitions", () => actions.grow(routed, topic.channels.some((c) => c.policy?.ordered))), partitions(view, topic)),
      section("Nodes", null, hosts(view, topic)),
    ];
    return [
      heading({
        trail, title: name, badges: topic.paused && badge("paused", "warn"),
        actions: [
          action(view.denials.publish, "Publish", () => actions.publish(routed, topic.pestle)), pauseButton(view.denials.topic, target, topic.paused),
          action(view.denials.topic, "Empty", () => actions.emptyQueue(target), "danger"),
          action(view.denials.topic, "Delete", () => actions.remove(target, link(["topics"])), "danger")],
      }),
      inexactNotice(topic), copiesNotice(view, topic),
      tiles(
        ["Waiting", number(topic.depth), topic.held > 0 && `${number(topic.held)} not in a channel`], ["In flight", number(topic.in_flight)], ["Deferred", number(topic.deferred)],
        ["Published", number(topic.published), rate(latestRate(`topic ${name}`, "published"))], ["Consumers", number(topic.consumers)],
        topic.pestle ? ["Stored", bytes(topic.stored_bytes), `${bytes(topic.published_bytes)} published`] : ["Bytes published", bytes(topic.published_bytes)]),
      topic.pestle ? tabs(["topics", name], tab, [
        [undefined, "Overview", overview],
        ["messages", "Stored messages", () => storedMessages(topic, data)],
        ["retention", "Retention", () => retention(view, routed, data)],
        ["deduplication", "Deduplication", () => deduplication(view, routed, topic.deduplication, data)],
      ]) : overview(),
    ];
  },
});
