// Draws a scene: the stack in a column, the objects beside it, and an arrow for each reference.
// The boxes are HTML, so that their text can be selected and read aloud. Only the arrows are SVG.

import { el, svg } from "./dom.js";
import { count } from "./text.js";
import { ENTRY_OFFSET, routeArrows } from "./trace-arrows.js";
import { exportSvg } from "./trace-export.js";
import { placeObjects } from "./trace-placement.js";
import { listSlots } from "./trace-scene.js";

/** Room for the arrows that go around the outermost boxes. */
const MARGIN = 28;
const STACK_GAP = 60;
/** A diagram shrinks to fit, until its text would become too small; then it scrolls. */
const SCALE_MIN = 0.75;
/** For a running frame with many variables, it shrinks further. */
const FRAME_SCALE_MIN = 0.55;
const SCALE_MAX = 1.25;
const ZOOM_MIN = 0.2;
const ZOOM_MAX = 3;
/** Room around a box that is scrolled into view. */
const VIEW_MARGIN = 8;
const ARROW_KINDS = ["plain", "waiting", "changed"];

/** @typedef {{box: Box, element: HTMLElement, dots: Map<Slot, HTMLElement>}} DrawnBox */

/** @param {TableRow[]} rows */
function drawTable(rows) {
  const columns = Math.max(...rows.map(({ cells }) => cells.length));
  const head = Array.from({ length: columns }, (_, index) => el("th", { scope: "col" }, String(index)));
  const body = rows.map(({ changed, cells, note }, index) =>
    el(
      "tr",
      {},
      el("th", { scope: "row", class: changed && "changed" }, String(index)),
      ...cells.map((cell) => el("td", { class: cell.changed && "changed" }, cell.text)),
      note && el("td", { class: "box-note", colspan: Math.max(1, columns - cells.length) }, note),
    ),
  );
  return el("table", {}, el("thead", {}, el("tr", {}, el("td"), ...head)), el("tbody", {}, ...body));
}

/** @type {(box: Box) => DrawnBox} */
function drawBox(box) {
  const { kind, title, detail, created, text, rows, cells = [], children = [], note } = box;
  /** @type {Map<Slot, HTMLElement>} */
  const dots = new Map();
  /** @param {Slot} slot */
  const drawSlot = (slot) => {
    const value = el("dd", { class: slot.text === "null" ? "null" : false });
    if (slot.target === null) value.append(slot.text);
    else {
      const dot = el("span", { class: "dot", title: slot.text });
      dots.set(slot, dot);
      value.append(dot, el("span", { class: "hidden" }, slot.text));
    }
    const classes = slot.outcome ?? (slot.changed && "changed");
    return el("div", { class: classes }, el("dt", {}, slot.label), value);
  };
  const lists = Object.entries({ rows, cells, children })
    .filter(([, slots]) => slots.length)
    .map(([name, slots]) => el("dl", { class: name }, ...slots.map(drawSlot)));
  const element = el(
    "div",
    {
      class: `box is-${kind}${created ? " created" : ""}`,
      role: "group",
      "aria-label": `${title} ${detail}`,
    },
    el("div", { class: "box-title" }, el("b", {}, title), " ", el("span", {}, detail)),
    text ? el("p", { class: box.textChanged ? "box-text changed" : "box-text" }, text) : "",
    ...lists,
    box.table?.length ? drawTable(box.table) : "",
    note ? el("p", { class: "box-note" }, note) : "",
  );
  return { box, element, dots };
}

/** @type {(element: Element, origin: Element) => Rectangle} */
function measure(element, origin) {
  const { x, y, width, height } = element.getBoundingClientRect();
  const corner = origin.getBoundingClientRect();
  return { x: x - corner.x, y: y - corner.y, width, height };
}

/** @type {(element: Element, origin: Element) => {x: number, y: number}} */
function findCentre(element, origin) {
  const { x, y, width, height } = measure(element, origin);
  return { x: x + width / 2, y: y + height / 2 };
}

/** @type {(drawn: DrawnBox, findBox: (id: number) => number) => import("./trace-placement.js").Shape} */
function measureShape({ box, element }, findBox) {
  const children = (box.children ?? []).map(({ target }) => (target === null ? null : findBox(target)));
  const others = box.rows.flatMap(({ target }) => (target === null ? [] : [findBox(target)]));
  return {
    width: element.offsetWidth,
    height: element.offsetHeight,
    links: children.some((target) => target !== null) ? [...children, ...others] : others,
    downward: children.length > 0,
  };
}

const drawArrowheads = () =>
  ARROW_KINDS.map((kind) =>
    svg(
      "marker",
      {
        id: `arrowhead-${kind}`,
        class: kind,
        markerUnits: "userSpaceOnUse",
        markerWidth: 9,
        markerHeight: 8,
        refX: 8,
        refY: 4,
        orient: "auto",
      },
      svg("polygon", { points: "0,0 9,4 0,8" }),
    ),
  );

export class Diagram {
  #canvas = el("div", { class: "canvas" });
  /** It has the size of the scaled canvas, which a transform does not give to the layout. */
  #extent = el("div", { class: "extent" }, this.#canvas);
  element = el(
    "div",
    { id: "diagram", role: "group", "aria-label": "Frames and objects", tabindex: 0 },
    this.#extent,
  );
  #size = { width: 0, height: 0 };
  /** It only shrinks from step to step, so that the boxes do not pulsate. */
  #scale = SCALE_MAX;
  /** The user's choice: a scale, or that all is visible. Without one, the text stays readable.
   * @type {number | "all" | null} */
  #zoom = null;
  /** The table and the index of each array that is drawn as a row.
   * @type {Map<number | null, {table: number, index: number}>} */
  #rows = new Map();
  #observer = new ResizeObserver(() => {
    this.#scale = SCALE_MAX;
    this.#fit();
  });

  constructor() {
    // The border box does not change when a scroll bar appears.
    this.#observer.observe(this.element, { box: "border-box" });
  }

  close() {
    this.#observer.disconnect();
  }

  /** @param {number} factor */
  zoomBy(factor) {
    this.#zoom = Math.max(ZOOM_MIN, Math.min(ZOOM_MAX, this.#scale * factor));
  }

  /** Switch between the whole diagram and the readable size; return whether all is shown. */
  toggleOverview() {
    this.#zoom = this.#zoom === "all" ? null : "all";
    this.#scale = SCALE_MAX;
    return this.#zoom === "all";
  }

  /** Return the whole diagram of a scene as the text of an SVG file. The caller must draw again.
   * @type {(scene: Scene, title: string) => string} */
  exportSvg(scene, title) {
    const { places, objects } = this.#layOut(scene);
    this.#canvas.append(this.#drawArrows(places, objects));
    return exportSvg(this.#canvas, this.#size, title);
  }

  /** @param {Scene} scene */
  draw(scene) {
    const { frames, places, objects, stack } = this.#layOut(scene);
    const running = this.#canvas.querySelector(".is-running");
    const changed = this.#canvas.querySelector(".heap :is(.changed, .created)");
    if (running && changed) {
      // The frames move down along with the view, so that both the running one and the change are in it.
      const room = (this.element.clientHeight - 2 * VIEW_MARGIN) / this.#chooseScale();
      const { y, height } = measure(changed, this.#canvas);
      const shift = Math.max(0, y + Math.min(height - room, 0) - measure(running, this.#canvas).y);
      stack.style.marginTop = `${shift}px`;
      for (const frame of frames) places.set(frame, measure(frame.element, this.#canvas));
      this.#size.height = Math.max(this.#size.height, shift + stack.offsetHeight + 2 * MARGIN);
    }
    this.#canvas.append(this.#drawArrows(places, objects));
    this.#fit();
    this.#reveal(changed);
    this.#reveal(running);
  }

  /** Draw the boxes, unscaled.
   * @param {Scene} scene */
  #layOut(scene) {
    this.#rows.clear();
    for (const [table, box] of scene.objects)
      for (const [index, { id }] of (box.table ?? []).entries()) this.#rows.set(id, { table, index });
    const frames = scene.stack.map(drawBox);
    const objects = new Map([...scene.objects].map(([id, box]) => [id, drawBox(box)]));
    const outer = scene.outerFrames
      ? el("p", { class: "box-note" }, count(scene.outerFrames, "outer call"))
      : "";
    const stack = el("div", { class: "stack", role: "group", "aria-label": "Frames" }, outer);
    stack.append(...frames.map(({ element }) => element));
    const heap = el("div", { class: "heap", role: "group", "aria-label": "Objects" });
    heap.append(...[...objects.values()].map(({ element }) => element));
    this.#canvas.style.scale = "";
    this.#canvas.replaceChildren(stack, heap);
    const places = this.#place(frames, objects, stack.offsetWidth + STACK_GAP);
    const boxes = [measure(stack, this.#canvas), ...places.values()];
    this.#size = {
      width: Math.max(...boxes.map(({ x, width }) => x + width)) + 1.5 * MARGIN,
      height: Math.max(...boxes.map(({ y, height }) => y + height)) + 2 * MARGIN,
    };
    return { frames, places, objects, stack };
  }

  /** Position the objects, and return where all boxes are.
   * @type {(frames: DrawnBox[], objects: Map<number, DrawnBox>, left: number) => Map<DrawnBox, Rectangle>} */
  #place(frames, objects, left) {
    const places = new Map(frames.map((frame) => [frame, measure(frame.element, this.#canvas)]));
    /** @param {number} id */
    const findBox = (id) => this.#rows.get(id)?.table ?? id;
    const roots = frames
      .flatMap(({ dots }) => [...dots])
      .map(([slot, dot]) => ({
        id: findBox(Number(slot.target)),
        y: findCentre(dot, this.#canvas).y - ENTRY_OFFSET,
      }));
    // No slot refers to an exception that a handler is about to store.
    roots.push(...[...objects.keys()].map((id) => ({ id, y: 0 })));
    const shapes = new Map([...objects].map(([id, drawn]) => [id, measureShape(drawn, findBox)]));
    for (const [id, place] of placeObjects(shapes, roots, left)) {
      const drawn = /** @type {DrawnBox} */ (objects.get(id));
      drawn.element.style.left = `${place.x}px`;
      drawn.element.style.top = `${place.y}px`;
      places.set(drawn, place);
    }
    return places;
  }

  /** @type {(places: Map<DrawnBox, Rectangle>, objects: Map<number, DrawnBox>) => SVGElement} */
  #drawArrows(places, objects) {
    const targets = new Map([...objects].map(([id, drawn]) => [id, places.get(drawn)]));
    for (const [id, { table, index }] of this.#rows) {
      const row = objects.get(table)?.element.querySelectorAll("tbody tr")[index];
      const box = targets.get(table);
      if (id !== null && row && box) targets.set(id, { ...measure(row, this.#canvas), x: box.x });
    }
    const arrows = [...places].flatMap(([{ box, dots }, source]) =>
      listSlots(box).flatMap((slot) => {
        const dot = dots.get(slot);
        const target = targets.get(Number(slot.target));
        if (!dot || !target) return [];
        const kind = slot.changed ? "changed" : box.kind === "waiting" ? "waiting" : "plain";
        const downward = Boolean(box.children?.includes(slot));
        return [{ start: findCentre(dot, this.#canvas), source, target, downward, kind }];
      }),
    );
    const paths = routeArrows(arrows, [...places.values()]).map((d, index) => {
      const { kind } = arrows[index];
      return svg("path", { d, class: kind, "marker-end": `url(#arrowhead-${kind})` });
    });
    return svg("svg", { class: "arrows", "aria-hidden": "true" }, ...drawArrowheads(), ...paths);
  }

  #chooseScale() {
    if (typeof this.#zoom === "number") return this.#zoom;
    const { offsetWidth, offsetHeight } = this.element;
    const fitting = Math.min(this.#scale, offsetWidth / this.#size.width, offsetHeight / this.#size.height);
    const running = /** @type {HTMLElement | null} */ (this.#canvas.querySelector(".is-running"));
    const forFrame = (offsetHeight - 4 * VIEW_MARGIN) / (running?.offsetHeight ?? 1);
    const lowest = this.#zoom === "all" ? 0 : Math.max(FRAME_SCALE_MIN, Math.min(SCALE_MIN, forFrame));
    return Math.max(lowest, fitting);
  }

  #fit() {
    const { width, height } = this.#size;
    const scale = this.#chooseScale();
    this.#scale = scale;
    this.#canvas.style.scale = String(scale);
    this.#extent.style.width = `${Math.floor(width * scale)}px`;
    this.#extent.style.height = `${Math.floor(height * scale)}px`;
  }

  /** Scroll only the diagram: `scrollIntoView` would also move a course's page.
   * @param {Element | null} element */
  #reveal(element) {
    if (!element) return;
    const { x, y, width, height } = measure(element, this.element);
    /** @type {(start: number, size: number, room: number) => number} */
    const distance = (start, size, room) =>
      Math.min(start - VIEW_MARGIN, Math.max(0, start + size + VIEW_MARGIN - room));
    const { clientWidth, clientHeight } = this.element;
    this.element.scrollBy(distance(x, width, clientWidth), distance(y, height, clientHeight));
  }
}
