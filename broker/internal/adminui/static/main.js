// The frame of the UI: it picks the page for the address, refreshes its data, and draws it.
//
// A page is an object with these members:
//   title       the name of the browser's tab
//   parameters  optional; the parameters of api/view
//   load(view)  optional; records samples and fetches more data, which it returns
//   draw(view, data)

import { forgetToken, hasToken, request, setToken } from "./api.js";
import { channelPage } from "./channel.js";
import { forgetSamples } from "./charts.js";
import { connectionsPage } from "./connections.js";
import { field, isCounting, updateDialogs } from "./dialog.js";
import { h, patch } from "./dom.js";
import { clock, plural } from "./format.js";
import { counterPage, lookupPage } from "./lookup.js";
import { forgetMessages } from "./messages.js";
import { nodePage, nodesPage, problemsOf, quorumPage } from "./nodes.js";
import { link, route } from "./route.js";
import { tokensPage } from "./tokens.js";
import { topicPage } from "./topic.js";
import { topicsPage } from "./topics.js";
import { button, empty, heading, notice } from "./widgets.js";

const refreshMs = 2000;
// With very many topics, refreshes slow down so that they take at most a fifth of the time.
const restFactor = 4;
const slowestRefreshMs = 15000;
// The page says that a refresh is overdue after this time, or after twice the time of the last one.
const overdueMs = 3000;

const sections = [["topics", "Topics"], ["connections", "Clients"], ["nodes", "Nodes"], ["quorum", "Quorum"], ["tokens", "Tokens"], ["counter", "Counter"], ["lookup", "Lookup"]];

function currentPage() {
  const { parts: [section = "topics", first, second], parameters } = route();
  const pages = {
    topics: () => (second ? channelPage(first, second, parameters) : first ? topicPage(first, parameters) : topicsPage(parameters)),
    nodes: () => (first ? nodePage(first, parameters) : nodesPage()),
    connections: () => connectionsPage(parameters), quorum: quorumPage, tokens: tokensPage, counter: counterPage, lookup: lookupPage,
  };
  const missing = { title: "Not found", draw: () => [heading({ title: "Page not found" }), empty("There is no such page. ", h("a", { href: "#/" }, "Go to the topics."))] };
  return { section, path: link([section, first ?? "", second ?? ""]), ...(Object.hasOwn(pages, section) ? pages[section]() : missing) };
}

let shown = null; // the page that was loaded last, with its view and data
let failure = null; // why the last refresh failed
let live = true, signingIn = false;
let timer, generation = 0;
let overdue = false, overdueTimer = null, lastRefreshMs = 0;
let usualRefreshMs = 0; // the shorter of the last two, because one may have waited for a node that froze

// watchRefresh starts the wait for an answer, unless an earlier refresh has started it.
function watchRefresh() {
  overdueTimer ??= setTimeout(() => {
    overdue = true;
    updateDialogs(shown?.page.path, null);
    draw();
  }, Math.min(slowestRefreshMs, Math.max(overdueMs, 2 * lastRefreshMs)));
}

function endWatch(started) {
  clearTimeout(overdueTimer);
  const tookMs = performance.now() - started;
  usualRefreshMs = Math.min(lastRefreshMs, tookMs);
  [overdue, overdueTimer, lastRefreshMs] = [false, null, tookMs];
}

async function refresh() {
  clearTimeout(timer);
  watchRefresh();
  const mine = ++generation, page = currentPage(), started = performance.now();
  const before = shown?.page.path;
  try {
    const view = await request("GET", "view", page.parameters);
    if (mine !== generation) return;
    const data = await page.load?.(view);
    if (mine !== generation) return;
    [shown, failure] = [{ page, view, data }, null];
  } catch (error) {
    if (mine !== generation) return;
    failure = error;
    if (before !== page.path || error.status === 401) shown = null;
  }
  endWatch(started);
  document.body.classList.remove("navigating");
  updateDialogs(shown?.page.path, failure ? null : shown.view);
  draw();
  if (before && shown && before !== page.path) {
    scrollTo(0, 0);
    document.querySelector("h1")?.focus();
  }
  if ((live || isCounting()) && !document.hidden && failure?.status !== 401) {
    timer = setTimeout(refresh, Math.min(slowestRefreshMs, Math.max(refreshMs, restFactor * usualRefreshMs)));
  }
}

function changeUser(token) {
  if (token) setToken(token);
  else forgetToken();
  [shown, failure, signingIn] = [null, null, false];
  forgetSamples();
  forgetMessages();
  draw();
  refresh();
}

function signInForm() {
  const submit = (event) => {
    event.preventDefault();
    changeUser(event.target.elements.token.value.trim());
  };
  return h("form.card.signin", { onsubmit: submit },
    h("h1", {}, "Sign in"),
    h("p", {}, "This cluster has an access list. Your token is kept in this tab until you close it."),
    field({ name: "token", label: "Token", type: "password", required: true, pattern: "\\s*[ -~]+\\s*" }),
    h("div", { role: "alert" }, hasToken() && failure && notice("bad", failure.status === 401 ? "The token is wrong or has expired." : failure.message)),
    h("div.actions", {},
      shown ? button("Cancel", () => { signingIn = false; draw(); }) : hasToken() && button("Forget the token", () => changeUser(null)),
      h("button.primary", { type: "submit" }, "Sign in")));
}

const needsToken = () => signingIn || failure?.status === 401 || failure?.code === "FORBIDDEN" && !shown;

function account(identity) {
  if (hasToken() && shown) return [h("span.user", {}, identity.name), button("Sign out", () => changeUser(null))];
  if (hasToken() && (failure || overdue) && !needsToken()) return button("Use another token", () => { signingIn = true; draw(); });
  return identity?.protected && [h("span.user", {}, identity.name), button("Sign in", () => { signingIn = true; draw(); })];
}

function header(section, view, problems) {
  const up = view?.nodes.filter((n) => n.state === "up").length;
  const tone = failure || overdue || problems.some((p) => p.tone === "bad") ? "bad" : problems.length > 0 ? "warn" : "good";
  const toggle = () => {
    live = !live;
    draw();
    refresh();
  };
  return h("header", {},
    h("a.brand", { href: "#/" }, h("img", { src: "static/icon.svg", alt: "" }), "Pestle"),
    h("nav", { "aria-label": "Main" }, sections.map(([name, label]) => h("a", { href: link([name]), "aria-current": name === section && "page" }, label))),
    h("div.status", {},
      view && h("a.badge", { href: link(["nodes"]), class: tone }, failure ? "No connection" : overdue ? "No answer" : `${up} of ${plural(view.nodes.length, "node")} up`),
      view && h("button", { type: "button", key: "live", onclick: toggle, title: "Turn the automatic refresh on or off" }, live ? "Freeze" : "Unfreeze"),
      account(view?.identity)));
}

function draw() {
  const { page, view, data } = shown ?? { page: currentPage() };
  const problems = view ? problemsOf(view) : [];
  const asksAlready = document.querySelector("form.signin");
  document.title = `${needsToken() ? "Sign in" : page.title} · Pestle`;
  patch(document.getElementById("app"),
    h("button.skip", { type: "button", onclick: () => document.querySelector("h1")?.focus() }, "Skip to the content"),
    header(page.section, view, problems),
    h("main", {}, needsToken() ? signInForm() : [
      h("div.notices", { key: "notices", role: "status" },
        failure && notice("bad", failure.message, view && ` The figures below are from ${clock(view.time)}.`),
        overdue && !failure && notice("bad", "New figures are overdue. A node or the server of this page is slow to answer.", view && ` The figures below are from ${clock(view.time)}.`),
        !live && view && notice(null, `The page is frozen. Its figures are from ${clock(view.time)}.`),
        problems.slice(0, 4).map((p) => notice(p.tone, p.text)),
        problems.length > 4 && notice("warn", `${plural(problems.length - 4, "more problem")}: see the nodes and the quorum.`)),
      view ? h("div", { key: page.path, class: (failure || overdue) && "stale" }, page.draw(view, data)) : !failure && empty("Loading…"),
    ]));
  if (needsToken() && !asksAlready) document.getElementById("field-token").focus();
}

addEventListener("hashchange", () => {
  document.body.classList.add("navigating");
  refresh();
});
addEventListener("pestle-reload", refresh);
addEventListener("pestle-redraw", draw);
document.addEventListener("visibilitychange", () => (live || isCounting()) && !document.hidden && refresh());
addEventListener("keydown", (event) => {
  const search = document.getElementById("search");
  if (event.key === "/" && search && !event.target.closest("input, textarea, select, dialog")) {
    event.preventDefault();
    search.focus();
  }
});
draw();
refresh();
