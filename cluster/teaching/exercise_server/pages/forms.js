// A dialog that edits some fields of a record, and sends those that were changed.

import { button, el } from "./dom.js";
import { formatError } from "./grade-notes.js";
import { drawPreview } from "./preview.js";

/**
 * @typedef {object} Field
 * @property {string} name
 * @property {string} label
 * @property {string} hint
 * @property {HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement} control
 * @property {() => unknown} read returns the value for JSON, or throws
 * @property {HTMLElement} [element] is shown instead of the label and the control
 */

/** Return a time as the reader's clock shows it, in the form of a `datetime-local` input.
 * @param {Date} time */
function toLocal(time) {
  const shifted = new Date(time.getTime() - 60_000 * time.getTimezoneOffset());
  return shifted.toISOString().slice(0, time.getSeconds() ? 19 : 16);
}

/** @type {(name: string, label: string, time: string | null, hint?: string) => Field} */
export function timeField(name, label, time, hint = "") {
  const value = time ? toLocal(new Date(time)) : "";
  const step = value.length > 16 ? 1 : 60;
  const control = el("input", { type: "datetime-local", value, step, max: "9999-01-01T00:00" });
  const markEmpty = () => control.classList.toggle("empty", !control.value && !control.validity.badInput);
  for (const event of ["input", "blur"]) control.addEventListener(event, markEmpty);
  markEmpty();
  const read = () => {
    if (!control.value) return null;
    const entered = new Date(control.value);
    if (!toLocal(entered).startsWith(control.value.slice(0, 16)))
      throw new Error(`${label}: the clocks skip this time in your time zone`);
    return entered.toISOString();
  };
  return { name, label, hint, control, read };
}

/** As in the commands, there are at most two decimals, so that a comma cannot separate thousands. */
const DECIMAL = /^(\d{1,12}([.,]\d{1,2})?|[.,]\d{1,2})$/;
const INTEGER = /^\d{1,12}$/;

/** @typedef {{min: number, max: number, decimals?: boolean, required?: boolean, placeholder?: string}} NumberLimits */

/** The control is a text field: one of the type `number` drops a decimal comma in an English browser.
 * @type {(name: string, label: string, value: number | null, limits: NumberLimits, hint?: string) => Field} */
export function numberField(name, label, value, { min, max, decimals = false, ...attributes }, hint = "") {
  const inputmode = decimals ? "decimal" : "numeric";
  const control = el("input", {
    type: "text",
    inputmode,
    autocomplete: "off",
    value: value ?? "",
    ...attributes,
  });
  const read = () => {
    const text = control.value.trim();
    if (!text && !attributes.required) return null;
    const number = Number(text.replace(",", "."));
    if ((decimals ? DECIMAL : INTEGER).test(text) && min <= number && number <= max) return number;
    const range = `from ${min} to ${max}`;
    throw new Error(
      `${label}: enter ${decimals ? `a number ${range}, with at most two decimals` : `a whole number ${range}`}`,
    );
  };
  return { name, label, hint, control, read };
}

/** @type {(name: string, label: string, value: string, length: number, hint?: string) => Field} */
export function textField(name, label, value, length, hint = "") {
  const control = el("textarea", { rows: 5, maxlength: length }, value);
  return { name, label, hint, control, read: () => control.value.trim() || null };
}

/** @type {(name: string, label: string, value: string, length: number, hint?: string) => Field} */
export function lineField(name, label, value, length, hint = "") {
  const control = el("input", { type: "text", value, maxlength: length });
  return { name, label, hint, control, read: () => control.value.trim() };
}

/** @type {(name: string, label: string, value: unknown, choices: [unknown, string][]) => Field} */
export function choiceField(name, label, value, choices) {
  const options = choices.map(([choice, text]) => el("option", { selected: choice === value }, text));
  const control = el("select", {}, ...options);
  return { name, label, hint: "", control, read: () => choices[control.selectedIndex][0] };
}

/** A list of checkboxes, of which at least one must be checked. Its value is their indices.
 * @type {(name: string, label: string, choices: string[]) => Omit<Field, "read"> & {read: () => number[]}} */
export function checkListField(name, label, choices) {
  const boxes = choices.map(() => el("input", { type: "checkbox" }));
  const rows = choices.map((text, index) => el("label", {}, boxes[index], text));
  const list = el("div", { class: "options" }, ...rows);
  const checkAll = () => {
    for (const box of boxes) box.checked = true;
    for (const event of ["input", "change"]) element.dispatchEvent(new Event(event, { bubbles: true }));
  };
  const all = button({ class: "link" }, checkAll, "Select all");
  const element = el("fieldset", { id: `field-${name}` }, el("legend", {}, label), all, list);
  const control = el("input", { type: "hidden" });
  const listChecked = () => [...boxes.keys()].filter((index) => boxes[index].checked);
  element.addEventListener("change", () => {
    control.value = listChecked().join();
  });
  const read = () => {
    if (!control.value) throw new Error(`${label}: choose at least one`);
    return listChecked();
  };
  return { name, label, hint: "", control, element, read };
}

/** @param {Field} field */
function drawField({ name, label, hint, control, element }) {
  if (element) return element;
  const id = `field-${name}`;
  Object.assign(control, { id, name });
  control.setAttribute("aria-describedby", `${id}-hint`);
  const clear = () => {
    control.value = "";
    control.dispatchEvent(new Event("input", { bubbles: true }));
  };
  return el(
    "div",
    { class: "field" },
    el("label", { for: id }, label),
    control,
    control.type === "datetime-local" ? button({ "aria-label": `Clear ${label}` }, clear, "Clear") : "",
    el("span", { id: `${id}-hint`, class: "muted" }, hint),
  );
}

/** Show a modal dialog, and resolve when it has closed.
 * @type {(parent: ParentNode, dialog: HTMLDialogElement) => Promise<void>} */
export function showDialog(parent, dialog) {
  parent.append(dialog);
  dialog.showModal();
  if (!dialog.querySelector("input:focus, textarea:focus")) {
    dialog.tabIndex = -1;
    dialog.focus(); // Orca says nothing if a button gets the first focus
  }
  return new Promise((resolve) => dialog.addEventListener("close", () => resolve(dialog.remove())));
}

/**
 * @template T
 * @typedef {object} Form
 * @property {string} title
 * @property {string} text
 * @property {Field[]} fields
 * @property {Field[]} [notes] are sent with any change, but are none themselves
 * @property {(changes: Record<string, unknown>) => Promise<T>} save
 * @property {(changes: Record<string, unknown>) => Promise<import("./preview.js").Preview>} [preview] a dry run
 */

/** @param {Field[]} fields */
const readFields = (fields) => Object.fromEntries(fields.map(({ name, read }) => [name, read()]));

/** Return the response of `save`, or null if nothing was saved. After a refusal, the dialog stays open.
 * A preview that has warnings or changed grades is shown first, and the next click saves.
 * @template T
 * @param {ParentNode} parent
 * @param {Form<T>} form
 * @returns {Promise<T | null>} */
export async function editFields(parent, { title, text, fields, notes = [], save, preview }) {
  const initial = fields.map(({ control }) => control.value);
  const error = el("p", { class: "bad", role: "alert" });
  const effects = el("div", { id: "preview", role: "status" });
  const submit = el("button", { class: "primary" }, "Save");
  const actions = el(
    "div",
    { class: "actions" },
    button({}, () => dialog.close(), "Cancel"),
    submit,
  );
  const form = el("form", {}, ...[...fields, ...notes].map(drawField), effects, error, actions);
  /** @type {HTMLDialogElement} */
  const dialog = el(
    "dialog",
    { "aria-label": title, "aria-describedby": "dialog-text" },
    el("h2", {}, title),
    el("p", { id: "dialog-text" }, text),
    form,
  );
  /** @type {Promise<T> | null} */
  let saving = null;
  let isBusy = false;
  /** The changes whose preview is shown, as JSON. */
  let previewed = "";
  /** @type {(key: string, parts: HTMLElement[]) => void} */
  const showPreview = (key, parts) => {
    previewed = key;
    effects.replaceChildren(...parts);
    submit.textContent = parts.length ? "Save anyway" : "Save";
  };
  const send = async () => {
    const changed = fields.filter(({ control }, index) => control.value !== initial[index]);
    if (!changed.length) return dialog.close();
    const changes = readFields([...changed, ...notes]);
    const key = JSON.stringify(changes);
    if (preview && key !== previewed) {
      const parts = drawPreview(await preview(changes));
      showPreview(key, parts);
      if (parts.length) return actions.scrollIntoView({ block: "nearest" });
      if (!dialog.open) return;
    }
    saving = save(changes);
    await saving;
    dialog.close();
  };
  form.addEventListener("input", () => showPreview("", []));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (isBusy) return;
    isBusy = true;
    error.textContent = "";
    try {
      await send();
    } catch (refusal) {
      saving = null;
      error.textContent = formatError(refusal);
    }
    isBusy = false;
  });
  await showDialog(parent, dialog);
  return saving; // the dialog may have been closed during the request
}
