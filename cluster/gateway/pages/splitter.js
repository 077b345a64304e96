// The handles between panes, moved by pointer or by arrow keys.

import { el } from "./dom.js";

const [MIN, MAX, STEP] = [25, 80, 5];
/** The editor's width after an event `widen-output`, with which a diagram asks for room. */
const NARROW = 42;

/** @param {number} percent */
const clamp = (percent) => Math.min(MAX, Math.max(MIN, percent));

/**
 * @param {import("./dom.js").Attributes} attributes
 * @param {Record<string, number>} steps by key
 * @param {(event: PointerEvent) => number} locate returns the percentage at the pointer
 * @param {(percent: number) => void} move
 */
function drawHandle(attributes, steps, locate, move) {
  const range = { "aria-valuemin": MIN, "aria-valuemax": MAX, "aria-valuenow": MIN };
  const handle = el("div", { role: "separator", tabindex: 0, ...range, ...attributes });
  handle.addEventListener("pointerdown", (event) => {
    event.preventDefault();
    handle.setPointerCapture(event.pointerId);
  });
  handle.addEventListener("pointermove", (event) => {
    if (handle.hasPointerCapture(event.pointerId)) move(clamp(locate(event)));
  });
  handle.addEventListener("keydown", (event) => {
    if (!steps[event.key]) return;
    event.preventDefault(); // or the page around a frame would scroll
    move(clamp(Number(handle.getAttribute("aria-valuenow")) + steps[event.key]));
  });
  return handle;
}

/** @param {HTMLElement} panes the grid whose first column has the width `--split` */
export function splitter(panes, label = "Width of the editor", initial = 60) {
  /** @param {PointerEvent} event */
  const locate = ({ clientX }) => (100 * (clientX - panes.getBoundingClientRect().left)) / panes.offsetWidth;
  /** @param {number} percent */
  const move = (percent) => {
    handle.setAttribute("aria-valuenow", percent.toFixed(0));
    panes.style.setProperty("--split", `${percent}%`);
  };
  const attributes = { id: "splitter", "aria-label": label, "aria-orientation": "vertical" };
  const handle = drawHandle(attributes, { ArrowLeft: -STEP, ArrowRight: STEP }, locate, move);
  panes.addEventListener("widen-output", () =>
    move(Math.min(NARROW, Number(handle.getAttribute("aria-valuenow")))),
  );
  move(initial);
  return handle;
}

/** Add the handle that the output has while it is below the editor.
 * @param {HTMLElement} output */
export function addHeightSplitter(output) {
  const panes = /** @type {HTMLElement} */ (output.parentElement);
  /** @param {number} height */
  const toPercent = (height) => (100 * height) / (panes.offsetHeight || 1);
  /** @param {PointerEvent} event */
  const locate = ({ clientY }) => toPercent(panes.getBoundingClientRect().bottom - clientY);
  const report = () => handle.setAttribute("aria-valuenow", clamp(toPercent(output.offsetHeight)).toFixed(0));
  /** @param {number} percent */
  const move = (percent) => {
    output.style.setProperty("--output-height", `${percent}%`);
    report();
  };
  const attributes = { id: "height-splitter", "aria-label": "Height of the console" };
  const handle = drawHandle(attributes, { ArrowDown: -STEP, ArrowUp: STEP }, locate, move);
  handle.addEventListener("focus", report); // until it is moved, the height depends on the content
  output.prepend(handle);
}
