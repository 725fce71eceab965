// The page of one channel.

import * as actions from "./actions.js";
import { broker } from "./api.js";
import { h } from "./dom.js";
import { duration, number, plural } from "./format.js";
import { choiceControls, loadPeek, peekedMessages } from "./messages.js";
import { link } from "./route.js";
import { channelBadges, copiesNotice, leaderColumn, missingPage, pauseButton, settingFacts, unfinishedCounts } from "./topic.js";
import {
  action, choice, clientName, clientTable, consumerCounts, counts, deadLetterTile, empty, faint, heading, inexactNotice, latencyColumn, nodeLink, notice, pagedTable,
  sampleWithHistory, section, tabs, tiles, topicLink, trafficCharts,
} from "./widgets.js";

function owner(view, channel, p) {
  if (!p.owner) return faint("none");
  const client = channel.clients.find((c) => c.node === p.owner && c.connection === p.connection);
  return [client ? clientName(client) : `connection ${p.connection}`, " on ", nodeLink(view, p.owner)];
}

const overview = (view, topic, channel) => [
  trafficCharts(`channel ${topic.name} ${channel.name}`, "Received"),
  section("Consumers", null, channel.clients.length === 0 ? empty("No consumer is connected.")
    : clientTable(view, "consumers", channel.clients, [{ label: "Node", cell: (c) => nodeLink(view, c.node) }, ...consumerCounts])),
  topic.pestle && section(channel.policy?.ordered ? "Partitions and owners" : "Partitions", null, pagedTable("partitions", [
    { label: "Partition", cell: (p) => `Partition ${p.number}` }, leaderColumn(view),
    channel.policy?.ordered && { label: "Owner", wide: true, cell: (p) => owner(view, channel, p) }, ...unfinishedCounts,
  ], topic.partitions.filter((p) => Object.hasOwn(p.channels, channel.name)).map((p) => ({ ...p, ...p.channels[channel.name] })), (p) => p.number)),
  section("Nodes", null, pagedTable("hosts", [
    { label: "Node", cell: (x) => nodeLink(view, x.node) }, ...unfinishedCounts,
    ...counts(["Requeued", "requeued"], ["Timed out", "timed_out"], ["Consumers", "consumers"]), latencyColumn(channel.hosts),
  ], channel.hosts, (x) => x.node)),
];

const states = [["", "All unfinished"], ["waiting", "Waiting"], ["in_flight", "In flight"]];

// redriveNotice says how far the latest redrive has come, and what to do if it cannot return every dead letter.
function redriveNotice(view, channel, redrive) {
  const { topic } = view, left = actions.shareIn(view, channel.name, redrive.from);
  const amount = redrive.chosen ? `${number(redrive.moved)} of ${plural(redrive.chosen, "chosen message")}` : plural(redrive.moved, "message");
  const returned = [`returned ${amount} from `, topicLink(redrive.from), "."];
  if (redrive.state === "running") {
    const paused = topic.paused ? topic.name : left.paused && redrive.from;
    return paused ? notice("warn", "A redrive is waiting until you resume the topic ", topicLink(paused), ". It has ", returned)
      : notice(null, `A redrive is running at ${number(redrive.rate)} a second. It has `, returned);
  }
  const isShort = redrive.moved < Math.max(1, redrive.chosen ?? 0);
  const missesLetters = redrive.unsearched > 0 && left.count > 0 && (isShort || !redrive.chosen);
  if (missesLetters) {
    return notice("warn", "The last redrive ", returned, ` It cannot reach ${plural(redrive.unsearched, "message")} of that topic, because `, topicLink(topic.name),
      " has no partition in their Raft groups. Add partitions to it until it has one in each data group, and the redrive goes on.");
  }
  return notice(isShort ? "warn" : "good", "The last redrive ", returned, isShort && " It found no other dead letter of this channel there.");
}

function deadLetters(view, target, channel, data) {
  const { redrive } = data, running = redrive?.state === "running";
  const source = channel.policy?.dead_letter_topic;
  const former = (channel.dead_shares ?? []).filter((share) => share.topic !== source);
  const redriveButton = (label, from, tone) => !running && action(channel.denial, label, () => actions.redrive(target, from), tone);
  return [
    former.map(({ topic, at_most: isBound }) => notice("warn", `Dead letters of this channel ${isBound ? "may be" : "are"} in `, h("a", { href: link(["topics", topic], { tab: "messages" }) }, topic),
      ", which its policy does not name. The list below leaves them out. ", redriveButton("Redrive them", topic))),
    redrive && redriveNotice(view, channel, redrive),
    peekedMessages(view, target, data, {
      title: "Dead letters", none: source ? ["There are no dead letters of this channel in ", topicLink(source), "."] : "The channel has no dead-letter topic. Its policy can give it one.",
      controls: running ? action(channel.denial, "Stop redrive", () => actions.stopRedrive(target), "danger") : source && redriveButton("Redrive all", source, "primary"),
      selection: !running && choiceControls(channel.denial, data, "Redrive", (ids) => actions.redriveChosen(target, source, ids)),
    }),
  ];
}

const policy = (target, channel) => section("Retries, dead letters and order", [
  action(channel.denial, channel.policy ? "Edit policy" : "Set policy", () => actions.editPolicy(target, channel.policy)),
  channel.policy && action(channel.denial, "Remove policy", () => actions.removePolicy(target), "danger"),
], channel.policy ? settingFacts(actions.policyFields, channel.policy)
  : empty("The channel has no policy. As in NSQ, consumers choose each delay, and a message is retried without limit."));

export const channelPage = (topicName, name, { tab, state, from, q }) => ({
  title: `${topicName} / ${name}`,
  parameters: { topic: topicName },
  async load({ topic, ...view }) {
    const channel = topic?.channels.find((c) => c.name === name);
    if (!channel) return null;
    await sampleWithHistory(view, `channel ${topicName} ${name}`, channel, { topic: topicName, channel: name });
    if (!topic.pestle) return null;
    if (tab === "messages") return loadPeek(topic, channel, { state, from, contains: q });
    if (tab === "deferred") return loadPeek(topic, channel, { state: "deferred", from, contains: q });
    if (tab !== "dead") return null;
    const { redrive } = await broker("GET", "/channel/redrive", { topic: topicName, channel: name, via: topic.via }).catch(() => ({})); // the list shows the failure
    return { redrive, ...await loadPeek(topic, channel, { state: "dead", from, contains: q }, channel.redriven) };
  },
  draw(view, data) {
    const { topic } = view, channel = topic?.channels.find((c) => c.name === name);
    const trail = [["Topics", link(["topics"])], [topicName, link(["topics", topicName])]];
    if (!channel) return missingPage(trail, name, "channel");
    const target = { topic: topicName, channel: name }, routed = { ...target, via: topic.via };
    return [
      heading({
        trail, title: name, badges: channelBadges(channel),
        actions: [
          pauseButton(channel.denial, target, channel.paused), topic.pestle && action(channel.denial, "Seek", () => actions.seek(routed, topic.partitions.length)),
          action(channel.denial, "Empty", () => actions.emptyQueue(target), "danger"),
          action(channel.denial, "Delete", () => actions.remove(target, link(["topics", topicName])), "danger")],
      }),
      inexactNotice(topic), copiesNotice(view, topic),
      topic.paused && notice("warn", "The topic is paused, so the channel receives no new messages."),
      tiles(
        ["Waiting", number(channel.depth), channel.depth > 0 && channel.oldest_age_ms > 0 && `oldest: ${duration(channel.oldest_age_ms)}`],
        ["In flight", number(channel.in_flight), plural(channel.consumers, "consumer")],
        ["Deferred", number(channel.deferred), channel.retrying > 0 && `${number(channel.retrying)} being retried`],
        ["Received", number(channel.message_count), channel.expired > 0 && `${number(channel.expired)} expired`],
        ["Requeued", number(channel.requeued), `${number(channel.timed_out)} timed out`],
        deadLetterTile(channel)),
      topic.pestle ? tabs(["topics", topicName, name], tab, [
        [undefined, "Overview", () => overview(view, topic, channel)],
        ["messages", "Peek", () => peekedMessages(view, routed, data, { title: "Unfinished messages", none: "There are no such messages.", controls: choice("State", "state", states, state) })],
        ["deferred", "Deferred", () => peekedMessages(view, routed, data, { title: "Deferred messages", none: "No message is deferred." })],
        ["dead", "Dead letters", () => deadLetters(view, routed, channel, data)],
        ["policy", "Policy", () => policy(routed, channel)],
      ]) : overview(view, topic, channel),
    ];
  },
});
