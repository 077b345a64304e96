// The fields and the form dialogs of the teacher's page.

import { openDialog } from "./dialogs.js";
import { button, el } from "./dom.js";
import { formatError } from "./grade-notes.js";
import { drawPreview } from "./preview.js";
import { GatewayError } from "./requests.js";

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

/** @type {(name: string, label: string, control: HTMLElement, hint?: string) => HTMLElement} */
export function labelField(name, label, control, hint = "") {
  const id = `field-${name}`;
  Object.assign(control, { id, name });
  control.setAttribute("aria-describedby", `${id}-hint`);
  const clear = () =>
    Object.assign(control, { value: "" }).dispatchEvent(new Event("input", { bubbles: true }));
  return el(
    "div",
    { class: "field" },
    el("label", { for: id }, label),
    control,
    control.matches("[type=datetime-local]")
      ? button({ "aria-label": `Clear ${label}` }, clear, "Clear")
      : "",
    el("span", { id: `${id}-hint`, class: "muted" }, hint),
  );
}

/** @param {Field} field */
export const drawField = ({ name, label, hint, control, element }) =>
  element ?? labelField(name, label, control, hint);

/** The router closes a dialog with this value when the browser goes to another screen. */
export const INTERRUPTED = "interrupted";

/** The long texts of interrupted forms, by their screens and titles.
 * @type {Map<string, string[]>} */
const interrupted = new Map();

/** Warn before a reload loses a long text of a form, and bring it back after Escape or the browser's Back button.
 * @type {(dialog: HTMLDialogElement, title: string) => void} */
function keepTexts(dialog, title) {
  const key = JSON.stringify([history.state, title]);
  const areas = [...dialog.querySelectorAll("textarea")];
  for (const [at, value] of interrupted.get(key)?.entries() ?? []) areas[at].value = value;
  interrupted.delete(key);
  const isEdited = () => areas.some(({ value, defaultValue }) => value !== defaultValue);
  /** @param {Event} event */
  const warn = (event) => isEdited() && event.preventDefault();
  window.addEventListener("beforeunload", warn);
  let isEscaped = false;
  dialog.addEventListener("cancel", (event) => {
    isEscaped = !event.defaultPrevented;
  });
  dialog.addEventListener("close", () => {
    window.removeEventListener("beforeunload", warn);
    if ((isEscaped || dialog.returnValue === INTERRUPTED) && isEdited())
      interrupted.set(
        key,
        areas.map(({ value }) => value),
      );
  });
}

/** Mark the control that a refusal concerns. The cure may be an edit of any field of its form.
 * @type {(control: HTMLElement, form: HTMLElement) => void} */
function markUntilEdit(control, form) {
  control.setAttribute("aria-invalid", "true");
  form.addEventListener("input", () => control.removeAttribute("aria-invalid"), {
    once: true,
    capture: true,
  });
}

/** Show a form, and return the result of `send`; null if it was cancelled.
 * The form stays open during the request, after a refusal, and if `send` returns null.
 * @template T
 * @param {ParentNode} parent
 * @param {{title: string, text?: string, content: (Node | string)[], action: string | Text, send: (dialog: HTMLDialogElement) => Promise<T | null>}} form
 * @returns {Promise<T | null>} */
export async function showForm(parent, { title, text, content, action, send }) {
  const error = el("p", { class: "bad lines", role: "alert" });
  const progress = el("span", { class: "muted", role: "status" });
  const form = el("form");
  const actions = [el("button", { class: "primary" }, action)];
  // The second click of a double click would confirm a question or a preview that the first has brought up.
  actions[0].addEventListener("click", (event) => event.detail > 1 && event.preventDefault());
  const { dialog, exit, closed } = openDialog(parent, {
    title,
    text,
    form,
    content: [...content, error],
    actions,
  });
  exit.before(progress);
  dialog.addEventListener("cancel", (event) => exit.disabled && event.preventDefault());
  keepTexts(dialog, title);
  /** @type {Promise<T | null>} */
  let sending = Promise.resolve(null);
  const submit = async () => {
    exit.disabled = true;
    error.textContent = "";
    progress.textContent = "Please wait…";
    try {
      const result = await send(dialog);
      if (result !== null) dialog.close();
      return result;
    } catch (refusal) {
      error.textContent = formatError(refusal);
      const name = refusal instanceof GatewayError && refusal.path.split(".").at(-1);
      const control = name ? form.elements.namedItem(name) : null;
      if (control instanceof HTMLInputElement) markUntilEdit(control, form);
      return null;
    } finally {
      exit.disabled = false;
      progress.textContent = "";
    }
  };
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    if (!exit.disabled) sending = submit();
  });
  await closed;
  return sending; // the browser's Back button may have closed the dialog during the request
}

/** Show the gateway's preview of a change, and make the change if the teacher confirms. `send` adds its fields.
 * @type {(parent: ParentNode, form: {title: string, text?: string, action: string}, send: (fields?: object) => Promise<any>) => Promise<unknown>} */
export async function confirmChange(parent, form, send) {
  const preview = await send({ dry_run: true });
  const content = [el("div", { id: "preview" }, ...drawPreview(preview))];
  return showForm(parent, { text: preview.description, ...form, content, send: () => send() });
}

/** Show a dialog that only has to be closed.
 * @type {(parent: ParentNode, title: string, ...content: (Node | string)[]) => Promise<void>} */
export async function showMessage(parent, title, ...content) {
  await openDialog(parent, { title, form: el("form", { method: "dialog" }), content, leave: "Close" }).closed;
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
export const readFields = (fields) => Object.fromEntries(fields.map(({ name, read }) => [name, read()]));

/** Edit some fields of a record, and send those that were changed; see `showForm`.
 * A preview that has warnings or changed grades is shown first, and the next click saves.
 * @template T
 * @param {ParentNode} parent
 * @param {Form<T>} form
 * @returns {Promise<T | null>} */
export function editFields(parent, { title, text, fields, notes = [], save, preview }) {
  const initial = fields.map(({ control }) => control.value);
  const effects = el("div", { id: "preview", role: "status" });
  const action = new Text("Save");
  /** The changes whose preview is shown, as JSON. */
  let previewed = "";
  /** @type {(key: string, parts: HTMLElement[]) => void} */
  const showPreview = (key, parts) => {
    previewed = key;
    effects.replaceChildren(...parts);
    action.data = parts.length ? "Save anyway" : "Save";
  };
  /** @param {HTMLDialogElement} dialog */
  const send = async (dialog) => {
    const changed = fields.filter(({ control }, index) => control.value !== initial[index]);
    if (!changed.length) {
      dialog.close();
      return null;
    }
    const changes = readFields([...changed, ...notes]);
    const key = JSON.stringify(changes);
    if (preview && key !== previewed) {
      showPreview(key, drawPreview(await preview(changes)));
      action.parentElement?.scrollIntoView({ block: "nearest" });
      if (effects.hasChildNodes() || !dialog.open) return null;
    }
    return save(changes);
  };
  const content = [...fields, ...notes].map(drawField);
  for (const field of content) field.addEventListener("input", () => showPreview("", []));
  return showForm(parent, { title, text, content: [...content, effects], action, send });
}

/** Wait for a dialog. Refresh the page, and if it has stored something, show `success` or else the dialog's text.
 * @type {(page: TeacherPage, notice: import("./dialogs.js").Notice, dialog: Promise<unknown>, success?: string) => Promise<void>} */
export async function finishChange(page, notice, dialog, success) {
  notice.clear();
  try {
    const stored = await dialog;
    await page.refresh();
    if (stored && success !== "") notice.show(success ?? String(stored));
  } catch (error) {
    notice.show(formatError(error), { error: true });
  }
}
