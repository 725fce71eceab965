// The list of topics. The server filters, sorts and pages it.

import { createTopic } from "./actions.js";
import { latestRate, sparkline } from "./charts.js";
import { h } from "./dom.js";
import { bytes, number, plural, rate } from "./format.js";
import {
  action, badge, choice, count, deadLetterCount, deadLetterTile, empty, heading, inexactNotice, pager, sample, sampleWithHistory, searchBox, section, table, tiles, topicLink,
  trafficCharts,
} from "./widgets.js";

const filters = [["", "All topics"], ["backlog", "With a backlog"], ["unconsumed", "Lacking consumers"], ["paused", "Paused"], ["dead", "With dead letters"]];

const sortable = (label, sort, format = count) => ({ label, sort, numeric: true, cell: (t) => format(t[sort]) });

const columns = [
  { label: "Topic", sort: "name", cell: (t) => [
    topicLink(t.name), " ", t.paused && badge("paused", "warn"), t.paused_channels > 0 && badge(`${plural(t.paused_channels, "channel")} paused`, "warn"),
    h("small", {}, plural(t.channels, "channel"), t.partitions > 1 && ` · ${plural(t.partitions, "partition")}`)] },
  { label: "Waiting", sort: "depth", numeric: true, cell: (t) => [sparkline(`topic ${t.name}`, "depth"), count(t.depth)] },
  sortable("In flight", "in_flight"), sortable("Deferred", "deferred"),
  { label: "Dead letters", sort: "dead_waiting", numeric: true, cell: deadLetterCount }, sortable("Consumers", "consumers"),
  sortable("Published", "published"),
  { label: "Rate", numeric: true, cell: (t) => h("span", { class: !latestRate(`topic ${t.name}`, "published") && "faint" }, rate(latestRate(`topic ${t.name}`, "published"))) },
  sortable("Stored", "stored_bytes", bytes),
];

export const topicsPage = ({ q, only, sort = "name", offset }) => ({
  title: "Topics",
  parameters: { q, only, sort, offset },
  load(view) {
    for (const t of view.rows) sample(view, `topic ${t.name}`, t);
    return sampleWithHistory(view, "all", view.totals, {});
  },
  draw: (view) => [
    heading({ title: "Topics", actions: action(view.denials.any_topic, "Create topic", createTopic, "primary") }),
    inexactNotice(view),
    tiles(
      ["Topics", number(view.topic_count), plural(view.channel_count, "channel")],
      ["Waiting", number(view.totals.depth)], ["In flight", number(view.totals.in_flight)], ["Deferred", number(view.totals.deferred)],
      deadLetterTile(view.totals), ["Consumers", number(view.totals.consumers)]),
    trafficCharts("all", "Published"),
    section(view.matches === view.topic_count ? "All topics" : `${number(view.matches)} of ${plural(view.topic_count, "topic")}`, [
      searchBox("Search topics and channels"),
      choice("Filter", "only", filters, only),
      choice("Order", "sort", columns.filter((c) => c.sort).map((c) => [c.sort, c.numeric ? `Most ${c.label.toLowerCase()}` : "By name"]), sort)],
    view.rows.length > 0 ? table(columns, view.rows, (t) => t.name, sort)
      : empty(view.topic_count > 0 ? "No topic matches." : "There are no topics yet. Create one, or publish a message."),
    pager("offset", view.offset, view.matches)),
  ],
});
