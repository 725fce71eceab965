// The page of the access rules. It creates no token, so that no new secret passes through a browser.

import { revoke } from "./actions.js";
import { broker } from "./api.js";
import { h } from "./dom.js";
import { moment } from "./format.js";
import { action, badge, empty, faint, heading, notice, pagedTable, section } from "./widgets.js";

const expiry = (ms, now) => [moment(ms), " ", ms <= now && badge("expired", "warn")];

function rules(view, via, { entries, unconfirmed_nodes: unconfirmed, unprotected_nodes: unprotected, failure }) {
  if (failure) return failure.code === "NO_ACCESS_CONTROL" ? empty("This cluster has no access control, and admits everybody.") : notice("bad", failure.message);
  return [
    unprotected.map((id) => notice("bad", `Node ${id} runs without access control, so it cannot enforce these rules.`)),
    unconfirmed.map((id) => notice("warn", `Node ${id} has not confirmed that it has these rules.`)),
    pagedTable(`rules ${via}`, [
      { label: "Name", cell: (r) => [r.name, " ", badge(r.kind)] },
      { label: "Grants", wide: true, cell: (r) => h("code", {}, r.allow.join(" ")) },
      { label: "Expires", cell: (r) => (r.expires ? expiry(Date.parse(r.expires), view.time) : faint("never")) },
      { wide: true, cell: (r) => (r.source === "cluster" ? action(view.denials.cluster, "Revoke", () => revoke(r, via), "danger") : faint("in the access file")) },
    ], entries, (r) => `${r.source} ${r.kind} ${r.name}`),
    h("p.caption", {}, "To add a token, run ", h("code", {}, "pestle token create"), "."),
  ];
}

export const tokensPage = () => ({
  title: "Tokens",
  parameters: { brief: true },
  load: (view) => Promise.all(view.clusters.map(({ via }) => broker("GET", "/access", { via }).catch((failure) => ({ failure })))),
  draw: (view, lists) => [
    heading({ title: "Tokens" }),
    lists.length === 0 && empty("Only Pestle clusters have tokens."),
    view.clusters.map(({ via }, i) => section(lists.length > 1 ? `Cluster of ${via}` : "Access rules", null, rules(view, via, lists[i]))),
  ],
});
