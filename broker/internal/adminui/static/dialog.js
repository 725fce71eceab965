// Modal dialogs for confirmations and forms.

import { h, patch } from "./dom.js";
import { plural } from "./format.js";
import { reload } from "./route.js";

let toastTimer;
let shown = {}; // the path of the page that is shown, and its view if that is current
const openDialogs = new Set();

// updateDialogs closes the dialogs of another page, and lets the others count again. The view is null if the
// figures of the page are out of date.
export function updateDialogs(path, view) {
  shown = { path, view };
  for (const { page, close, recount } of openDialogs) {
    if (page === path) recount();
    else close();
  }
}

// isCounting reports whether an open dialog shows a number that must stay current.
export const isCounting = () => [...openDialogs].some((d) => d.counts);

// mayHaveActed reports whether a change that ended with an error has taken effect somewhere, or may have.
const mayHaveActed = (error) => error.unanswered || ["PARTIAL_FAILURE", "QUORUM_LOST", "UNCONFIRMED"].includes(error.code);

function toast(text) {
  const element = document.getElementById("toast");
  element.textContent = text;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => { element.textContent = ""; }, 6000);
}

// field draws an input of the form {name, label, hint, type, value, options, ...attributes}.
export function field({ name, label, hint, type = "text", value, options, ...rest }) {
  const attributes = { name, id: `field-${name}`, "aria-describedby": hint && `hint-${name}`, ...rest };
  const typed = { ...attributes, value: String(value ?? ""), autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
  let input = h("input", { ...typed, type });
  if (type === "checkbox") input = h("input", { ...attributes, type, checked: Boolean(value) });
  if (type === "textarea") input = h("textarea", { ...typed, rows: 5 });
  if (options) input = h("select", { ...attributes, value: value ?? options[0][0] }, options.map(([v, text]) => h("option", { value: v }, text)));
  return h("div.field", { class: type }, h("label", { for: attributes.id }, label), input, hint && h("small", { id: `hint-${name}` }, hint));
}

function valuesOf(form, fields) {
  return Object.fromEntries(fields.map(({ name, type }) => {
    const input = form.elements[name];
    return [name, type === "checkbox" ? input.checked : type === "textarea" ? input.value : input.value.trim()];
  }));
}

// ask opens a dialog. When the user confirms, it calls run with the values of the fields, and
// shows the text that run returns. If run fails, the dialog stays open and shows the error.
// In a dangerous dialog without fields, Enter cancels. A dangerous change that may have taken
// effect is not offered again, because a second one would discard newer messages.
//
// A dialog that affects a number of messages has count, which returns that number, or a promise of it, for a
// current view. Its text is then a function, whose argument turns a noun into a phrase such as "3 messages".
export function ask({ title, text, count, fields = [], confirm, danger, run }) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  fields = fields.filter(Boolean);
  let busy = false, failure = "", unsure = false;
  let amount = null, counting = 0;
  const phrase = (noun) => (amount === null ? `an unknown number of ${noun}s` : plural(amount, noun));
  async function recount() {
    const mine = ++counting;
    const found = count && shown.view ? await Promise.resolve(shown.view).then(count).catch(() => null) : null;
    if (mine !== counting) return;
    amount = found;
    draw();
  }
  async function submit(event) {
    event.preventDefault();
    if (busy || danger && unsure) return;
    const values = valuesOf(event.target, fields);
    busy = true;
    failure = "";
    draw();
    try {
      toast(await run(values));
      dialog.close();
    } catch (error) {
      unsure = mayHaveActed(error);
      failure = unsure ? `${error.message} Check the page before you repeat the change.` : error.message;
      if (!dialog.open) toast(failure);
    }
    busy = false;
    draw();
    dispatchEvent(new Event("pestle-change"));
    reload();
  }
  const draw = () => patch(dialog, h("form", { onsubmit: submit },
    h("h2", { id: "dialog-title" }, title),
    text && h("p", { id: "dialog-text" }, count ? text(phrase) : text),
    fields.length > 0 && h("div.fields", { class: fields.length > 5 && "many" }, fields.map(field)),
    h("div.footer", { key: "footer" },
      h("div", { key: "failure", role: "alert" }, failure && h("p.notice", { class: unsure ? "warn" : "bad" }, failure)),
      h("div.actions", {},
        h("button", { type: "button", autofocus: danger && fields.length === 0, onclick: () => dialog.close() }, busy || unsure ? "Close" : "Cancel"),
        !(danger && unsure) && h("button", { type: "submit", class: danger ? "primary danger" : "primary", autofocus: !danger && fields.length === 0, "aria-disabled": String(busy) }, busy ? "Working…" : confirm)))));
  draw();
  dialog.setAttribute("aria-labelledby", "dialog-title");
  dialog.setAttribute("aria-describedby", "dialog-text");
  const entry = { page: shown.path, close: () => dialog.close(), recount, counts: Boolean(count) };
  openDialogs.add(entry);
  dialog.onclose = () => {
    openDialogs.delete(entry);
    dialog.remove();
  };
  if (count) {
    recount();
    reload(); // the page may be frozen
  }
  dialog.showModal();
}
