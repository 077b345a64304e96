// Dialogs, menus and notices.

import { button, el, icon, iconButton, VERBATIM } from "./dom.js";

/** Pixels. With less room below its button, a menu covers the button. */
const MENU_HEIGHT_MIN = 140;

/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} text
 * @property {string} label
 * @property {string} confirm
 * @property {string} [value]
 * @property {string} [type]
 * @property {(value: string) => string} [check] returns what is wrong with a value
 */

/**
 * @typedef {object} DialogParts
 * @property {string} title
 * @property {string} [text] describes the dialog, also for screen readers
 * @property {string} [id]
 * @property {(Node | string)[]} [content]
 * @property {string} [leave] the label of the button that only closes it
 * @property {HTMLElement[]} [actions] follow that button
 * @property {HTMLFormElement} [form] gets the content and the buttons
 */

/** Show a modal dialog. `closed` tells whether it has ended with the value `confirmed`.
 * @type {(parent: ParentNode, parts: DialogParts) => {dialog: HTMLDialogElement, exit: HTMLButtonElement, closed: Promise<boolean>}} */
export function openDialog(parent, { title, text, id, content = [], leave = "Cancel", actions = [], form }) {
  const textId = `${id ?? "dialog"}-text`; // a dialog with an id may open another one
  const dialog = el("dialog", { id: id ?? false, "aria-label": title, "aria-describedby": !!text && textId });
  dialog.append(el("h2", {}, title), text ? el("p", { id: textId }, text) : "", form ?? "");
  const exit = button({}, () => dialog.close(), leave);
  (form ?? dialog).append(...content, el("div", { class: "actions" }, exit, ...actions));
  parent.append(dialog);
  dialog.showModal();
  if (!dialog.querySelector("input:focus, textarea:focus")) {
    dialog.tabIndex = -1;
    dialog.focus(); // Orca says nothing if a button gets the first focus
  }
  const closed = new Promise((resolve) => dialog.addEventListener("close", () => resolve(dialog.remove())));
  return { dialog, exit, closed: closed.then(() => dialog.returnValue === "confirmed") };
}

/** Ask for one line of text; null if the user cancels.
 * @type {(parent: ParentNode, question: Question) => Promise<string | null>} */
export async function ask(parent, { title, text, label, confirm, value = "", type = "text", check }) {
  const input = el("input", { type, value, ...VERBATIM });
  const error = el("p", { class: "bad", role: "alert" });
  const submit = () => {
    error.textContent = check?.(input.value.trim()) ?? "";
    if (!error.textContent) dialog.close("confirmed");
  };
  const content = [el("label", {}, label, input), error];
  const { dialog, closed } = openDialog(parent, {
    title,
    text,
    content,
    actions: [button({ class: "primary" }, submit, confirm)],
  });
  dialog.addEventListener("keydown", (event) => {
    event.stopPropagation();
    if (event.isComposing || event.keyCode === 229) return; // Safari ends a composition with this code
    if (event.key !== "Enter" || event.target !== input) return;
    event.preventDefault(); // or it would press the button that gets the focus back
    submit();
  });
  input.setSelectionRange(
    value.lastIndexOf("/") + 1,
    value.includes(".") ? value.lastIndexOf(".") : value.length,
  );
  return (await closed) ? input.value.trim() : null;
}

/** Ask whether to do something that can't be undone.
 * @type {(parent: ParentNode, title: string, text: string, action: string) => Promise<boolean>} */
export function confirm(parent, title, text, action) {
  const yes = button({ class: "primary" }, () => dialog.close("confirmed"), action);
  const { dialog, closed } = openDialog(parent, { title, text, actions: [yes] });
  return closed;
}

/** Lets a button open a list, which `draw` fills first. Returns the function that closes it.
 * @typedef {(opener: HTMLButtonElement, list: HTMLElement, draw: () => void) => () => void} ListOpener */

/** @type {ListOpener} */
function attachPopover(opener, list, draw) {
  opener.popoverTargetElement = list;
  list.addEventListener("beforetoggle", ({ newState }) => {
    if (newState === "open") draw();
    else if (list.matches(":focus-within")) opener.focus(); // in a shadow root, the browser drops the focus
  });
  return () => list.hidePopover();
}

/** For browsers before Safari 17 and Firefox 125.
 * @type {ListOpener} */
function imitatePopover(opener, list, draw) {
  /** @param {Event} event */
  const dismiss = (event) => {
    const isOutside = !event.composedPath().some((target) => target === list || target === opener);
    if (event instanceof KeyboardEvent ? event.key === "Escape" : isOutside) setOpen(false);
  };
  /** @param {boolean} isOpen */
  const setOpen = (isOpen) => {
    if (list.matches(":focus-within")) opener.focus();
    if (isOpen) draw();
    list.hidden = !isOpen;
    opener.setAttribute("aria-expanded", String(isOpen));
    for (const name of ["pointerdown", "keydown"]) {
      if (isOpen) document.addEventListener(name, dismiss, true);
      else document.removeEventListener(name, dismiss, true);
    }
  };
  list.removeAttribute("popover");
  opener.addEventListener("click", () => setOpen(Boolean(list.hidden)));
  setOpen(false);
  return () => setOpen(false);
}

/** Make a button that opens a list of actions; `listItems` is called each time.
 * @type {(label: string, listItems: () => [string, () => unknown][]) => HTMLElement} */
export function menu(label, listItems) {
  const list = el("div", { class: "menu", popover: "auto" });
  // Browsers without popovers lack these defaults.
  Object.assign(list.style, { position: "fixed", zIndex: 999, overflow: "auto" });
  const opener = el("button", { type: "button", class: "plain" }, label, icon("down"));
  const draw = () => {
    const items = listItems().map(([text, action]) =>
      button(
        { class: "plain" },
        () => {
          close();
          action();
        },
        text,
      ),
    );
    list.replaceChildren(...items);
    const { left, bottom } = opener.getBoundingClientRect();
    const top = Math.max(0, Math.min(bottom + 4, innerHeight - MENU_HEIGHT_MIN));
    list.style.top = `${top}px`;
    list.style.maxHeight = `calc(100dvh - ${top + 4}px)`;
    list.style.left = `min(${left}px, 100vw - 17em)`;
  };
  const close = ("popover" in HTMLElement.prototype ? attachPopover : imitatePopover)(opener, list, draw);
  const wrapper = el("div", {}, opener, list);
  wrapper.addEventListener("keydown", (event) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step || !list.offsetHeight) return;
    event.preventDefault();
    const items = [...list.querySelectorAll("button")];
    const current = items.findIndex((item) => item.matches(":focus"));
    items.at((current < 0 ? Math.min(step, 0) : current + step) % items.length)?.focus();
  });
  return wrapper;
}

/** A line with a message, which stays until it is dismissed or replaced. */
export class Notice {
  element = el("div", { id: "notice", role: "status" });
  /** Where the focus was before it came to a button of the notice.
   * @type {EventTarget | null} */
  #origin = null;

  constructor() {
    this.element.addEventListener("focusin", ({ relatedTarget }) => {
      if (!(relatedTarget instanceof Node && this.element.contains(relatedTarget)))
        this.#origin = relatedTarget;
    });
  }

  /** @type {(text: string, options?: {error?: boolean, action?: [string, () => unknown]}) => void} */
  show(text, { error = false, action } = {}) {
    this.element.className = error ? "error" : "";
    const actions = action
      ? [
          button(
            {},
            () => {
              this.clear();
              action[1]();
            },
            action[0],
          ),
        ]
      : [];
    this.#releaseFocus();
    this.element.replaceChildren(
      el("span", {}, text),
      ...actions,
      iconButton("close", "Dismiss", () => this.clear()),
    );
  }

  clear() {
    this.#releaseFocus();
    this.element.replaceChildren();
  }

  /** Give the focus back before its button goes. If its origin has gone too, the toolbar gets it. */
  #releaseFocus() {
    const root = /** @type {ParentNode} */ (this.element.getRootNode());
    for (const target of [this.#origin, ...root.querySelectorAll("#toolbar button, #views button")]) {
      if (!this.element.matches(":focus-within")) return;
      if (target instanceof HTMLElement) target.focus({ preventScroll: true });
    }
  }
}
