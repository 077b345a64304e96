// The handle between the editor and the console, moved by pointer or by arrow keys.

import { el } from "./dom.js";

const [MIN, MAX, STEP] = [25, 80, 5];
/** The editor's width after an event `widen-output`, with which a diagram asks for room. */
const NARROW = 42;

/** @param {HTMLElement} panes the grid whose first column has the width `--split` */
export function splitter(panes, label = "Width of the editor", initial = 60) {
  const handle = el("div", {
    id: "splitter",
    role: "separator",
    tabindex: 0,
    "aria-label": label,
    "aria-orientation": "vertical",
    "aria-valuemin": MIN,
    "aria-valuemax": MAX,
  });
  /** @param {number} wanted */
  const move = (wanted) => {
    const percent = Math.min(MAX, Math.max(MIN, wanted));
    handle.setAttribute("aria-valuenow", percent.toFixed(0));
    panes.style.setProperty("--split", `${percent}%`);
  };
  handle.addEventListener("pointerdown", (event) => {
    event.preventDefault();
    handle.setPointerCapture(event.pointerId);
  });
  handle.addEventListener("pointermove", (event) => {
    const { left, width } = panes.getBoundingClientRect();
    if (handle.hasPointerCapture(event.pointerId)) move((100 * (event.clientX - left)) / width);
  });
  handle.addEventListener("keydown", (event) => {
    const step = { ArrowLeft: -STEP, ArrowRight: STEP }[event.key];
    if (step) move(Number(handle.getAttribute("aria-valuenow")) + step);
  });
  panes.addEventListener("widen-output", () =>
    move(Math.min(NARROW, Number(handle.getAttribute("aria-valuenow")))),
  );
  move(initial);
  return handle;
}
