// Every change that the UI can make. Each function opens a dialog, which says what will happen.

import { broker, request } from "./api.js";
import { ask } from "./dialog.js";
import { plural } from "./format.js";
import { policyFields } from "./policykeys.js";
import { link } from "./route.js";

const nameField = (name, label, required) => ({
  name, label, required, maxlength: 64, pattern: "[.a-zA-Z0-9_\\-]+(#ephemeral)?",
  hint: "Up to 64 letters, digits, dots, hyphens and underscores.",
});

// A target is {topic} or {topic, channel}.
const kindOf = (target) => (target.channel ? "channel" : "topic");
const nameOf = (target) => (target.channel ? `channel ${target.channel} of ${target.topic}` : `topic ${target.topic}`);

// post sends a change, and returns done, the text that confirms it.
const post = (path, parameters, done, body) => broker("POST", path, parameters, body).then(() => done);

// create creates a target, and returns the text that confirms it. The brokers accept a name that
// exists, so it looks first. One of several clusters may still lack such a name.
async function create(target, parameters) {
  const { topic, sources } = await request("GET", "view", { topic: target.topic });
  const exists = target.channel ? topic?.channels.some((c) => c.name === target.channel) : topic;
  if (exists && parameters.partitions && Number(parameters.partitions) !== topic.partitions.length) {
    throw new Error(`The ${nameOf(target)} already exists, with ${plural(topic.partitions.length, "partition")}. Its page can add partitions.`);
  }
  if (exists && sources.trim().split(" ").length === 1) throw Object.assign(new Error(`The ${nameOf(target)} already exists.`), { exists });
  return post(`/${kindOf(target)}/create`, { ...target, ...parameters }, exists ? `The ${nameOf(target)} already existed. Every broker has it now.` : `Created ${nameOf(target)}.`);
}

export const createTopic = () => ask({
  title: "Create a topic", confirm: "Create",
  fields: [
    nameField("topic", "Topic", true),
    { name: "partitions", label: "Partitions", type: "number", min: 1, max: 1024, placeholder: "1", hint: "The number can be raised later, but not lowered." },
    { ...nameField("channel", "First channel", false), hint: "Optional." },
  ],
  async run({ topic, partitions, channel }) {
    const done = [await create({ topic }, { partitions }).catch((error) => (error.exists && channel ? error.message : Promise.reject(error)))];
    try {
      if (channel) done.push(await create({ topic, channel }));
    } catch (error) {
      throw Object.assign(error, { message: `${done[0]} ${error.message}` });
    }
    location.hash = link(["topics", topic]);
    return done.join(" ");
  },
});

export const createChannel = (topic) => ask({
  title: `Create a channel of ${topic}`, confirm: "Create",
  fields: [
    nameField("channel", "Channel", true),
    { name: "start", label: "Start", options: [["", "With new messages"], ["earliest", "With the oldest stored message"]], hint: "A topic's first channel also receives the messages that wait in the topic." },
  ],
  run: ({ channel, start }) => create({ topic, channel }, { start }),
});

export const pause = (target) => ask({
  title: `Pause ${nameOf(target)}?`, confirm: "Pause",
  text: target.channel ? "The channel stops delivering and keeps its messages. Messages in flight can still be finished."
    : "The topic keeps accepting messages, but holds them back from its channels.",
  run: () => post(`/${kindOf(target)}/pause`, target, `Paused ${nameOf(target)}.`),
});

export const resume = (target) => ask({
  title: `Resume ${nameOf(target)}?`, confirm: "Resume",
  text: target.channel ? "The channel delivers messages again." : "The topic passes its messages to its channels again.",
  run: () => post(`/${kindOf(target)}/unpause`, target, `Resumed ${nameOf(target)}.`),
});

// figuresIn returns the figures of a target in a view of its topic. They are zero if it is gone.
function figuresIn({ topic }, target) {
  const found = target.channel ? topic?.channels.find((c) => c.name === target.channel) : topic;
  return { held: found?.held ?? 0, unfinished: found ? found.depth + found.in_flight + found.deferred : 0 };
}

export const emptyQueue = (target) => ask({
  title: `Empty ${nameOf(target)}?`, confirm: "Empty", danger: true,
  count: (view) => figuresIn(view, target)[target.channel ? "unfinished" : "held"],
  text: (amount) => (target.channel ? `This discards all waiting, deferred and in-flight messages of the channel on every node, now ${amount("message")}. It cannot be undone.`
    : `This discards the messages that have not reached a channel, now ${amount("message")}, and those that are retained for replay, on every node. The channels keep theirs. It cannot be undone.`),
  run: () => post(`/${kindOf(target)}/empty`, target, `Emptied ${nameOf(target)}.`),
});

// remove deletes a topic or channel, and then goes to the given address.
export const remove = (target, next) => ask({
  title: `Delete ${nameOf(target)}?`, confirm: "Delete", danger: true,
  count: (view) => figuresIn(view, target).unfinished,
  text: (amount) => `This deletes the ${target.channel ? "channel, its policy" : "topic, its channels"} and ${amount("unfinished message")} on every node, and disconnects its consumers. It cannot be undone. Clients that still use the name create it again.`,
  async run() {
    const done = await post(`/${kindOf(target)}/delete`, target, `Deleted ${nameOf(target)}.`);
    location.hash = next;
    return done;
  },
});

export const unregister = (target) => ask({
  title: `Remove the registration of ${nameOf(target)}?`, confirm: "Remove", danger: true,
  text: "The directories forget the name. Nothing is deleted on any broker.",
  run: () => post("/registration/delete", target, `Removed the registration of ${nameOf(target)}.`),
});

export const tombstone = (topic, node) => ask({
  title: `Tombstone ${topic} on ${node.name}?`, confirm: "Tombstone", danger: true,
  async count() {
    const share = (await request("GET", "view", { topic })).topic?.hosts.find((x) => x.node === node.key);
    return share ? share.depth + share.in_flight + share.deferred : null;
  },
  text: (amount) => (node.pestle ? "For a while, discovery stops sending this topic's consumers to the node. No message is deleted."
    : `For a while, discovery stops sending this topic's consumers to this nsqd. The topic is deleted there, with ${amount("unfinished message")}. It cannot be undone.`),
  run: () => post("/topic/tombstone", { topic, via: node.key }, `Tombstoned ${topic} on ${node.name}.`),
});

// The remaining targets also have "via", the node that receives the request.

export const publish = (target, pestle) => ask({
  title: `Publish to ${target.topic}`, confirm: "Publish",
  fields: [
    { name: "body", label: "Body", type: "textarea", required: true },
    pestle && { name: "key", label: "Key", hint: "Optional. Messages with the same key go to the same partition." },
    pestle && { name: "delay", label: "Delay", hint: "Optional, such as 90s, 2h or 30d." },
  ],
  async run({ body, key, delay }) {
    const receipt = await broker("POST", "/pub", { ...target, key, delay, format: "json" }, body);
    return receipt?.id ? `Published message ${receipt.id}.` : "Published the message.";
  },
});

export const seek = (target, partitions) => ask({
  title: `Replay or skip in ${target.channel}?`, confirm: "Move the channel", danger: true,
  text: "The channel delivers every stored message from the position on, even those that it has finished. A move forwards skips the earlier unfinished messages; you are asked again if there are any.",
  fields: [
    { name: "to", label: "Position", required: true, hint: "earliest, latest, an age such as -1h, a time such as 2026-01-31T09:00:00Z, an offset or a message ID." },
    partitions > 1 && { name: "partition", label: "Partition", type: "number", min: 0, max: partitions - 1, hint: "Leave it empty to move all partitions." },
  ],
  async run(values) {
    const parameters = { ...target, ...values };
    const move = async () => {
      const { replayed_count: replayed = 0, skipped_count: skipped = 0 } = await broker("POST", "/channel/seek", parameters);
      return `Moved ${nameOf(target)} to ${values.to}. ${plural(replayed, "message")} to replay, ${skipped} skipped.`;
    };
    return askToDiscard("unfinished message", async () => (await broker("GET", "/channel/seek", parameters)).skipped_count, move);
  },
});

// askToDiscard runs a change that may discard messages as a side effect. If it would, a second dialog asks first.
async function askToDiscard(noun, count, run) {
  if (await count() === 0) return run();
  ask({ title: `Discard ${noun}s?`, confirm: "Discard", danger: true, count, text: (amount) => `This discards ${amount(noun)}. It cannot be undone.`, run });
  return "";
}

export const deleteMessage = (target, id) => ask({
  title: `Delete message ${id}?`, confirm: "Delete", danger: true,
  text: `This removes the message from all channels of ${target.topic}. It cannot be undone.`,
  run: () => post("/message/delete", { ...target, id }, `Deleted message ${id}.`),
});

// shareIn returns what a view says about a channel's dead letters in one topic.
export const shareIn = ({ topic }, channel, from) => topic?.channels.find((c) => c.name === channel)?.dead_shares?.find((s) => s.topic === from) ?? { count: 0 };

export function redrive(target, from) {
  let share = {};
  ask({
    title: `Redrive the dead letters of ${target.channel}?`, confirm: "Redrive",
    count(view) {
      share = shareIn(view, target.channel, from);
      return share.count;
    },
    text: (amount) => `All of the channel's dead letters in ${from}, now ${share.at_most ? "at most " : ""}${amount("message")}, leave that topic, whatever a search shows. They return to this channel only, with no failures counted.`,
    fields: [{ name: "rate", label: "Messages per second", type: "number", min: 1, max: 1000000, value: 100, required: true }],
    run: ({ rate }) => post("/channel/redrive", target, "Started the redrive.", JSON.stringify({ from, rate: Number(rate) })),
  });
}

export const redriveChosen = (target, from, ids) => ask({
  title: `Redrive ${plural(ids.length, "dead letter")}?`, confirm: "Redrive",
  text: `The chosen messages leave ${from} and return to ${target.channel} only, with no failures counted. The other dead letters stay.`,
  run: () => post("/channel/redrive", target, "Started the redrive.", JSON.stringify({ from, ids })),
});

const unset = (path, target, done) => broker("DELETE", path, target).then(() => done);

export const stopRedrive = (target) => ask({
  title: "Stop the redrive?", confirm: "Stop", text: "The dead letters that have not returned yet stay in their topic.",
  run: () => unset("/channel/redrive", target, "Stopped the redrive."),
});

const whole = { type: "number", min: 0 };

export { policyFields };

export const retentionFields = [
  { name: "max_age", label: "Keep for", hint: "Such as 24h or 7d. Finished messages can be replayed for this long." },
  { name: "max_bytes", label: "Keep bytes", ...whole, hint: "The same for the newest messages that fit in this size." },
  { name: "ttl", label: "Time to live", hint: "A message that is unfinished at this age expires." },
  { name: "max_length", label: "Most unfinished messages", ...whole, hint: "The limit for each channel." },
  { name: "when_full", label: "When full", options: [["", "Refuse new messages"], ["drop_oldest", "Drop the oldest"]] },
  { name: "keep_unfinished", label: "Keep unfinished messages", type: "checkbox", hint: "If you clear it, a channel that falls behind the age or size loses messages." },
];

// settingJSON returns the fields that are filled in, as the broker's JSON. The members of more replace them.
function settingJSON(fields, values, more = {}) {
  const filled = fields.filter((f) => values[f.name] !== "" && values[f.name] !== false);
  return JSON.stringify({ ...Object.fromEntries(filled.map((f) => [f.name, f.type === "number" ? Number(values[f.name]) : values[f.name]])), ...more });
}

export const editPolicy = (target, policy) => ask({
  title: `Policy of ${target.channel}`, confirm: "Save", text: "An empty field gets its default.",
  fields: policyFields.map((f) => ({ ...f, value: policy?.[f.name] })),
  run: (values) => post("/channel/policy", target, "Saved the policy.", settingJSON(policyFields, values)),
});

export const removePolicy = (target) => ask({
  title: `Remove the policy of ${target.channel}?`, confirm: "Remove", danger: true,
  text: "Consumers choose each delay again, messages are retried without limit, and the channel is not ordered. Existing dead letters stay in their topic.",
  run: () => unset("/channel/policy", target, "Removed the policy."),
});

// isLimit reports whether a value of the retention setting differs from the default.
export const isLimit = (value) => Boolean(value) && value !== "0s" && value !== "refuse";
export const keepsUnfinished = (limits) => limits?.keep_unfinished ?? true;

const countRetained = async (target) => (await broker("GET", "/topic/retention", target)).retained_count ?? 0;

export const editRetention = (target, retention) => ask({
  title: `Retention of ${target.topic}`, confirm: "Save", danger: true,
  text: "Each limit applies to each partition, and an empty field sets no limit. Messages beyond the limits are discarded at once, which cannot be undone.",
  fields: retentionFields.map((f) => ({ ...f, value: f.type === "checkbox" ? keepsUnfinished(retention) : isLimit(retention?.[f.name]) ? retention[f.name] : "" })),
  async run(values) {
    const retains = /[1-9]/.test(values.max_age + values.max_bytes);
    const keep = { keep_unfinished: retains ? values.keep_unfinished : undefined };
    const save = () => post("/topic/retention", target, "Saved the retention limits.", settingJSON(retentionFields, values, keep));
    return retains ? save() : askToDiscard("retained message", () => countRetained(target), save);
  },
});

export const removeRetention = (target) => ask({
  title: `Remove the retention limits of ${target.topic}?`, confirm: "Remove", danger: true,
  count: () => countRetained(target),
  text: (amount) => `The finished messages that are retained for replay, now ${amount("message")}, are discarded, which cannot be undone. Unfinished messages no longer expire.`,
  run: () => unset("/topic/retention", target, "Removed the retention limits."),
});

export const grow = (target, ordered) => ask({
  title: `Add partitions to ${target.topic}?`, confirm: "Add partitions", danger: true,
  text: "Stored messages stay where they are, and many keys move to another partition. The number cannot be lowered again.",
  fields: [
    { name: "partitions", label: "Partitions in all", type: "number", min: 2, max: 1024, required: true },
    ordered && { name: "reorder", label: "Accept reordering", type: "checkbox", hint: "On the ordered channels, a key's new messages can overtake its unfinished ones." },
  ],
  run: (values) => post("/topic/grow", { ...target, ...values }, `${target.topic} has ${values.partitions} partitions.`),
});

export const deduplicationFields = [
  { name: "window", label: "Window", required: true, hint: "Such as 10m or 24h. Make it longer than producers keep retrying." },
  { name: "max_keys", label: "Most keys", type: "number", min: 1, max: 1000000, placeholder: "1000000", hint: "Beyond it, the oldest keys are forgotten early." },
];

export const editDeduplication = (target, setting) => ask({
  title: `Deduplication of ${target.topic}`, confirm: "Save", text: "A publish whose idempotency key was stored within the window is not stored again.",
  fields: deduplicationFields.map((f) => ({ ...f, value: setting?.[f.name] })),
  run: (values) => post("/topic/deduplication", target, "Saved the window.", settingJSON(deduplicationFields, values)),
});

export const removeDeduplication = (target) => ask({
  title: `Remove the window of ${target.topic}?`, confirm: "Remove", danger: true,
  text: "The topic then remembers its idempotency keys for no fixed time.",
  run: () => unset("/topic/deduplication", target, "Removed the window."),
});

export const revoke = ({ kind, name }, via) => ask({
  title: `Revoke ${kind} ${name}?`, confirm: "Revoke", danger: true,
  text: "Its clients are disconnected from this cluster, and their messages are requeued. It cannot be undone.",
  async run() {
    const left = await broker("DELETE", "/access", { kind, name, via });
    const complete = left.entries.length + left.unconfirmed_nodes.length + left.unprotected_nodes.length === 0;
    return complete ? `Revoked ${name}.` : `Stored the revocation, but some nodes may still admit ${name}.`;
  },
});

export const drain = (node, via) => ask({
  title: `Drain ${node.name}?`, confirm: "Drain",
  text: "The node hands its groups to other nodes, and leads none until you end the drain. It keeps replicating and serving clients.",
  run: () => post("/cluster/drain", { node: node.id, via }, `Draining ${node.name}.`),
});

export const endDrain = (node, via) => ask({
  title: `End the drain of ${node.name}?`, confirm: "End the drain", text: "The node may lead groups again.",
  run: () => post("/cluster/drain", { node: node.id, undo: true, via }, `Ended the drain of ${node.name}.`),
});

export const transfer = (group, candidates, via) => ask({
  title: `Transfer the leadership of group ${group}?`, confirm: "Transfer",
  text: "Publishes to the group wait for a moment while the leader changes.",
  fields: [{ name: "node", label: "New leader", options: candidates.map((n) => [n.id, n.name]) }],
  run: ({ node }) => post("/cluster/transfer", { group, node, via }, `Transferred group ${group} to node ${node}.`),
});
