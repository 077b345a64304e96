// One window: its picture, its title bar and borders, and its button in the task bar.

import { button, el, iconButton } from "./dom.js";
import { clamp, hasTitleBar, SCREEN, TITLE_HEIGHT } from "./windows-layout.js";
import { followDrags, Pointer } from "./windows-pointer.js";

/** CSS cursors by the types of `java.awt.Cursor`. */
const CURSORS = [
  ...["default", "crosshair", "text", "wait"],
  ...["sw", "se", "nw", "ne", "n", "s", "w", "e"].map((side) => `${side}-resize`),
  ...["pointer", "move"],
];
/** These limits are those of cluster/wire/windows.py. */
const SIDE_MAX = 2048;
const COORDINATE_MAX = 32767;
const RESIZED_SIDE_MIN = 40;

/**
 * @typedef {object} ViewHooks
 * @property {(event: WindowEvent) => void} send
 * @property {(view: WindowView, event?: PointerEvent) => void} activate
 * @property {(view: WindowView, corner: WindowPoint) => void} pin
 * @property {(event: MouseEvent) => WindowView | undefined} findPopup
 * @property {() => WindowSize} measureRoom
 * @property {() => boolean} takesWheel
 */

export class WindowView {
  /** @type {WindowPlace} */
  place = { x: 0, y: 0, width: 0, height: 0, scale: 1 };
  /** The size that a maximised frame was last given. Its minimum size may keep it larger.
   * @type {WindowSize} */
  #offered = SCREEN;
  #hooks;
  #pointer;
  #canvas = el("canvas", { role: "img", "aria-label": "Picture of the window" });
  #title = el("span", { class: "window-title", dir: "auto" });
  #closeButton = iconButton("close", "Close", () => this.#send({ kind: "close" }));
  #titleBar = el("div", { class: "title-bar" }, this.#title, this.#closeButton);
  element = el("div", { class: "window", role: "group" }, this.#titleBar, this.#canvas);
  taskButton = button({ class: "plain" }, () => this.#hooks.activate(this));

  /**
   * @param {ProgramWindow} state
   * @param {ViewHooks} hooks
   */
  constructor(state, hooks) {
    this.state = state;
    this.#hooks = hooks;
    this.#titleBar.style.height = `${TITLE_HEIGHT}px`;
    // In the capture phase, a window gets the focus before it gets the click.
    this.element.addEventListener("pointerdown", (event) => hooks.activate(this, event), true);
    this.#pointer = new Pointer(this.#canvas, {
      send: (event) => this.#send(event),
      locate: (event, isDragged = false) => this.#locate(event, isDragged),
      takesWheel: hooks.takesWheel,
    });
    followDrags(this.#title, () => this.#beginMove());
    for (const edge of ["right", "bottom", "corner"]) {
      const handle = el("div", { class: "window-edge", "data-edge": edge });
      followDrags(handle, () => this.#beginResize(edge));
      this.element.append(handle);
    }
  }

  get name() {
    return this.state.title.trim() || { frame: "Window", dialog: "Dialog", popup: "Popup" }[this.state.kind];
  }

  /** @type {(state: ProgramWindow, level: number) => void} */
  update(state, level) {
    this.state = state;
    if (!state.maximized) this.#offered = SCREEN;
    const { element, name } = this;
    // An assignment erases the canvas, even if the size stays the same.
    if (this.#canvas.width !== state.width) this.#canvas.width = state.width;
    if (this.#canvas.height !== state.height) this.#canvas.height = state.height;
    this.#canvas.style.cursor = CURSORS[state.blocked ? 0 : state.cursor];
    element.style.zIndex = String(level);
    element.dataset.kind = state.kind;
    element.setAttribute("aria-label", name);
    element.classList.toggle("decorated", hasTitleBar(state));
    for (const flag of /** @type {const} */ (["resizable", "focused", "blocked", "maximized"]))
      element.classList.toggle(flag, Boolean(state[flag]));
    this.#title.textContent = state.title;
    this.#closeButton.setAttribute("aria-label", `Close ${name}`);
    this.#closeButton.disabled = state.blocked;
    this.taskButton.textContent = name;
    this.taskButton.hidden = state.kind === "popup";
    this.taskButton.disabled = state.blocked;
    this.taskButton.setAttribute("aria-current", String(state.focused));
  }

  /** @param {DecodedPatch} patch */
  paint({ image, x, y }) {
    this.#canvas.getContext("2d", { alpha: false })?.drawImage(image, x, y);
  }

  /** @param {WindowPlace} place */
  moveTo(place) {
    this.place = place;
    Object.assign(this.element.style, {
      left: `${place.x}px`,
      top: `${place.y}px`,
      width: `${place.width}px`,
    });
    this.#canvas.style.width = `${this.state.width * place.scale}px`;
  }

  /** Resize a maximised frame, also behind a modal dialog.
   * @param {WindowSize} size */
  offerSize(size) {
    if (size.width === this.#offered.width && size.height === this.#offered.height) return;
    this.#offered = size;
    this.#hooks.send({ kind: "resize", window: this.state.id, x: size.width, y: size.height });
  }

  /** @param {MouseEvent} event */
  contains({ clientX, clientY }) {
    const { left, right, top, bottom } = this.#canvas.getBoundingClientRect();
    return left <= clientX && clientX < right && top <= clientY && clientY < bottom;
  }

  freeze() {
    this.#closeButton.disabled = true;
    this.taskButton.disabled = false;
  }

  remove() {
    this.#pointer.release();
    this.element.remove();
    this.taskButton.remove();
  }

  /** A press may open a modal dialog, so a blocked window still gets releases.
   * @param {Omit<WindowEvent, "window">} event */
  #send(event) {
    if (!this.state.blocked || event.kind === "mouse_up")
      this.#hooks.send({ ...event, window: this.state.id });
  }

  /** A drag into a menu must reach the item under the pointer, even if the menu was shifted to fit.
   * The click that has opened the menu must not.
   * @type {(event: MouseEvent, isDragged: boolean) => WindowPoint} */
  #locate(event, isDragged) {
    const under = (isDragged && this.#hooks.findPopup(event)) || this;
    const { left, top, width } = under.#canvas.getBoundingClientRect();
    const scale = width / under.state.width || 1;
    /** @type {(distance: number, axis: "x" | "y") => number} */
    const convert = (distance, axis) =>
      clamp(
        Math.floor(distance / scale) + under.state[axis] - this.state[axis],
        -COORDINATE_MAX,
        COORDINATE_MAX,
      );
    return { x: convert(event.clientX - left, "x"), y: convert(event.clientY - top, "y") };
  }

  /** @returns {(distance: WindowPoint) => void} */
  #beginMove() {
    const { place, state } = this;
    return ({ x, y }) => {
      this.#hooks.pin(this, { x: place.x + x, y: place.y + y });
      // Swing keeps menus on its screen, so their window must stay there too.
      this.#send({
        kind: "move",
        x: clamp(state.x + this.place.x - place.x, 0, SCREEN.width - state.width),
        y: clamp(state.y + this.place.y - place.y, 0, SCREEN.height - state.height),
      });
    };
  }

  /** @type {(edge: string) => (distance: WindowPoint) => void} */
  #beginResize(edge) {
    const { place, state } = this;
    const room = this.#hooks.measureRoom();
    /** @type {(side: "width" | "height", distance: number) => number} */
    const stretch = (side, distance) => {
      const growth = Math.min(distance, room[side] - place[side]) / place.scale;
      return clamp(Math.round(state[side] + growth), RESIZED_SIDE_MIN, SIDE_MAX);
    };
    return ({ x, y }) => {
      this.#hooks.pin(this, place);
      this.#send({
        kind: "resize",
        x: edge === "bottom" ? state.width : stretch("width", x),
        y: edge === "right" ? state.height : stretch("height", y),
      });
    };
  }
}
