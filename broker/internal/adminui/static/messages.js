// Lists of messages. A list stays as it is until the user makes a change, so that a message does
// not vanish while someone reads it. It says when the figures have changed since.

import { deleteMessage } from "./actions.js";
import { broker } from "./api.js";
import { h } from "./dom.js";
import { asText, bytes, clock, duration, formatJSON, fromBase64, hexDump, moment, number } from "./format.js";
import { redraw, reload, withParameters } from "./route.js";
import { action, badge, button, choice, empty, facts, faint, notice, searchBox, section } from "./widgets.js";

const listSize = 20;
const previewCharacters = 1000;
const previewBytes = 128;

let kept = null; // the list that is shown

export const forgetMessages = () => { kept = null; };
addEventListener("hashchange", forgetMessages);
addEventListener("pestle-change", forgetMessages);

// keep returns the list that is shown, unless it was read for another version of the data. If the
// figures have changed, it marks the list as outdated, or replaces it if it has nothing to read.
async function keep(version, figures, read) {
  const key = `${location.hash} ${version}`;
  if (kept?.key === key) {
    kept.outdated = String(figures) !== String(kept.figures);
    if (!kept.outdated || kept.messages.length > 0 || kept.contains) return kept;
  }
  try {
    const list = await read();
    const messages = list.messages.map((m) => {
      const data = fromBase64(m.body);
      const text = asText(data);
      return { ...m, data, text, formatted: formatJSON(text) };
    });
    kept = { ...list, key, figures, messages, readAt: Date.now() };
    return kept;
  } catch (failure) {
    return { failure };
  }
}

const figuresOf = (channel, state) => (state === "dead" ? [channel.dead_waiting, channel.dead_letters] : [channel.depth, channel.in_flight, channel.deferred, channel.message_count]);

// loadPeek reads a channel's messages, from the leader of the first partition in the list.
export const loadPeek = (topic, channel, { state, from, contains }, version) => keep(version, figuresOf(channel, state), async () => {
  const first = topic.partitions[Number.parseInt(from ?? "0", 10)];
  const via = first?.exact ? first.leader : topic.via;
  return { from, contains, ...await broker("GET", "/channel/peek", { topic: topic.name, channel: channel.name, state, from, contains, limit: listSize, via }) };
});

export const loadStored = (topic, partition = "0", from = undefined) => keep(0, [topic.published, topic.stored_bytes], async () => {
  const { messages } = await broker("GET", "/log", { topic: topic.name, partition, offset: from, count: listSize, via: topic.via });
  return { from, partition, messages: messages.map((m) => ({ ...m, partition })), next: messages.length > 0 && String(messages.at(-1).offset + 1) };
});

function body(m) {
  if (m.unreadable) return notice("bad", "This node cannot read the message from its disk.");
  const text = m.formatted && !m.raw ? m.formatted : m.text;
  const long = text === null ? m.data.length > previewBytes : text.length > previewCharacters;
  const all = m.expanded || !long;
  const shown = text === null ? hexDump(all ? m.data : m.data.subarray(0, previewBytes), innerWidth < 760 ? 8 : 16) : all ? text : `${text.slice(0, previewCharacters)}…`;
  return [
    h("pre", { class: text === null && "binary" }, shown),
    h("div.actions", {},
      long && button(m.expanded ? "Show less" : `Show all ${bytes(m.data.length)}`, () => { m.expanded = !m.expanded; redraw(); }),
      m.formatted && button(m.raw ? "Format the JSON" : "Show as stored", () => { m.raw = !m.raw; redraw(); })),
  ];
}

function choose(messages, chosen) {
  for (const m of messages) m.chosen = chosen;
  redraw();
}

const checkbox = (label, messages) => h("label.choose", {},
  h("input", { type: "checkbox", checked: messages.every((m) => m.chosen === true), onchange: (e) => choose(messages, e.target.checked) }), label);

// choiceControls draws the button that passes the IDs of a list's chosen messages to run.
export function choiceControls(denial, { messages = [] }, verb, run) {
  const ids = messages.filter((m) => m.chosen).map((m) => m.id);
  return messages.length > 0 && h("div.actions.selection", {}, checkbox("All on this page", messages),
    ids.length > 0 && action(denial, `${verb} ${number(ids.length)} chosen`, () => run(ids), "primary"));
}

function due(m, now) {
  const at = Date.parse(m.due);
  return ["Due", [moment(at), " ", h("b", {}, at > now ? `in ${duration(at - now)}` : "now")]];
}

const stateTones = { in_flight: "good", deferred: "warn", dead: "bad" };

const message = (m, now, control, choosable) => h("li.card.message", { key: m.id ?? m.offset },
  h("div.title", {}, choosable ? checkbox(h("code", {}, m.id), [m]) : h("code", {}, m.id ?? `offset ${m.offset}`),
    m.state && badge(m.state.replace("_", " "), stateTones[m.state]), m.text === null && badge("binary")),
  facts([
    m.due && due(m, now), [m.state === "dead" ? "Given up" : "Published", moment(m.timestamp / 1e6)],
    m.id && ["Partition and offset", `${m.partition}:${m.offset}`], m.attempts > 0 && ["Attempts", number(m.attempts)],
    ["Size", bytes(m.data.length)], m.key !== undefined && ["Key", m.key],
    m.state === "dead" && ["Last failure", m.headers["dead-letter-reason"]],
    m.state === "dead" && "dead-letter-error" in m.headers && ["Consumer's error", m.headers["dead-letter-error"]],
    m.state === "dead" && ["Failures", m.headers["dead-letter-failures"]]]),
  body(m),
  m.headers && h("details", {}, h("summary", {}, `Headers (${Object.keys(m.headers).length})`), facts(Object.entries(m.headers))),
  control && h("div.control", {}, control));

function messageList(list, { title, none, controls, selection }, draw) {
  const again = button("Read again", () => { forgetMessages(); reload(); });
  if (list.failure) return section(title, [controls, again], notice("bad", list.failure.message));
  return section(title, [controls, again],
    h("p.caption", {}, faint(`In offset order, as of ${clock(list.readAt)}. Reading consumes nothing.`),
      list.exact === false && faint(" The states on partitions that the answering node does not lead may be slightly out of date.")),
    list.outdated && notice("warn", "The figures above have changed since this list was read."),
    selection,
    list.messages.length > 0 ? h("ol.messages", {}, list.messages.map(draw))
      : empty(list.next ? "There are none so far. Go on with Next." : list.from ? "There are no more." : list.contains ? "No message contains this text." : none),
    (list.from || list.next) && h("nav.pager", { "aria-label": "Pages" },
      list.from && h("a.button", { href: withParameters({ from: null }) }, "First"),
      list.next && h("a.button", { key: "next", href: withParameters({ from: list.next }) }, "Next")));
}

export const peekedMessages = (view, { via }, list, texts) => messageList(list, { ...texts, controls: [searchBox("Search bodies, keys and headers"), texts.controls] },
  (m) => message(m, view.time, action(m.state === "dead" ? view.denials.any_topic : view.denials.topic, "Delete message", () => deleteMessage({ topic: m.topic, via }, m.id), "danger"), texts.selection));

export const storedMessages = (topic, list) => messageList(list, {
  title: "Stored messages", none: "The partition stores no messages.",
  controls: topic.partitions.length > 1 && choice("Partition", "partition", topic.partitions.map((p) => [String(p.number), `Partition ${p.number}`]), list.partition),
}, (m) => message(m));
