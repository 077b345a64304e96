// The keyboard of the windows. A hidden text area has the focus, since only such an element gets composed
// text, pasted text and an on-screen keyboard.

import { el, VERBATIM } from "./dom.js";
import { CTRL, findKey, findLocation, modifiersOf, translateKey } from "./windows-keys.js";

export const LEAVE_HINT = "Shift+Esc leaves the windows";

/** An on-screen keyboard reports Backspace only if there is something to delete. */
const FILLER = " ";
/** The longest text of one event. */
const TEXT_CHUNK = /.{1,64}/gsu;
const PASTE_MAX = 10_000;
const ZOOM_KEYS = ["+", "=", "-", "0"];

/** @type {(key: JavaKey, letters: string) => boolean} */
const isShortcut = ({ key, modifiers }, letters) =>
  modifiers === CTRL && letters.includes(String.fromCharCode(key));

export class Keyboard {
  element = el("textarea", {
    id: "window-keys",
    tabindex: -1,
    rows: 1,
    "aria-label": `Keyboard of the program. ${LEAVE_HINT}`,
    inputmode: "none",
    ...VERBATIM,
    autocorrect: "off",
  });
  #hooks;
  /** The keys that are down, by their positions.
   * @type {Map<string, JavaKey>} */
  #held = new Map();
  /** The content of the text area that the program already has. */
  #sent = FILLER;
  #editsText = false;
  /** @type {"physical" | "on-screen"} */
  #device = "physical";
  /** The program's clipboard is its own. Ctrl+V uses the one to which the user can have copied last.
   * @type {"browser" | "program"} */
  #clipboard = "browser";

  /** @param {{send: (event: Omit<WindowEvent, "window">) => void, leave: () => void, warn: (text: string) => void}} hooks */
  constructor(hooks) {
    this.#hooks = hooks;
    const { element } = this;
    element.addEventListener("keydown", (event) => this.#press(event));
    element.addEventListener("keyup", (event) => this.#release(event.code, modifiersOf(event)));
    element.addEventListener("paste", (event) => this.#paste(event));
    element.addEventListener("input", (event) =>
      this.#readText(event instanceof InputEvent && event.isComposing),
    );
    element.addEventListener("compositionend", () => this.#readText(false));
    element.addEventListener("blur", () => {
      for (const code of this.#held.keys()) this.#release(code, 0);
      this.#clipboard = "browser";
    });
  }

  get focused() {
    return /** @type {ShadowRoot} */ (this.element.getRootNode()).activeElement === this.element;
  }

  /** @param {"physical" | "on-screen"} device */
  focus(device = this.#device) {
    this.#device = device;
    this.element.focus({ preventScroll: true });
    this.#resetText();
  }

  /** Follow the program's focus: a text component gets the on-screen keyboard and the browser's clipboard.
   * @param {boolean} editsText */
  follow(editsText) {
    if (editsText === this.#editsText) return;
    this.#editsText = editsText;
    this.element.inputMode = editsText ? "text" : "none";
  }

  /** Open the on-screen keyboard. Some browsers do so only for a new focus during a tap. */
  openOnScreen() {
    this.element.blur();
    this.element.inputMode = "text";
    this.focus("on-screen");
  }

  /** Open the on-screen keyboard at the end of a tap, if the program edits text. */
  finishTap() {
    if (this.#device === "on-screen" && this.#editsText) this.openOnScreen();
  }

  /** @param {KeyboardEvent} event */
  #press(event) {
    event.stopPropagation(); // the page's own shortcuts
    const key = translateKey(event);
    if (!key) return;
    if (isShortcut(key, "V") && this.#editsText && this.#clipboard === "browser") return;
    if (isShortcut(key, "CX")) this.#clipboard = "program";
    if (!(key.modifiers & CTRL && ZOOM_KEYS.includes(event.key))) event.preventDefault();
    if (event.key === "Escape" && event.shiftKey) {
      this.#hooks.leave();
      return;
    }
    key.location = findLocation(event);
    this.#held.set(event.code, key);
    this.#hooks.send({ kind: "key_down", ...key });
    // macOS reports no release of other keys while Command is down.
    if (event.metaKey && event.key !== "Meta") this.#release(event.code, key.modifiers);
  }

  /** @type {(code: string, modifiers: number) => void} */
  #release(code, modifiers) {
    const key = this.#held.get(code);
    this.#held.delete(code);
    if (key) this.#hooks.send({ kind: "key_up", ...key, modifiers });
  }

  /** @param {ClipboardEvent} event */
  #paste(event) {
    event.preventDefault();
    this.#insert(event.clipboardData?.getData("text").replace(/\r\n?/g, "\n") ?? "");
  }

  /** @param {string} text */
  #insert(text) {
    if (text.length > PASTE_MAX) {
      this.#hooks.warn(`Nothing was pasted: a window takes up to ${PASTE_MAX} characters at once.`);
      return;
    }
    // The gateway refuses JSON with half of a surrogate pair.
    for (const chunk of text.replace(/\p{Cs}/gu, "\ufffd").match(TEXT_CHUNK) ?? [])
      this.#hooks.send({ kind: "text", text: chunk });
  }

  /** @param {string} character */
  #type(character) {
    const key = findKey(character);
    this.#hooks.send({ kind: "key_down", ...key });
    this.#hooks.send({ kind: "key_up", ...key });
  }

  /** Send the change of the text area. On-screen keyboards compose every word, so their letters can't wait.
   * @param {boolean} isComposing */
  #readText(isComposing) {
    if (isComposing && this.#device === "physical") {
      this.element.classList.add("composing");
      return;
    }
    const before = [...this.#sent];
    const after = [...this.element.value];
    let common = 0;
    while (common < before.length && before[common] === after[common]) common += 1;
    for (const _deleted of before.slice(common)) this.#type("\b");
    const added = after.slice(common).join("");
    if (findKey(added).key) this.#type(added);
    else this.#insert(added);
    this.#sent = this.element.value;
    if (!isComposing) this.#resetText();
  }

  #resetText() {
    this.element.classList.remove("composing");
    this.element.value = FILLER;
    this.#sent = FILLER;
  }
}
