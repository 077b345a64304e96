// Steps through a trace: the controls, the marked line, the diagram and the output so far.
// The playground loads this module, and with it the layout library, for its first trace.

import { menu } from "./dialogs.js";
import { button, download, el, icon, REPEATS } from "./dom.js";
import { baseName, findSource, isVisible } from "./project.js";
import { count, fromBase64 } from "./text.js";
import { Diagram } from "./trace-diagram.js";
import { drawInput, findEchoEnd } from "./trace-input.js";
import { Replay } from "./trace-replay.js";
import {
  buildScene,
  DEFAULT_VIEW,
  findReturned,
  formatValue,
  listSlots,
  nameFrame,
  shortenType,
} from "./trace-scene.js";

const CHANGES_ANNOUNCED = 5;
const ZOOM_FACTOR = 1.25;
/** @type {[keyof TraceView, string][]} */
const VIEW_LABELS = [
  ["strings", "Strings as objects"],
  ["boxed", "Boxed numbers as objects"],
  ["tables", "2D arrays as tables"],
];
/** @type {Record<string, string>} */
const CUTS = {
  objects: "Some steps have too many objects to record them all.",
  interrupted: "The recording ended before the program did.",
};

/** Return the bytes into which the steps' positions point.
 * @type {(result: ProgramResult, stream: "stdout" | "stderr") => Uint8Array} */
function readStream({ runs, unit_tests: tests }, stream) {
  const exact = runs.at(0)?.[`${stream}_base64`];
  return exact ? fromBase64(exact) : new TextEncoder().encode((tests?.at(0) ?? runs.at(0))?.[stream] ?? "");
}

/** @param {{line: number, stdin?: number}} step */
const countRead = (step) => step.stdin ?? 0;

/** @type {(state: TraceState, previous: TraceState | null) => string} */
function describeStep(state, previous) {
  const { event, value } = state.step;
  const frame = state.frames.at(-1);
  const name = frame ? nameFrame(frame) : "The method";
  const object = typeof value === "number" ? state.objects.get(value) : undefined;
  const exception = object ? shortenType(object.type) : "an exception";
  if (event === "call") return `${name} starts`;
  if (event === "exception") return `${name} throws ${exception}`;
  if (event === "catch") return `${name} catches ${exception}`;
  if (event === "return")
    return `${name} returns${value === undefined ? "" : ` ${formatValue(value, state)}`}`;
  if (state.step.ends_scope) return "has run; its variables end here";
  const returned = findReturned(state, previous);
  return returned ? `continues after ${nameFrame(returned)}` : "runs next";
}

/** Return the changed values, for screen readers.
 * @param {Scene} scene */
function describeChanges({ stack, objects }) {
  const changes = [...stack, ...objects.values()].flatMap((box) => {
    const owner = stack.includes(box) ? "" : `${box.title} ${box.detail}: `;
    return listSlots(box)
      .filter(({ changed }) => changed)
      .map(({ label, text }) => `${owner}${label || "an element"} is ${text}.`);
  });
  const more = changes.length - CHANGES_ANNOUNCED;
  return [...changes.slice(0, CHANGES_ANNOUNCED), more > 0 ? `${count(more, "more change")}.` : ""].join(" ");
}

export class Stepper {
  #trace;
  #replay;
  #workspace;
  #console;
  #output;
  #revision;
  /** The indices of the steps that are shown: those in hidden files are not. */
  #indices;
  #position = 0;
  #diagram = new Diagram();
  #slider = el("input", { id: "position", type: "range", min: 1, "aria-label": "Step" });
  #counter = el("span", { id: "counter" });
  #event = el("span", { id: "event" });
  #changes = el("span", { class: "hidden" });
  #view = { ...DEFAULT_VIEW };
  #input;
  #inputLine = el("p", { id: "step-input" });
  #overview = button(
    { class: "plain", "aria-pressed": "false", title: "Show the whole diagram" },
    () => {
      this.#overview.setAttribute("aria-pressed", String(this.#diagram.toggleOverview()));
      this.#onChange();
    },
    "Fit",
  );
  #notes = el("p", { id: "trace-notes" });
  #stepNote = el("span");
  #backward = [
    this.#drawButton("first", "First step", "Home", () => 0),
    this.#drawButton("back", "Previous step", "←", () => this.#position - 1),
  ];
  #forward = [
    this.#drawButton("forward", "Next step", "→", () => this.#position + 1),
    this.#drawButton("over", "Step over calls", "Shift+→", () => this.#skipCalls(1)),
    this.#drawButton("last", "Last step", "End", () => Infinity),
  ];
  #onChange = () => this.#show(this.#position);
  /** @param {Event} event */
  #onLineClick = (event) => this.#goToLine(/** @type {CustomEvent<ClickedLine>} */ (event).detail);

  /**
   * @param {object} parts
   * @param {ProgramResult} parts.result
   * @param {Trace} parts.trace with at least one step
   * @param {import("./workspace.js").Workspace} parts.workspace
   * @param {number} parts.revision of the project that was traced
   * @param {import("./console.js").Console} parts.console
   * @param {(() => void) | null} parts.traceEnd runs the program again, and keeps its last steps
   * @param {string} parts.input the program's standard input
   */
  constructor({ result, trace, workspace, revision, console, traceEnd, input }) {
    this.#input = new TextEncoder().encode(input);
    this.#inputLine.hidden = !trace.steps.some(countRead);
    this.#trace = trace;
    this.#replay = new Replay(trace.steps);
    this.#workspace = workspace;
    this.#revision = revision;
    this.#console = console;
    this.#output = { stdout: readStream(result, "stdout"), stderr: readStream(result, "stderr") };
    const hidden = new Set(
      [...new Set(trace.steps.map(({ file }) => file))].filter((file) => this.#isHidden(file)),
    );
    this.#indices = [...trace.steps.keys()].filter((index) => !hidden.has(trace.steps[index].file));
    this.#slider.max = String(this.#indices.length);
    this.#notes.append(...this.#listNotes(traceEnd), this.#stepNote);
    this.element = el(
      "div",
      { id: "stepper", role: "group", "aria-label": "Steps" },
      el("div", { id: "step-controls" }, ...this.#backward, ...this.#forward, this.#slider, this.#counter),
      el(
        "div",
        { id: "step-status" },
        el("span", { role: "status" }, this.#event, this.#changes),
        el(
          "div",
          { id: "step-tools" },
          this.#drawZoomButton("−", "Zoom out", 1 / ZOOM_FACTOR),
          this.#drawZoomButton("+", "Zoom in", ZOOM_FACTOR),
          this.#overview,
          menu("View", () => this.#listViewItems()),
        ),
      ),
      this.#notes,
      this.#diagram.element,
      this.#inputLine,
    );
    this.#slider.addEventListener("input", () => this.#show(this.#slider.valueAsNumber - 1));
    this.element.addEventListener("keydown", (event) => this.#handleKey(event));
  }

  /** Whether all steps are in hidden files. */
  get empty() {
    return !this.#indices.length;
  }

  get hasOutput() {
    return this.#output.stdout.length + this.#output.stderr.length > 0 || !this.#inputLine.hidden;
  }

  /** The current step, for a link; null if the code has changed since the trace.
   * @returns {Bookmark | null} */
  get bookmark() {
    if (this.#outdated) return null;
    return { position: this.#position, line: this.#stepAt(this.#position).line, view: this.#view };
  }

  get #outdated() {
    return this.#workspace.revision !== this.#revision;
  }

  /** Show the bookmark's step, or else the first one, or the last one of a trace of the end. The element must be
   * in the page.
   * @type {(takesFocus: boolean, bookmark?: Bookmark) => void} */
  open(takesFocus, bookmark) {
    this.#view = { ...this.#view, ...bookmark?.view };
    this.#workspace.addEventListener("line-click", this.#onLineClick);
    this.#workspace.addEventListener("change", this.#onChange, { once: true });
    const differs = bookmark && this.#stepAt(bookmark.position)?.line !== bookmark.line;
    const note = differs ? "This run differs from the one in the link, so this is another step." : "";
    this.#show(bookmark?.position ?? (this.#trace.skipped ? Infinity : 0), note);
    if (takesFocus) this.#slider.focus({ preventScroll: true });
  }

  close() {
    this.#workspace.removeEventListener("change", this.#onChange);
    this.#workspace.removeEventListener("line-click", this.#onLineClick);
    this.#workspace.markLine(null);
    this.#diagram.close();
    this.element.remove();
  }

  /** @param {string} name */
  #isHidden(name) {
    const file = findSource(this.#workspace.project.files, name);
    return file !== undefined && !isVisible(file);
  }

  /** @type {(name: Parameters<typeof icon>[0], label: string, key: string, find: () => number) => HTMLElement} */
  #drawButton(name, label, key, find) {
    const attributes = { ...REPEATS, class: "square", "aria-label": label, title: `${label} (${key})` };
    return button(attributes, () => this.#show(find()), icon(name));
  }

  /** @type {(sign: string, label: string, factor: number) => HTMLElement} */
  #drawZoomButton(sign, label, factor) {
    const zoom = () => {
      this.#diagram.zoomBy(factor);
      this.#overview.setAttribute("aria-pressed", "false");
      this.#onChange();
    };
    return button({ ...REPEATS, class: "plain", "aria-label": label, title: label }, zoom, sign);
  }

  /** @returns {[string, () => unknown][]} */
  #listViewItems() {
    /** @type {[string, () => unknown][]} */
    const items = VIEW_LABELS.map(([name, label]) => [
      this.#view[name] ? `${label} ✓` : label,
      () => {
        this.#view[name] = !this.#view[name];
        this.#onChange();
      },
    ]);
    return [...items, ["Download as SVG", () => this.#download()]];
  }

  #download() {
    const picture = this.#diagram.exportSvg(this.#buildScene().scene, this.#event.textContent ?? "");
    download(`step-${this.#position + 1}.svg`, picture);
    this.#onChange();
  }

  /** @param {number} position */
  #stepAt(position) {
    return this.#trace.steps[this.#indices[position]];
  }

  /** Go to the next visit of a line, or after its last visit to the first.
   * @param {ClickedLine} clicked */
  #goToLine({ file, line, onNumber }) {
    if (this.#outdated) return;
    /** @param {number} position */
    const isVisit = (position) => {
      const step = this.#stepAt(position);
      if (step.line !== line || step.ends_scope) return false;
      return this.#findFile(this.#replay.stateAt(this.#indices[position])) === file;
    };
    const positions = [...this.#indices.keys()];
    const next = this.#position + 1;
    const found = [...positions.slice(next), ...positions.slice(0, next)].find(isVisit);
    if (found !== undefined) this.#show(found);
    else if (onNumber) this.#show(this.#position, `No recorded step is on line ${line}.`);
    if (onNumber) this.#slider.focus({ preventScroll: true });
  }

  /** @param {(() => void) | null} traceEnd */
  #listNotes(traceEnd) {
    const { steps, skipped, cut, untraced_threads: threads, untraced_classes: classes } = this.#trace;
    const recorded = count(steps.length, "step");
    const lacksEnd = cut.includes("steps") || cut.includes("bytes");
    const notes = [
      skipped > 0 && `The first ${count(skipped, "step")} are left out.`,
      ...cut.map((kind) => CUTS[kind]),
      threads.length > 0 && `Other threads are not traced: ${threads.join(", ")}.`,
      classes.length > 0 && `These classes are too large to trace: ${classes.join(", ")}.`,
      lacksEnd && `The recording ends after ${recorded}, but the program ran on.`,
    ];
    const texts = notes.filter(Boolean).map((note) => `${note} `);
    return lacksEnd && traceEnd
      ? [...texts, button({ class: "link" }, traceEnd, "Trace the last steps"), " "]
      : texts;
  }

  /** Return the nearest position in a direction that is not inside a call from the current method.
   * @param {1 | -1} direction */
  #skipCalls(direction) {
    /** @param {number} position */
    const depthAt = (position) => this.#stepAt(position)?.depth ?? 0;
    let position = this.#position + direction;
    while (depthAt(position) > depthAt(this.#position)) position += direction;
    return position;
  }

  /** @param {KeyboardEvent} event */
  #handleKey(event) {
    // The diagram keeps these keys for scrolling, if it is too wide.
    const { element } = this.#diagram;
    const scrolls = event.target === element && element.scrollWidth > element.clientWidth;
    if (event.ctrlKey || event.metaKey || event.altKey || scrolls) return;
    const position = {
      ArrowLeft: event.shiftKey ? this.#skipCalls(-1) : this.#position - 1,
      ArrowRight: event.shiftKey ? this.#skipCalls(1) : this.#position + 1,
      Home: 0,
      End: Infinity,
    }[event.key];
    if (position === undefined) return;
    event.preventDefault();
    this.#show(position);
  }

  #buildScene() {
    const position = this.#position;
    const state = this.#replay.stateAt(this.#indices[position]);
    const previous = position ? this.#replay.stateAt(this.#indices[position - 1]) : null;
    const scene = buildScene(state, previous, {
      ...this.#view,
      childFields: this.#replay.childFields,
      shows: ({ file }) => !this.#isHidden(file),
    });
    return { state, previous, scene };
  }

  /** @type {(wanted: number, note?: string) => void} */
  #show(wanted, note = "") {
    const last = this.#indices.length - 1;
    const position = Math.max(0, Math.min(last, wanted));
    this.#position = position;
    const { state, previous, scene } = this.#buildScene();
    const outdated = this.#outdated;
    this.#slider.value = String(position + 1);
    this.#counter.textContent = `${position + 1} of ${last + 1}`;
    this.#slider.setAttribute("aria-valuetext", this.#counter.textContent);
    // A disabled button would lose the focus, and with it the keys.
    for (const control of this.#backward) control.setAttribute("aria-disabled", String(position === 0));
    for (const control of this.#forward) control.setAttribute("aria-disabled", String(position === last));
    const { file, line, event } = state.step;
    this.#event.replaceChildren(el("b", {}, `${baseName(file)}:${line}`), " ", describeStep(state, previous));
    this.#event.className = event;
    this.#changes.textContent = `. ${describeChanges(scene)}`;
    this.#stepNote.textContent = [
      note,
      scene.crowded ? `Only the ${scene.objects.size} objects nearest to the running method are drawn.` : "",
      outdated ? "The code has changed since. Press Step to trace it again." : "",
    ]
      .join(" ")
      .trim();
    this.#notes.hidden = !this.#notes.textContent;
    const source = outdated ? undefined : this.#findFile(state);
    const before = previous && this.#findFile(previous) === source ? previous.step.line : 0;
    this.#workspace.markLine(source ? { file: source, line, kind: event, before } : null);
    this.#showOutput(this.#indices[position]);
    this.#diagram.draw(scene);
  }

  /** Two packages may have files of one name.
   * @param {TraceState} state */
  #findFile({ step, frames }) {
    const { files } = this.#workspace.project;
    const type = frames.at(-1)?.class ?? "";
    const topLevel = `${type.slice(0, type.length - shortenType(type).length)}_`;
    return findSource(files, step.file, topLevel) ?? findSource(files, step.file);
  }

  /** @param {number} index */
  #showOutput(index) {
    const { steps, cut } = this.#trace;
    const { depth, event } = steps[index];
    const read = Math.max(...steps.slice(0, index + 1).map(countRead));
    this.#inputLine.replaceChildren(...drawInput(this.#input, read));
    /** @type {{stdin?: number, stdout?: number, stderr?: number}[]} */
    const positions = steps.slice(0, index + 1).map((step) => ({
      stdin: findEchoEnd(this.#input, countRead(step)),
      stdout: step.stdout,
      stderr: step.stderr,
    }));
    const streams = { stdin: this.#input, ...this.#output };
    // An uncaught exception is printed after the last step.
    const whole = !cut.includes("interrupted") && index === steps.length - 1;
    if (whole && depth === 1 && event === "exception") positions.push({ stderr: this.#output.stderr.length });
    const written = { stdin: 0, stdout: 0, stderr: 0 };
    const decoders = { stdin: new TextDecoder(), stdout: new TextDecoder(), stderr: new TextDecoder() };
    // A trace has no order within one step. A dialog asks and then reads; other lines print what they read.
    const hasDialogs = this.#workspace.project.files.some(({ text }) => text.includes("JOptionPane"));
    /** @type {(keyof typeof streams)[]} */
    const order = hasDialogs ? ["stderr", "stdout", "stdin"] : ["stdin", "stdout", "stderr"];
    this.#console.reset();
    for (const position of positions) {
      for (const stream of order) {
        const end = position[stream] ?? 0;
        if (end <= written[stream]) continue;
        const bytes = streams[stream].subarray(written[stream], end);
        this.#console.write(decoders[stream].decode(bytes, { stream: true }), stream);
        written[stream] = end;
      }
    }
    this.#console.draw();
  }
}
