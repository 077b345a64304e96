// The editor of a gateway that was installed without its libraries: a plain text area.

import { el, VERBATIM } from "./dom.js";
import { offsetOf } from "./text.js";

/** @type {(parent: HTMLElement, hooks: EditorHooks) => Editor} */
export function createEditor(parent, hooks) {
  const area = el("textarea", { ...VERBATIM, wrap: "off" });
  /** @type {ProjectFile} */
  let shown;
  const changed = () => {
    shown.text = area.value;
    hooks.changed();
  };
  area.addEventListener("input", changed);
  parent.append(area);
  return {
    show(file) {
      shown = file;
      area.value = file.text;
      area.readOnly = Boolean(file.access);
      area.setAttribute("aria-label", `Content of ${file.name}`);
    },
    select(position) {
      const offset = offsetOf(area.value, position);
      area.setSelectionRange(offset, offset);
    },
    focus: () => area.focus(),
    edit(changes) {
      for (const { from, to = from, insert } of changes.toReversed()) area.setRangeText(insert, from, to);
      changed();
    },
    mark() {}, // the list of problems below the editor has them
    markLine() {}, // without the libraries, there are no traces
    annotate() {}, // the list beside the editor has the comments
    cursorLine: () => area.value.slice(0, area.selectionStart).split("\n").length,
  };
}
