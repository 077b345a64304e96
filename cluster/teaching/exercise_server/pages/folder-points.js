// Fields for the keys of assignment.yml that give points and limit time. The gateway judges their values.

import { button, el, icon, iconButton } from "./dom.js";
import { labelField } from "./forms.js";
import { escapePattern, listRows } from "./test-rows.js";

/** @typedef {import("./folder-draft.js").FolderDraft} FolderDraft */
/** @typedef {[name: string, points: unknown, publishedName: string]} PartRow */

/** Other text is passed on, so that Check refuses it. With three decimals, a comma may separate thousands.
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

  /** @param {FolderDraft} draft */
  constructor(draft) {
    this.#draft = draft;
  }

  /** @param {CheckReport["tests"]} checked those of the last check, which alone finds JUnit's tests */
  show(checked) {
    const draft = this.#draft;
    const { values } = draft.state;
    /** @type {(key: string, label: string, hint: string) => HTMLElement} */
    const drawLimit = (key, label, hint) => {
      /** @param {unknown} value */
      const store = (value) => this.#setEntries("limits", { ...this.#read("limits"), [key]: value });
      return labelField(key, label, drawNumber(values.limits?.[key], "The server's", store), hint);
    };
    const total = drawNumber(values.out_of, "Their sum", (value) => draft.set("out_of", value));
    const sealed = el("input", { id: "sealed", type: "checkbox", checked: values.sealed === true });
    sealed.addEventListener("change", () => draft.set("sealed", sealed.checked || null));
    const units = checked.filter(({ kind }) => kind === "unit").map(({ name }) => name);
    const tests = [...units, ...listRows(draft)].map((name, index) =>
      this.#drawTest(name, index, checked.find((test) => test.name === name)?.points),
    );
    const hasUnlisted = !units.length && draft.list("junit").length > 0;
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
      drawSection("Points of each test", hasUnlisted ? "Check lists the JUnit tests here." : "", ...tests),
      this.#drawMarkedParts(),
    );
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
    return labelField(`points-${index}`, name, input);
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
    return drawSection("Parts that you mark", text, list, add);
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
