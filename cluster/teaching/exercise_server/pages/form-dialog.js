// The dialogs of the start page and of the editor.

import { button, el } from "./dom.js";
import { showDialog } from "./forms.js";
import { formatError } from "./grade-notes.js";

/** @type {(name: string, label: string, control: HTMLElement, hint?: string) => HTMLElement} */
export function labelField(name, label, control, hint = "") {
  const id = `field-${name}`;
  Object.assign(control, { id, name });
  control.setAttribute("aria-describedby", `${id}-hint`);
  const explanation = el("span", { id: `${id}-hint`, class: "muted" }, hint);
  return el("div", { class: "field" }, el("label", { for: id }, label), control, explanation);
}

/** A field for a name, which the gateway limits to 200 characters. */
export const createNameInput = (value = "") =>
  el("input", {
    type: "text",
    value,
    required: true,
    maxlength: 200,
    autocomplete: "off",
    pattern: ".*\\S.*",
  });

/** Show a form, and return the result of `send`; null if it was cancelled.
 * The form stays open during the request, after a refusal, and if `send` returns null.
 * @template T
 * @param {ParentNode} parent
 * @param {{title: string, content: (Node | string)[], action: string, send: () => Promise<T | null>}} form
 * @returns {Promise<T | null>} */
export async function showForm(parent, { title, content, action, send }) {
  const error = el("p", { class: "bad lines", role: "alert" });
  const progress = el("span", { class: "muted", role: "status" });
  const cancel = button({}, () => dialog.close(), "Cancel");
  const actions = el(
    "div",
    { class: "actions" },
    progress,
    cancel,
    el("button", { class: "primary" }, action),
  );
  const form = el("form", {}, ...content, error, actions);
  /** @type {HTMLDialogElement} */
  const dialog = el("dialog", { "aria-label": title }, el("h2", {}, title), form);
  /** @type {Promise<T | null>} */
  let sending = Promise.resolve(null);
  const submit = async () => {
    cancel.disabled = true;
    error.textContent = "";
    progress.textContent = "Please wait…";
    try {
      const result = await send();
      if (result !== null) dialog.close();
      return result;
    } catch (refusal) {
      error.textContent = formatError(refusal);
      return null;
    } finally {
      cancel.disabled = false;
      progress.textContent = "";
    }
  };
  dialog.addEventListener("cancel", (event) => cancel.disabled && event.preventDefault());
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (!cancel.disabled) sending = submit();
  });
  await showDialog(parent, dialog);
  return sending;
}

/** Show a dialog that only has to be closed.
 * @type {(parent: ParentNode, title: string, ...content: (Node | string)[]) => Promise<void>} */
export function showMessage(parent, title, ...content) {
  const actions = el("div", { class: "actions" }, el("button", {}, "Close"));
  const form = el("form", { method: "dialog" }, ...content, actions);
  return showDialog(parent, el("dialog", { "aria-label": title }, el("h2", {}, title), form));
}
