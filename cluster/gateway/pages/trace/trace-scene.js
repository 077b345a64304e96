// Decides what the diagram of a step shows: boxes with slots, each with a text or a reference. No DOM.

import { count } from "./text.js";

/** More would be unreadable, and slow to lay out. Those nearest to the running method are drawn. */
const OBJECTS_DRAWN = 120;
const STRING = "java.lang.String";
const BOXED = /^java\.lang\.(?:Boolean|Byte|Character|Double|Float|Integer|Long|Short)$/;
const TABLE_CELLS_MAX = 2500;
/** @type {TraceView} */
export const DEFAULT_VIEW = { strings: false, boxed: false, tables: true };

/** @typedef {TraceView & {childFields: Map<string, string[]>, shows: (frame: TraceFrame) => boolean}} SceneOptions */

/** Remove the packages from a type's name.
 * @param {string} type */
export const shortenType = (type) => type.replace(/^(?:\p{Ll}[^.]*\.)+/u, "");

/** @param {TraceFrame} frame */
export function nameFrame({ class: type, method }) {
  const owner = shortenType(type);
  if (method === "<init>") return `new ${owner}`;
  if (method === "<clinit>") return `initializer of ${owner}`;
  return method.startsWith("lambda$") ? `lambda in ${owner}` : `${owner}.${method}`;
}

/** @param {TraceObject} object */
function formatText({ kind, text = "", omitted }) {
  const shown = kind === "value" ? String(text) : JSON.stringify(text ?? "");
  return omitted ? `${shown}…` : shown;
}

/** Return the text of an object that needs no box, or null.
 * @type {(object: TraceObject, view: TraceView) => string | null} */
function formatInline(object, { strings, boxed }) {
  const { kind, type, fields, elements, omitted } = object;
  if (type === STRING) return strings ? null : formatText(object);
  if (boxed && BOXED.test(type)) return null;
  if (kind === "value" && !fields) return formatText(object);
  // Nearly every `main` has such `args`.
  return type === `${STRING}[]` && !elements?.length && !omitted ? "{}" : null;
}

/** Return a value as one line of text.
 * @type {(value: TraceValue, state: TraceState) => string} */
export function formatValue(value, { objects }) {
  if (typeof value !== "number") return value ?? "null";
  const object = objects.get(value);
  if (!object) return `#${value}`;
  return formatInline(object, DEFAULT_VIEW) ?? `${shortenType(object.type)} #${value}`;
}

/** Return the frame that has just returned, if its caller goes on in the line of the call.
 * @type {(state: TraceState, previous: TraceState | null) => TraceFrame | undefined} */
export function findReturned({ step }, previous) {
  if (step.event !== "line" || previous?.step.event !== "return") return undefined;
  const isSameLine = previous.step.depth === step.depth + 1 && previous.frames.at(-2)?.line === step.line;
  return isSameLine ? previous.frames.at(-1) : undefined;
}

/** @type {(object: TraceObject) => TraceValue[]} */
const listValues = ({ fields = {}, elements = [], entries = [] }) => [
  ...Object.values(fields),
  ...elements,
  ...entries.flat(),
];

class SceneBuilder {
  #state;
  #previous;
  #options;
  /** @type {Set<number>} */
  #drawn = new Set();
  /** The arrays that are drawn as tables, and their rows, which have no boxes of their own.
   * @type {Set<number>} */
  #tables = new Set();
  /** @type {Set<number>} */
  #tableRows = new Set();
  #crowded = false;

  /**
   * @param {TraceState} state
   * @param {TraceState | null} previous
   * @param {SceneOptions} options
   */
  constructor(state, previous, options) {
    this.#state = state;
    this.#previous = previous;
    this.#options = options;
  }

  /** @returns {Scene} */
  build() {
    const { step, statics } = this.#state;
    const frames = this.#state.frames.filter(this.#options.shows);
    const variables = [...frames.toReversed().map((frame) => frame.variables), ...statics.values()];
    this.#chooseObjects([step.value ?? null, ...variables.flatMap(Object.values)]);
    return {
      stack: [
        ...[...statics].map(([type, fields]) => this.#buildStatics(type, fields)),
        ...frames.map((frame) => this.#buildFrame(frame)),
      ],
      objects: new Map(
        [...this.#drawn].filter((id) => !this.#tableRows.has(id)).map((id) => [id, this.#buildObject(id)]),
      ),
      outerFrames: step.depth - this.#state.frames.length,
      crowded: this.#crowded,
    };
  }

  /** @param {TraceValue[]} values */
  #chooseObjects(values) {
    for (const value of values) {
      if (typeof value !== "number" || this.#drawn.has(value)) continue;
      const object = this.#state.objects.get(value);
      if (!object || formatInline(object, this.#options) !== null) continue;
      if (this.#drawn.size - this.#tableRows.size >= OBJECTS_DRAWN) {
        this.#crowded = true;
        return;
      }
      this.#drawn.add(value);
      if (!this.#fitsTable(object)) {
        values.push(...listValues(object));
        continue;
      }
      this.#tables.add(value);
      for (const row of object.elements?.filter((one) => typeof one === "number") ?? []) {
        this.#drawn.add(row);
        this.#tableRows.add(row);
      }
    }
  }

  /** A table would hide that a row occurs twice, and has no room for the arrows of its cells.
   * @param {TraceObject} object */
  #fitsTable({ kind, elements = [] }) {
    const { objects } = this.#state;
    const rows = elements.filter((row) => row !== null);
    if (!this.#options.tables || kind !== "array" || !rows.length) return false;
    if (new Set(rows).size < rows.length) return false;
    const cells = [];
    for (const id of rows) {
      if (typeof id !== "number" || this.#tableRows.has(id) || this.#tables.has(id)) return false;
      const row = objects.get(id);
      if (row?.kind !== "array") return false;
      cells.push(...(row.elements ?? []));
    }
    /** @param {TraceValue} cell */
    const isInline = (cell) => {
      const object = typeof cell === "number" && objects.get(cell);
      return !object || formatInline(object, this.#options) !== null;
    };
    return cells.length <= TABLE_CELLS_MAX && cells.every(isInline);
  }

  /** @type {(id: number, rows: TraceValue[], before: TraceValue[]) => TableRow[]} */
  #buildTable(id, rows, before) {
    return rows.map((value, index) => {
      const changed = this.#previous?.objects.has(id) === true && before[index] !== value;
      if (typeof value !== "number") return { id: null, changed, cells: [], note: "null" };
      const { elements = [], omitted } = /** @type {TraceObject} */ (this.#state.objects.get(value));
      const earlier = this.#previous?.objects.get(value)?.elements ?? elements;
      const cells = elements.map((cell, at) => this.#buildSlot(`[${index}][${at}]`, cell, earlier[at]));
      return {
        id: value,
        changed,
        cells,
        note: omitted ? `and ${omitted} more` : cells.length ? "" : "empty",
      };
    });
  }

  /** @param {TraceValue} value */
  #isDrawn(value) {
    return typeof value === "number" && this.#drawn.has(value);
  }

  /** @type {(label: string, value: TraceValue, before: TraceValue | undefined) => Slot} */
  #buildSlot(label, value, before) {
    const text = formatValue(value, this.#state);
    const previous = this.#previous;
    return {
      label,
      text,
      target: this.#isDrawn(value) ? Number(value) : null,
      changed: previous !== null && (before !== value || formatValue(before, previous) !== text),
    };
  }

  /** @type {(values: TraceVariables, before: TraceVariables | undefined) => Slot[]} */
  #buildSlots(values, before = {}) {
    return Object.entries(values).map(([name, value]) => this.#buildSlot(name, value, before[name]));
  }

  /** @type {(type: string, fields: TraceVariables) => Box} */
  #buildStatics(type, fields) {
    const rows = this.#buildSlots(fields, this.#previous?.statics.get(type));
    return { kind: "statics", title: shortenType(type), detail: "static", rows };
  }

  /** @type {(frame: TraceFrame) => Box} */
  #buildFrame(frame) {
    const { event, depth, value } = this.#state.step;
    const running = frame.level === depth - 1;
    const before = this.#previous?.frames.find(({ level }) => level === frame.level);
    const continues = before?.method === frame.method && !(running && event === "call");
    const rows = this.#buildSlots(frame.variables, continues ? before.variables : {});
    if (running && value !== undefined && ["return", "exception"].includes(event)) {
      const label = event === "return" ? "returns" : "throws";
      rows.push({ ...this.#buildSlot(label, value, value), outcome: event });
    }
    const previous = this.#previous;
    if (running && findReturned(this.#state, previous) && previous?.step.value !== undefined) {
      // The trace may have dropped the object, as no variable refers to it yet.
      const { value: result } = previous.step;
      const slot = this.#buildSlot("result of call", result, result);
      rows.push({ ...slot, text: formatValue(result, previous), changed: false, outcome: "return" });
    }
    return {
      kind: running ? "running" : "waiting",
      title: nameFrame(frame),
      detail: `line ${frame.line}`,
      rows,
    };
  }

  /** @type {(id: number) => Box} */
  #buildObject(id) {
    const object = /** @type {TraceObject} */ (this.#state.objects.get(id));
    const { kind, type, fields = {}, elements = [], entries = [], omitted = 0 } = object;
    // The title marks a new object, so its slots need no mark.
    const before = this.#previous?.objects.get(id) ?? object;
    const named = this.#buildSlots(fields, before.fields);
    const childFields = this.#options.childFields.get(type) ?? [];
    const rows = named.filter(({ label }) => !childFields.includes(label));
    const table = this.#tables.has(id) ? this.#buildTable(id, elements, before.elements ?? []) : [];
    const indexed = (table.length ? [] : elements).map((value, index) => {
      if (kind !== "set") return this.#buildSlot(String(index), value, before.elements?.[index]);
      return this.#buildSlot("", value, before.elements?.includes(value) ? value : undefined);
    });
    // Arrows need a column, from which they can leave sideways.
    const inColumn = indexed.some(({ target }) => target !== null);
    const empty = ["array", "list", "set", "map"].includes(kind) && !elements.length && !entries.length;
    const hasText = typeof object.text === "string";
    const notes = [
      kind === "opaque" && !hasText && "contents not shown",
      omitted ? `and ${count(omitted, hasText ? "more character" : "more element")}` : empty && "empty",
    ];
    return {
      kind,
      title: shortenType(type).replace(/^(?:[^.]+\.)+(?=\p{Lu})/u, ""), // without the enclosing classes
      detail: `#${id}`,
      created: this.#previous !== null && !this.#previous.objects.has(id),
      text: hasText ? formatText(object) : "",
      textChanged: object.text !== before.text,
      rows: [...rows, ...(inColumn ? indexed : []), ...this.#buildEntries(entries, before.entries ?? [])],
      cells: inColumn ? [] : indexed,
      table,
      children: named.filter(({ label }) => childFields.includes(label)),
      note: notes.filter(Boolean).join(", "),
    };
  }

  /** @type {(entries: TraceValue[][], before: TraceValue[][]) => Slot[]} */
  #buildEntries(entries, before) {
    const earlier = new Map(before.map(([key, value]) => [key, value]));
    const keysHaveArrows = entries.some(([key]) => this.#isDrawn(key));
    return entries.flatMap(([key, value]) => {
      const label = keysHaveArrows ? "value" : formatValue(key, this.#state);
      const slot = this.#buildSlot(label, value, earlier.get(key));
      return keysHaveArrows
        ? [this.#buildSlot("key", key, earlier.has(key) ? key : undefined), slot]
        : [slot];
    });
  }
}

/** Return the boxes of a state. What differs from `previous` is marked as changed.
 * @type {(state: TraceState, previous: TraceState | null, options: SceneOptions) => Scene} */
export const buildScene = (state, previous, options) => new SceneBuilder(state, previous, options).build();

/** @type {(box: Box) => Slot[]} */
export const listSlots = ({ rows, cells = [], children = [], table = [] }) => [
  ...rows,
  ...cells,
  ...children,
  ...table.flatMap((row) => row.cells),
];
