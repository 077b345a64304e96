// Fields for the keys of assignment.yml that give points and limit time. The gateway judges their values.

import { button, el, icon, iconButton } from "./dom.js";
import { findFault, markField } from "./field-marks.js";
import { labelField } from "./forms.js";
import { escapePattern, listRows } from "./test-rows.js";

/** @typedef {import("./folder-draft.js").FolderDraft} FolderDraft */
/** @typedef {[name: string, points: unknown, publishedName: string]} PartRow */

/** Other text is passed on, so that the gateway refuses it. With three decimals, a comma may separate thousands.
 * @param {string} text */
const parseNumber = (text) =>
  /^\d{1,12}([.,]\d{1,2})?$/.test(text) ? Number(text.replace(",", ".")) : text || null;

/** @type {(value: unknown, placeholder: string, store: (value: unknown) => void) => HTMLInputElement} */
function drawNumber(value, placeholder, store) {
  const attributes = { type: "text", inputmode: "decimal", autocomplete: "off", placeholder };
  const input = el("input", { ...attributes, value: String(value ?? "") });
  input.addEventListener("input", () => store(parseNumber(input.value.trim())));
  return input;
}

/** @type {(title: string, text: string, ...content: (HTMLElement | string)[]) => HTMLElement} */
const drawSection = (title, text, ...content) =>
  el("section", {}, el("h2", {}, title), el("p", { class: "muted" }, text), ...content);

export class FolderPoints {
  element = el("div", { id: "points-and-time" });
  #draft;
  /** For each control, the function that finds its fault.
   * @type {Map<HTMLElement, (faults: SettingFault[]) => string>} */
  #judges = new Map();
  #tests = el("div");
  /** @type {CheckedTest[] | undefined} */
  #drawnTests;

  /** @param {FolderDraft} draft */
  constructor(draft) {
    this.#draft = draft;
  }

  /** Draw the fields with the draft's values. `render` adds those of the tests. */
  show() {
    const draft = this.#draft;
    this.#judges.clear();
    this.#drawnTests = undefined;
    this.#tests = el("div");
    const { values } = draft.state;
    /** @type {(key: string, label: string, hint: string) => HTMLElement} */
    const drawLimit = (key, label, hint) => {
      /** @param {unknown} value */
      const store = (value) => this.#setEntries("limits", { ...this.#read("limits"), [key]: value });
      const input = drawNumber(values.limits?.[key], "The server's", store);
      return labelField(key, label, this.#watch(input, "limits", key), hint);
    };
    const total = drawNumber(values.out_of, "Their sum", (value) => draft.set("out_of", value));
    this.#watch(total, "out_of");
    const sealed = el("input", { id: "sealed", type: "checkbox", checked: values.sealed === true });
    sealed.addEventListener("change", () => draft.set("sealed", sealed.checked || null));
    this.element.replaceChildren(
      drawSection(
        "The whole exercise",
        "",
        labelField("out_of", "Total points", total, "The tests' points are scaled to fit this total."),
        drawLimit(
          "cpu_s",
          "Time limit",
          "Seconds of CPU time for each test. An endless loop may run this long.",
        ),
        values.limits?.wall_s
          ? drawLimit("wall_s", "Elapsed time", "Seconds for each test, with waits.")
          : "",
        el("label", {}, sealed, "Show nothing of the hidden tests until I release the results"),
      ),
      drawSection("Points of each test", "", this.#tests),
      this.#drawMarkedParts(),
    );
  }

  /** Show what the gateway has found: the tests with their points, and the wrong values.
   * @type {(known: CheckedTest[], faults: SettingFault[]) => void} */
  render(known, faults) {
    if (known !== this.#drawnTests && !this.#tests.matches(":focus-within")) {
      this.#drawnTests = known;
      const units = known.filter(({ kind }) => kind === "unit").map(({ name }) => name);
      const fields = [...units, ...listRows(this.#draft)].map((name, index) =>
        this.#drawTest(name, index, known.find((test) => test.name === name)?.points),
      );
      const isWaiting = !units.length && this.#draft.list("junit").length > 0;
      const hint = isWaiting ? el("p", { class: "muted" }, "No JUnit test has been found yet.") : "";
      this.#tests.replaceChildren(hint, ...fields);
    }
    for (const [control, judge] of this.#judges)
      if (this.element.contains(control)) markField(control, judge(faults));
      else this.#judges.delete(control);
  }

  /** Let a control show the fault of a place in assignment.yml.
   * @type {(control: HTMLElement, ...place: string[]) => HTMLElement} */
  #watch(control, ...place) {
    this.#judges.set(control, (faults) => findFault(faults, ...place));
    return control;
  }

  /** @type {(name: string, index: number, checked?: number | null) => HTMLElement} */
  #drawTest(name, index, checked) {
    const key = escapePattern(name);
    /** The first matching pattern counts, so the test's own name goes first.
     * @param {unknown} value */
    const store = (value) => {
      const { [key]: _earlier, ...others } = this.#readPoints();
      this.#setEntries("points", { [key]: value, ...others });
    };
    const points = this.#readPoints();
    const input = drawNumber(
      points[key],
      checked === null ? "Its group's" : `${checked ?? points["*"] ?? 1}`,
      store,
    );
    // Points for one test would replace an imported scheme, and so change those of all other tests.
    input.disabled = checked === null && !(key in points);
    return labelField(`points-${index}`, name, this.#watch(input, "points", key));
  }

  #drawMarkedParts() {
    const earlier = Object.entries(this.#draft.partNames);
    /** The published name of a row. A row whose published name has gone to another row has none.
     * @param {string} name */
    const findOrigin = (name) =>
      earlier.find(([, now]) => now === name)?.[0] ?? (earlier.some(([old]) => old === name) ? "" : name);
    /** @type {PartRow[]} */
    const parts = Object.entries(this.#read("manual")).map(([name, points]) => [
      name,
      points,
      findOrigin(name),
    ]);
    const origins = [...earlier.map(([old]) => old), ...parts.map(([, , origin]) => origin)].filter(Boolean);
    const store = () => {
      const names = origins.map((old) => [old, parts.find(([, , origin]) => origin === old)?.[0] || null]);
      this.#draft.setPartNames(Object.fromEntries(names.filter(([old, name]) => old !== name)));
      const named = parts.filter(([name, points]) => name || points !== null);
      // A part without points or with a repeated name must not vanish: Check refuses an empty text.
      const entries = named.map(([name, points], index) => [
        name,
        named.findIndex(([other]) => other === name) < index ? "" : (points ?? ""),
      ]);
      this.#setEntries("manual", Object.fromEntries(entries));
    };
    /** @param {PartRow} part */
    const drawPart = (part) => {
      const name = el("input", {
        type: "text",
        maxlength: 60,
        value: part[0],
        "aria-label": "Name of a part",
      });
      name.placeholder = "Such as Design";
      name.addEventListener("input", () => {
        part[0] = name.value.trim();
        store();
      });
      const points = drawNumber(part[1], "Points", (value) => {
        part[1] = value;
        store();
      });
      points.setAttribute("aria-label", "Points of this part");
      // assignment.yml can't have a name twice, so only the page knows of that fault.
      const isRepeated = () => Boolean(part[0]) && parts.some((each) => each !== part && each[0] === part[0]);
      this.#judges.set(name, () => (isRepeated() ? "another part has this name too" : ""));
      this.#judges.set(points, (faults) => (isRepeated() ? "" : findFault(faults, "manual", part[0])));
      const remove = () => {
        parts.splice(parts.indexOf(part), 1);
        store();
        row.remove();
        add.focus();
      };
      /** @type {HTMLElement} */
      const row = el("li", {}, name, points, iconButton("remove", "Remove this part", remove));
      return row;
    };
    const list = el("ul", { id: "marked-parts" }, ...parts.map(drawPart));
    const addPart = () => {
      parts.push(["", null, ""]);
      list
        .appendChild(drawPart(parts[parts.length - 1]))
        .querySelector("input")
        ?.focus();
    };
    const add = button({}, addPart, icon("add"), "Add a part");
    const text = "You give these points in the gradebook. Students see their grade when you release it.";
    return drawSection("Parts that you mark", text, el("div", {}, this.#watch(list, "manual")), add);
  }

  /** @type {(key: string) => Record<string, unknown>} */
  #read(key) {
    const value = this.#draft.state.values[key];
    return typeof value === "object" ? { ...value } : {};
  }

  /** A single number is the points of all tests. */
  #readPoints() {
    const { points } = this.#draft.state.values;
    return typeof points === "number" ? { "*": points } : this.#read("points");
  }

  /** @type {(key: string, entries: Record<string, unknown>) => void} */
  #setEntries(key, entries) {
    const kept = Object.entries(entries).filter(([, value]) => value !== null);
    this.#draft.set(key, kept.length ? Object.fromEntries(kept) : null);
  }
}
