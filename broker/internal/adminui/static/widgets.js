// The building blocks that the pages share.

import { chart, recall, record } from "./charts.js";
import { h } from "./dom.js";
import { duration, number } from "./format.js";
import { adjust, link, route, withParameters } from "./route.js";

export const pageSize = 50;

// badge is a short label. Its tone is "good", "warn", "bad" or absent.
export const badge = (text, tone, title) => h("span.badge", { class: tone, title }, text);

export const notice = (tone, ...content) => h("p.notice", { class: tone }, content);

export const faint = (text) => h("span.faint", {}, text);

// count shows a number, faintly if it is zero, so that the other numbers stand out.
export const count = (n, tone) => h("span", { class: n ? tone : "faint" }, number(n));

// deadLetterCount shows the dead letters that still need attention.
export const deadLetterCount = (x) => [x.dead_at_most && faint("≤ "), count(x.dead_waiting)];

export const deadLetterTile = (x) => ["Dead letters", `${x.dead_at_most ? "≤ " : ""}${number(x.dead_waiting)}`,
  x.dead_letters > 0 && `of ${number(x.dead_letters)} so far`, x.dead_waiting > 0 && "warn"];

export const button = (label, onclick, tone) => h("button", { type: "button", class: tone, onclick }, label);

// action is a button that changes something. It is disabled if there is a denial, which says why.
export const action = (denial, label, onclick, tone) => h("button", { type: "button", class: tone, onclick, disabled: Boolean(denial), title: denial }, label);

// heading is the top of a page. trail lists the pages above it as [label, address].
export const heading = ({ trail = [], title, badges, actions }) => h("div.heading", {},
  h("div", {},
    trail.length > 0 && h("nav.trail", { "aria-label": "Breadcrumb" }, trail.map(([label, href]) => h("a", { href }, label))),
    h("div.title", {}, h("h1", { tabindex: -1 }, title), badges)),
  h("div.actions", {}, actions));

export const section = (title, actions, ...content) => h("section", {},
  h("div.heading", {}, h("h2", {}, title), h("div.actions", {}, actions)), content);

// tiles shows headline figures, each as [label, value, note, tone].
export const tiles = (...list) => h("dl.tiles", {}, list.filter(Boolean).map(([label, value, note, tone]) =>
  h("div.card", { key: label, class: tone }, h("dt", {}, label), h("dd", {}, value), note && h("dd.note", {}, note))));

// facts shows a list of [label, value].
export const facts = (list) => h("dl.facts", {}, list.filter(Boolean).map(([label, value]) => h("div", {}, h("dt", {}, label), h("dd", {}, value))));

export const empty = (...content) => h("p.card.empty", {}, content);

// table shows rows under columns of the form {label, cell, numeric, wide, sort}. On a narrow
// screen, each row becomes a card in which a wide column has a line of its own.
export function table(columns, rows, keyOf, sorted) {
  columns = columns.filter(Boolean);
  const classOf = (c) => (c.numeric ? "numeric" : c.wide ? "wide" : null);
  const header = (c) => h("th", { scope: "col", class: classOf(c), "aria-sort": c.sort && c.sort === sorted && (c.numeric ? "descending" : "ascending") },
    c.sort ? h("a", { href: withParameters({ sort: c.sort, offset: null }) }, c.label) : c.label || h("span.hidden", {}, "Actions"));
  return h("div.card.table", {}, h("table", {},
    h("thead", {}, h("tr", {}, columns.map(header))),
    h("tbody", {}, rows.map((row) => h("tr", { key: keyOf(row) }, columns.map((c, i) =>
      (i === 0 ? h("th", { scope: "row" }, c.cell(row)) : h("td", { class: classOf(c), "data-label": c.label }, c.cell(row)))))))));
}

// counts returns a numeric column for each [label, field].
export const counts = (...list) => list.map(([label, field]) => ({ label, numeric: true, cell: (row) => count(row[field]) }));

let typing;

// searchBox keeps its text in the parameter q. During typing, it is ahead of the address.
export const searchBox = (label) => h("input", {
  id: "search", "aria-keyshortcuts": "/", type: "search", "aria-label": label, placeholder: label, autocomplete: "off",
  value: document.activeElement?.id === "search" ? document.activeElement.value : route().parameters.q ?? "",
  oninput(event) {
    clearTimeout(typing);
    typing = setTimeout(() => event.target.isConnected && adjust({ q: event.target.value, offset: null, from: null }), 300);
  },
});

// choice selects the value of a parameter from a list of [value, text].
export const choice = (label, parameter, options, value) => h("select", {
  name: parameter, "aria-label": label, value: value ?? options[0][0], onchange: (e) => adjust({ [parameter]: e.target.value, offset: null, from: null }),
}, options.map(([v, text]) => h("option", { value: v }, text)));

// pager links to the neighbouring pages of a list. The offset is kept in the named parameter.
export function pager(parameter, offset, total) {
  const step = (label, to, possible) => (possible ? h("a.button", { key: label, href: withParameters({ [parameter]: to || null }) }, label) : h("span.button.disabled", {}, label));
  return total > pageSize && h("nav.pager", { "aria-label": "Pages" },
    h("span", {}, `${number(offset + 1)}–${number(Math.min(offset + pageSize, total))} of ${number(total)}`),
    step("Previous", Math.max(0, offset - pageSize), offset > 0), step("Next", offset + pageSize, offset + pageSize < total));
}

// pagedTable is a table that shows one page of its rows at a time.
export function pagedTable(parameter, columns, rows, keyOf) {
  const wanted = Math.max(0, Number.parseInt(route().parameters[parameter], 10) || 0);
  const offset = wanted < rows.length ? wanted : 0;
  return [table(columns, rows.slice(offset, offset + pageSize), keyOf), pager(parameter, offset, rows.length)];
}

export const topicLink = (topic) => h("a", { href: link(["topics", topic]) }, topic);
export const channelLink = (topic, channel) => h("a", { href: link(["topics", topic, channel]) }, channel);

export function nodeLink(view, key) {
  const node = view.nodes.find((n) => n.key === key);
  return node ? h("a.nowrap", { href: link(["nodes", key]) }, node.name) : faint("none");
}

// sample records the figures of a channel, a topic or all topics for the charts.
export function sample(view, subject, figures) {
  const { depth, in_flight, deferred, message_count, published = message_count, dead_letters, expired } = figures;
  record(subject, view.time, {
    depth, in_flight, deferred, published, received: message_count, sources: view.sources,
    finished: message_count - (depth - (figures.held ?? 0)) - in_flight - deferred - dead_letters - expired,
  });
}

// sampleWithHistory is like sample for the subject of a page's charts; see recall.
export function sampleWithHistory(view, subject, figures, target) {
  sample(view, subject, figures);
  return recall(subject, view.time, target);
}

export const trafficCharts = (subject, incoming) => h("div.charts", {},
  chart("Throughput", subject, [
    { label: incoming, field: "published", perSecond: true }, { label: "Finished", field: "finished", perSecond: true }]),
  chart("Backlog", subject, [
    { label: "Waiting", field: "depth" }, { label: "In flight", field: "in_flight" }, { label: "Deferred", field: "deferred" }]));

const clientFeatures = (c) => [
  c.tls && badge(c.tls_version || "TLS", "good", c.tls_cipher_suite), c.authed && badge(c.auth_identity || "authenticated", "good"),
  c.snappy && badge("snappy"), c.deflate && badge("deflate"), c.sample_rate > 0 && badge(`samples ${c.sample_rate} %`, "warn"),
  (c.topology_zone || c.topology_region) && badge([c.topology_region, c.topology_zone].filter(Boolean).join(" ")),
];

export const clientName = (c) => c.client_id || c.hostname || c.remote_address;

export const clientCell = (c) => [clientName(c), " ", clientFeatures(c), h("small", {}, [c.hostname, c.remote_address, c.user_agent].filter((text) => text && text !== clientName(c)).join(" · "))];

// clientTable lists connections. The given columns follow the client's name.
export const clientTable = (view, parameter, clients, columns) => pagedTable(parameter, [
  { label: "Client", cell: clientCell },
  ...columns,
  { label: "Connected", numeric: true, cell: (c) => duration(view.time - 1000 * c.connect_ts) },
], clients, (c) => `${c.node} ${c.remote_address} ${c.connection}`);

export const consumerCounts = counts(["Ready", "ready_count"], ["In flight", "in_flight_count"], ["Received", "message_count"], ["Finished", "finish_count"], ["Requeued", "requeue_count"]);

// latencyColumn shows the end-to-end latency of each host, if any host measures it.
export const latencyColumn = (hosts) => hosts.some((x) => x.latency) && {
  label: "End-to-end latency", wide: true, cell: (x) => (x.latency ?? []).map((p) => `p${+(100 * p.quantile).toFixed(2)} ${(p.value / 1e6).toFixed(1)} ms`).join(", "),
};

export const inexactNotice = (topic) => !topic.exact && notice("warn",
  "The leader of at least one partition does not answer. Its figures come from a follower, which counts in-flight and deferred messages as waiting.");

// tabs shows one of the parts [name, label, draw] of the page at a path. The first is the default.
export function tabs(path, name, parts) {
  const current = parts.find(([tab]) => tab === name) ?? parts[0];
  return [
    h("nav.tabs", { key: "tabs", "aria-label": "Sections" }, parts.map((part) => h("a", { href: link(path, { tab: part[0] }), "aria-current": part === current && "page" }, part[1]))),
    h("div", { key: current[1] }, current[2]()),
  ];
}
