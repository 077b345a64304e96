// The desktop above the console: a program's windows, their task bar, and the keyboard's focus.

import { button, el, icon, iconButton } from "./dom.js";
import { fromBase64 } from "./text.js";
import { Keyboard, LEAVE_HINT } from "./windows-keyboard.js";
import { followsRoom, measureHeight, measureMaximized, placeWindows, SCREEN } from "./windows-layout.js";
import { Outbox } from "./windows-outbox.js";
import { WindowView } from "./windows-view.js";

/** A bitmap needs no URL, which the content security policy would have to allow.
 * @type {(patch: WindowPatch) => Promise<DecodedPatch>} */
export const decodePatch = async ({ png, ...place }) => ({
  ...place,
  image: await createImageBitmap(new Blob([fromBase64(png)], { type: "image/png" })),
});

export class Desktop {
  #host;
  #outbox;
  /** @type {"untouched" | "used" | "ended"} */
  #state = "untouched";
  /** From back to front.
   * @type {WindowView[]} */
  #views = [];
  /** The last list of windows as JSON. Most frames change only pictures. */
  #listed = "";
  /** @type {Map<number, WindowPoint>} */
  #pinned = new Map();
  /** An embedded desktop only grows, so that the page does not jump with each dialog. */
  #height = 0;
  #keyboard = new Keyboard({
    send: (event) => this.#sendKey(event),
    leave: () => this.#leave(),
    warn: (text) => this.#host.warn(text),
  });
  #room = el("div", { id: "window-room" }, this.#keyboard.element);
  #tasks = el("div", { id: "window-tasks" });
  #note = el("span", { id: "window-note" }, LEAVE_HINT);
  #consoleButton = iconButton("console", "Enlarge the console", () => {
    this.#consoleButton.setAttribute("aria-pressed", String(this.#element.classList.toggle("tall-console")));
  });
  #scale = el("span", { id: "window-scale" });
  /** A program that draws for the screen's size is cut off in a smaller frame. */
  #zoomButton = button(
    {
      class: "plain",
      "aria-pressed": "false",
      title: "Give the maximised window its whole screen, scaled down",
    },
    () => {
      this.#zoomButton.setAttribute("aria-pressed", String(!this.#isZoomedOut));
      this.#keyboard.focus();
      this.#arrange();
    },
    "Zoom out",
  );
  #enlargeLabel = el("span");
  #enlargeButton = button(
    { id: "enlarge", class: "plain" },
    () => this.#enlarge(!this.#isLarge),
    icon("enlarge"),
    this.#enlargeLabel,
  );
  /** @type {HTMLElement} */
  #element = el(
    "div",
    { id: "desktop", role: "group", "aria-label": "Windows of the program" },
    this.#room,
    el(
      "div",
      { id: "task-bar" },
      this.#tasks,
      this.#note,
      button({ id: "on-screen-keys", class: "plain" }, () => this.#keyboard.openOnScreen(), "Keyboard"),
      this.#consoleButton,
      this.#zoomButton,
      this.#scale,
      this.#enlargeButton,
    ),
  );
  #observer = new ResizeObserver(() => requestAnimationFrame(() => this.#arrange()));

  /** @param {WindowsHost} host */
  constructor(host) {
    this.#host = host;
    this.#outbox = new Outbox(host.send);
    // A press would take the focus from the keyboard's text area.
    this.#room.addEventListener("mousedown", (event) => event.preventDefault());
    this.#room.addEventListener("click", ({ target }) => {
      if (target instanceof HTMLCanvasElement) this.#keyboard.finishTap();
    });
    this.#room.addEventListener("contextmenu", (event) => {
      if (this.#state !== "ended") event.preventDefault();
    });
    this.#element.addEventListener("focusout", ({ relatedTarget }) => {
      if (relatedTarget instanceof Node && !this.#element.contains(relatedTarget)) this.#enlarge(false);
    });
    this.#enlarge(false);
    this.#consoleButton.setAttribute("aria-pressed", "false");
    host.console.before(this.#element);
    this.#observer.observe(this.#room);
  }

  get inUse() {
    return this.#state === "used" && this.#keyboard.focused && this.#views.length > 0;
  }

  get #isLarge() {
    return this.#element.classList.contains("large");
  }

  get #isZoomedOut() {
    return this.#zoomButton.getAttribute("aria-pressed") === "true";
  }

  /** The window that gets the keys. */
  get #active() {
    const usable = this.#views.filter(({ state }) => !state.blocked);
    return usable.find(({ state }) => state.focused) ?? usable.at(-1);
  }

  /** @type {(windows: ProgramWindow[], patches: DecodedPatch[]) => void} */
  draw(windows, patches) {
    const isFirst = !this.#listed;
    const listed = JSON.stringify(windows);
    if (listed !== this.#listed) this.#updateViews(windows);
    this.#listed = listed;
    for (const patch of patches) this.#findView(patch.window)?.paint(patch);
    if (isFirst) this.#open();
  }

  /** Stop taking input. The pictures can still be moved, raised and saved. */
  freeze() {
    if (!this.#views.length) {
      this.remove();
      return;
    }
    this.#end();
    this.#element.classList.add("ended");
    this.#note.textContent = "The program has ended";
    for (const view of this.#views) view.freeze();
    this.#offerRoom();
  }

  remove() {
    this.#end();
    this.#observer.disconnect();
    this.#element.remove();
  }

  #end() {
    this.#state = "ended";
    this.#outbox.close();
    this.#enlarge(false);
    if (this.#element.matches(":focus-within")) this.#host.console.focus({ preventScroll: true });
  }

  #open() {
    this.#host.reveal(`The window ${this.#active?.name ?? ""} has opened.`);
    this.#arrange();
    if (!this.#host.mayTakeFocus()) return;
    this.#element.scrollIntoView({ block: "nearest" });
    // An on-screen keyboard would cover the window before the user has seen it.
    if (!matchMedia("(pointer: coarse)").matches) this.#keyboard.focus();
  }

  /** @param {number} id */
  #findView(id) {
    return this.#views.find(({ state }) => state.id === id);
  }

  /** @param {ProgramWindow[]} windows */
  #updateViews(windows) {
    const control = this.#element.querySelector("button:focus");
    const views = windows.map((state) => this.#findView(state.id) ?? this.#createView(state));
    for (const view of this.#views.filter((each) => !views.includes(each))) {
      view.remove();
      this.#pinned.delete(view.state.id);
    }
    this.#views = views;
    for (const [level, view] of views.entries()) view.update(windows[level], level);
    if (control && (!control.isConnected || control.matches(":disabled"))) this.#keyboard.focus();
    this.#keyboard.follow(windows.some((each) => each.text_input));
    this.#arrange();
  }

  /** @param {ProgramWindow} state */
  #createView(state) {
    const view = new WindowView(state, {
      send: (event) => this.#outbox.add(event),
      activate: (chosen, event) => this.#activate(chosen, event),
      pin: (moved, corner) => this.#pin(moved, corner),
      findPopup: (event) =>
        this.#views.findLast((each) => each.state.kind === "popup" && each.contains(event)),
      measureRoom: () => this.#measureRoom(),
      takesWheel: () => this.inUse,
    });
    this.#room.append(view.element);
    this.#tasks.append(view.taskButton);
    return view;
  }

  #measureRoom() {
    return { width: this.#room.clientWidth, height: this.#room.clientHeight };
  }

  #arrange() {
    if (!this.#room.clientWidth) return; // the output is collapsed
    const windows = this.#views.map(({ state }) => state);
    if (!this.#isLarge) {
      this.#height = Math.max(this.#height, measureHeight(windows, this.#room.clientWidth));
      this.#room.style.setProperty("--needed-height", `${Math.ceil(this.#height)}px`);
    }
    for (const [id, place] of placeWindows(windows, this.#measureRoom(), this.#pinned))
      this.#findView(id)?.moveTo(place);
    this.#offerRoom();
  }

  /** Give maximised frames the room, and point to the larger desktop if a window would gain from it. */
  #offerRoom() {
    const isLive = this.#state !== "ended";
    const maximized = this.#views.filter(({ state }) => isLive && followsRoom(state));
    for (const view of maximized)
      view.offerSize(this.#isZoomedOut ? SCREEN : measureMaximized(view.state, this.#measureRoom()));
    this.#zoomButton.hidden = !maximized.length;
    const windows = this.#views.filter(({ state }) => state.kind !== "popup");
    const percent = Math.round(100 * Math.min(1, ...windows.map(({ place }) => place.scale)));
    this.#scale.textContent = percent < 100 ? `Shown at ${percent}%` : "";
    const lacksRoom = percent < 100 || maximized.length > 0;
    this.#enlargeButton.className = isLive && lacksRoom && !this.#isLarge ? "primary" : "plain";
  }

  /** The other windows are pinned too, or they would follow the one that moves.
   * @type {(moved: WindowView, corner: WindowPoint) => void} */
  #pin(moved, corner) {
    for (const { state, place } of this.#views) if (state.kind !== "popup") this.#pinned.set(state.id, place);
    this.#pinned.set(moved.state.id, corner);
    this.#arrange();
  }

  /** @type {(view: WindowView, event?: PointerEvent) => void} */
  #activate(view, event) {
    if (this.#state === "ended") {
      this.#views = [...this.#views.filter((each) => each !== view), view];
      for (const [level, { element }] of this.#views.entries()) element.style.zIndex = String(level);
      return;
    }
    this.#state = "used";
    if (event) this.#moveKeyboard(event);
    this.#keyboard.focus(event && (event.pointerType === "mouse" ? "physical" : "on-screen"));
    const { id, kind, focused, blocked } = view.state;
    const isInside = event?.target instanceof HTMLCanvasElement;
    if (!blocked && kind !== "popup" && !(focused && isInside))
      this.#outbox.add({ kind: "focus", window: id });
  }

  /** A browser shows an input method's choices at the text area, and keeps it above the on-screen keyboard.
   * @param {PointerEvent} event */
  #moveKeyboard({ clientX, clientY }) {
    const { left, top } = this.#room.getBoundingClientRect();
    Object.assign(this.#keyboard.element.style, { left: `${clientX - left}px`, top: `${clientY - top}px` });
  }

  /** @param {Omit<WindowEvent, "window">} event */
  #sendKey(event) {
    if (this.#state === "untouched") this.#state = "used";
    if (this.#active) this.#outbox.add({ ...event, window: this.#active.state.id });
  }

  #leave() {
    const task = this.#active?.taskButton;
    (task && !task.hidden ? task : this.#enlargeButton).focus();
  }

  /** A popover covers the page whatever its styles are. Full screen would keep Esc from the program.
   * @param {boolean} large */
  #enlarge(large) {
    this.#enlargeLabel.textContent = large ? "Back to the code" : "Fill the page";
    if (large === this.#isLarge) return;
    this.#element.classList.toggle("large", large);
    this.#element.popover = large ? "manual" : null;
    if (large) this.#element.showPopover?.(); // without popovers, the class covers most pages
    if (large && this.#state !== "ended") this.#keyboard.focus();
    this.#pinned.clear();
    this.#arrange();
  }
}
