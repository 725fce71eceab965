// nsqadmin's counter and lookup pages.

import { createTopic, unregister } from "./actions.js";
import { request } from "./api.js";
import { latestRate } from "./charts.js";
import { h } from "./dom.js";
import { bytes, number, plural, rate } from "./format.js";
import { link } from "./route.js";
import { action, badge, empty, faint, heading, nodeLink, sampleWithHistory, section, table, topicLink, trafficCharts } from "./widgets.js";

export const counterPage = () => ({
  title: "Counter",
  load: (view) => sampleWithHistory(view, "all", view.totals, {}),
  draw: (view) => [
    heading({ title: "Counter" }),
    h("div.card.counter", {},
      h("b", {}, number(view.totals.message_count)),
      h("p", {}, `messages received by ${plural(view.channel_count, "channel")} · ${rate(latestRate("all", "received"))}`),
      h("p", {}, faint(`${plural(view.totals.published, "message")} (${bytes(view.totals.published_bytes)}) published to ${plural(view.topic_count, "topic")}`))),
    trafficCharts("all", "Published"),
  ],
});

const builtIn = (view) => [
  section("Addresses for consumers", null,
    h("p.caption", {}, "Every Pestle node answers /lookup as nsqlookupd does. Give consumers these addresses as their lookupd addresses."),
    table([
      { label: "Node", cell: (n) => [nodeLink(view, n.key), " ", badge(n.state === "down" ? "not listed" : "listed", n.state === "down" ? "bad" : "good")] },
      { label: "Lookup address (HTTP)", wide: true, cell: (n) => h("code", {}, n.key) },
      { label: "Consumers are sent to (TCP)", wide: true, cell: (n) => h("code", {}, n.tcp_address || "unknown") },
    ], view.nodes.filter((n) => n.pestle), (n) => n.key)),
  section("Unused topics and channels", null, empty("A cluster lists exactly the topics that it has, so there are no stale registrations. ",
    h("a", { href: link(["topics"], { only: "unconsumed" }) }, "Show the topics that lack consumers."))),
];

function directories(view, { directories: list, inactive, inactive_count: total, tombstones }) {
  const all = [...new Set(list.flatMap((d) => d.producers))];
  const stale = Object.entries(inactive).flatMap(([topic, channels]) => [{ topic }, ...channels.map((channel) => ({ topic, channel }))]);
  const hidden = Object.entries(tombstones);
  return [
    section("Directories", null, table([
      { label: "Address", cell: (d) => [d.address, " ", badge(d.problem ? "down" : "up", d.problem ? "bad" : "good"), h("small", {}, d.problem)] },
      { label: "Brokers", numeric: true, cell: (d) => (d.problem ? faint("–") : number(d.producers.length)) },
      { label: "Registered only elsewhere", wide: true, cell: (d) => (d.problem ? faint("–") : all.filter((p) => !d.producers.includes(p)).join(", ") || faint("none")) },
    ], list, (d) => d.address)),
    section("Stale registrations", null,
      total > Object.keys(inactive).length && h("p.caption", {}, `These are the first ${Object.keys(inactive).length} of ${number(total)}.`),
      stale.length === 0 ? empty("Every registered topic has a broker.") : table([
        { label: "Topic and channel", cell: (x) => (x.channel ? [faint(`${x.topic} / `), x.channel] : x.topic) },
        { wide: true, cell: (x) => action(view.denials.any_topic, x.channel ? "Remove channel" : "Remove topic", () => unregister(x), "danger") },
      ], stale, (x) => `${x.topic} ${x.channel}`)),
    hidden.length > 0 && section("Tombstones", null, table([
      { label: "Node", cell: ([node]) => node }, { label: "Hidden topics", wide: true, cell: ([, topics]) => topics.map((t) => [topicLink(t), " "]) },
    ], hidden, ([node]) => node)),
  ];
}

export const lookupPage = () => ({
  title: "Lookup",
  parameters: { brief: true },
  load: (view) => view.lookupds && request("GET", "lookup"),
  draw: (view, data) => [
    heading({ title: "Lookup", actions: action(view.denials.any_topic, "Create topic", createTopic, "primary") }),
    view.lookupds ? directories(view, data) : view.clusters.length > 0 ? builtIn(view) : empty("No nsqlookupd is configured."),
  ],
});
