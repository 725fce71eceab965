// Modal dialogs for confirmations and forms.

import { h, patch } from "./dom.js";
import { reload } from "./route.js";

let toastTimer;
let latestView;
const openDialogs = new Set(); // the function that draws each

// updateDialogs gives the open dialogs, and later ones, the view that the page shows.
export function updateDialogs(view) {
  latestView = view;
  for (const draw of openDialogs) draw();
}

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
// effect is not offered again, because a second one would discard newer messages. The text may be
// a function of the latest view.
export function ask({ title, text, fields = [], confirm, danger, run }) {
  const dialog = document.body.appendChild(document.createElement("dialog"));
  fields = fields.filter(Boolean);
  let busy = false, failure = "", unsure = false;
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
    text && h("p", { id: "dialog-text" }, typeof text === "function" ? text(latestView) : text),
    fields.length > 0 && h("div.fields", { class: fields.length > 5 && "many" }, fields.map(field)),
    h("div.footer", { key: "footer" },
      h("div", { key: "failure", role: "alert" }, failure && h("p.notice", { class: unsure ? "warn" : "bad" }, failure)),
      h("div.actions", {},
        h("button", { type: "button", autofocus: danger && fields.length === 0, onclick: () => dialog.close() }, busy || unsure ? "Close" : "Cancel"),
        !(danger && unsure) && h("button", { type: "submit", class: danger ? "primary danger" : "primary", autofocus: !danger && fields.length === 0, "aria-disabled": String(busy) }, busy ? "Working…" : confirm)))));
  draw();
  dialog.setAttribute("aria-labelledby", "dialog-title");
  dialog.setAttribute("aria-describedby", "dialog-text");
  dialog.onclose = () => {
    openDialogs.delete(draw);
    dialog.remove();
  };
  if (typeof text === "function") {
    openDialogs.add(draw);
    reload(); // the page may be frozen
  }
  dialog.showModal();
}
