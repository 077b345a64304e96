// Marks a field whose value is wrong, with the reason below it.

import { el } from "./dom.js";
import { formatError } from "./grade-notes.js";
import { drawText } from "./hints.js";

/** @type {WeakMap<HTMLElement, HTMLElement>} */
const reasons = new WeakMap();
let count = 0;

/** Show why a control's value is wrong; an empty text removes the mark.
 * @type {(control: HTMLElement, text: string) => void} */
export function markField(control, text) {
  let reason = reasons.get(control);
  if (!reason) {
    if (!text) return;
    reason = el("span", { id: `fault-${++count}`, class: "fault bad", role: "status" });
    reasons.set(control, reason);
    control.closest("div, li")?.append(reason);
    const described = [control.getAttribute("aria-describedby"), reason.id];
    control.setAttribute("aria-describedby", described.filter(Boolean).join(" "));
  }
  if (reason.dataset.text === text) return; // a screen reader would repeat it
  reason.dataset.text = text;
  reason.replaceChildren(...(text ? drawText(formatError(new Error(text))) : []));
  if (control.matches("input")) control.setAttribute("aria-invalid", String(Boolean(text)));
}

/** Return the text of the fault at exactly this place in assignment.yml; empty if there is none.
 * @type {(faults: SettingFault[], ...place: string[]) => string} */
export const findFault = (faults, ...place) =>
  faults.find((fault) => JSON.stringify(fault.place) === JSON.stringify(place))?.text ?? "";

/** Mark a dialog's field for as long as its value can't be read. `others` are controls on which that depends.
 * @type {(field: import("./forms.js").Field, ...others: HTMLElement[]) => void} */
export function watchField({ label, control, read }, ...others) {
  const judge = () => {
    try {
      read();
      markField(control, "");
    } catch (error) {
      markField(control, /** @type {Error} */ (error).message.replace(`${label}: `, ""));
    }
  };
  for (const each of [control, ...others]) each.addEventListener("input", judge);
}
