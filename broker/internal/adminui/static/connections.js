// The list of all TCP connections. The server filters, sorts and pages it.

import { h } from "./dom.js";
import { duration, number, plural } from "./format.js";
import { channelLink, choice, clientCell, count, empty, faint, heading, nodeLink, pager, searchBox, section, table, tiles, topicLink } from "./widgets.js";

const roles = [["", "All roles"], ["consumer", "Consumers"], ["producer", "Producers"], ["idle", "Idle"]];
const orders = [["name", "By topic"], ["in_flight_count", "Most in flight"], ["message_count", "Most messages"], ["requeue_count", "Most requeued"], ["connect_ts", "Newest"]];

const activity = (c) => [
  c.role === "consumer" && h("div", {}, "consumes ", topicLink(c.topic), " / ", channelLink(c.topic, c.channel)),
  c.pub_counts?.length > 0 && h("div", {}, "publishes to ", c.pub_counts.map((p, i) => [i > 0 && ", ", topicLink(p.topic)])),
  c.role === "idle" && faint("idle"),
];

const ofConsumers = (label, field, sort) => ({ label, sort, numeric: true, cell: (c) => (c.role === "consumer" ? count(c[field]) : faint("–")) });

const columns = (view) => [
  { label: "Client", cell: clientCell }, { label: "Activity", wide: true, cell: activity }, { label: "Node", cell: (c) => nodeLink(view, c.node) },
  ofConsumers("Ready", "ready_count"), ofConsumers("In flight", "in_flight_count", "in_flight_count"),
  { label: "Messages", sort: "message_count", numeric: true, cell: (c) => count(c.message_count) },
  ofConsumers("Requeued", "requeue_count", "requeue_count"),
  { label: "Connected", sort: "connect_ts", numeric: true, cell: (c) => duration(view.time - 1000 * c.connect_ts) },
];

export const connectionsPage = ({ q, only, sort = "name", offset }) => ({
  title: "Clients",
  parameters: { connections: true, q, only, sort, offset },
  draw(view) {
    const { counts, rows, matches } = view.connections, total = Object.values(counts).reduce((sum, n) => sum + n, 0);
    return [
      heading({ title: "Clients" }),
      tiles(["Consumers", number(counts.consumer)], ["Producers", number(counts.producer)], ["Idle", number(counts.idle)]),
      section(matches === total ? "All connections" : `${number(matches)} of ${plural(total, "connection")}`,
        [searchBox("Search clients and topics"), choice("Role", "only", roles, only), choice("Order", "sort", orders, sort)],
        rows.length > 0 ? table(columns(view), rows, (c) => `${c.node} ${c.remote_address}`, sort) : empty(total > 0 ? "No connection matches." : "No client is connected over TCP."),
        pager("offset", view.connections.offset, matches)),
      h("p.caption", {}, faint("An idle connection has neither subscribed nor published. Producers and idle connections need a token that may read all topics. Of the HTTP clients, only those that pull messages are listed.")),
    ];
  },
});
