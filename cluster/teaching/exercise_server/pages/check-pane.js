// The editor's pane "Result of the check": the report of a check that has passed, or why the gateway refused the
// folder. Two refusals have buttons: doubts ask for answers, and a conflict offers ways to resolve it.

import { drawReport } from "./check-report.js";
import { announce, button, el } from "./dom.js";
import { askDoubts } from "./doubts.js";
import { Conflict } from "./folder-publisher.js";
import { formatError } from "./grade-notes.js";
import { drawState } from "./grades.js";
import { GatewayError } from "./requests.js";
import { count } from "./text.js";

/** The last check. `editCount` is the number of edits that the draft had when it was sent.
 * @typedef {{kind: "none" | "running"} | {kind: "passed", result: PublishedFolder, editCount: number}
 *   | {kind: "failed", error: unknown, editCount?: number}} Check */

/** What the buttons of a refusal do.
 * @typedef {object} Remedies
 * @property {(answers: Answer[]) => unknown} answer
 * @property {() => unknown} compare
 * @property {() => unknown} download
 * @property {() => unknown} discard
 * @property {(revision: Conflict["revision"]) => unknown} overwrite
 */

export class CheckPane {
  element = el("div", {
    id: "check-report",
    class: "view",
    role: "region",
    "aria-label": "Result",
    tabindex: 0,
  });
  #outdatedRemark = el("p", { class: "remark" }, "You have changed the exercise since this check.");
  #remedies;
  /** Whether the draft has changed since the check. */
  #isOutdated = false;
  /** @type {Check | undefined} */
  #drawnCheck;

  /** @param {Remedies} remedies */
  constructor(remedies) {
    this.#remedies = remedies;
  }

  /** Each check is drawn only once. Drawing it again would lose the focus, and the answers that are selected.
   * Only doubts are drawn again, after the next edit, because that edit may have removed their cause.
   * @type {(check: Check, editCount: number) => void} */
  render(check, editCount) {
    const isOutdated = "editCount" in check && check.editCount !== editCount;
    const mustDraw =
      check !== this.#drawnCheck || (check.kind === "failed" && isOutdated !== this.#isOutdated);
    this.#isOutdated = isOutdated;
    this.#outdatedRemark.hidden = !isOutdated;
    if (mustDraw) this.element.replaceChildren(this.#outdatedRemark, ...this.#draw(check));
    this.#drawnCheck = check;
  }

  /** Scroll to a finished check, and tell a screen reader of it. Without a text, a refusal is read out.
   * @param {string} [text] */
  reveal(text) {
    if (this.#drawnCheck?.kind !== "running") this.element.scrollIntoView({ block: "nearest" });
    const refusal = [...this.element.querySelectorAll("#refusal > :is(h2, pre)")];
    announce(this.element, text ?? refusal.map(({ textContent }) => textContent).join(". "));
  }

  /** @param {Check} check */
  #draw(check) {
    if (check.kind === "passed") return drawReport(check.result);
    if (check.kind === "failed") return [this.#drawRefusal(check.error)];
    if (check.kind === "running")
      return [drawState("Checking", "Your solution runs with all tests.", "busy")];
    const text = "Check runs your solution. It shows the expected outputs, and what students get.";
    return [drawState("Not checked yet", text, "")];
  }

  /** @param {unknown} error */
  #drawRefusal(error) {
    const { answer, compare, download, discard, overwrite } = this.#remedies;
    /** @type {(title: string, ...content: HTMLElement[]) => HTMLElement} */
    const draw = (title, ...content) =>
      el("div", { id: "refusal" }, el("h2", { class: "bad" }, title), ...content);
    if (error instanceof GatewayError && error.doubts.length) {
      const { fields, read } = askDoubts(error.doubts);
      if (this.#isOutdated) {
        // The teacher may still need to read the other doubts, but their answers could name files that are gone.
        for (const field of fields) field.toggleAttribute("disabled");
        const again = button({ class: "primary" }, () => answer([]), "Check again");
        return el(
          "div",
          { id: "refusal" },
          again,
          el("details", {}, el("summary", {}, "The earlier doubts"), ...fields),
        );
      }
      const apply = button({ class: "primary" }, () => answer(read()), "Apply and check again");
      return draw(`Decide ${count(error.doubts.length, "doubt")} before you publish`, ...fields, apply);
    }
    const text = el("pre", {}, formatError(error));
    if (!(error instanceof Conflict)) return draw("Not ready to publish", text);
    const choices = el(
      "p",
      { class: "choices" },
      button({}, compare, "Compare"),
      button({}, download, "Download mine"),
      button({}, discard, "Discard mine…"),
      button({}, () => overwrite(error.revision), "Publish mine anyway…"),
    );
    return draw("Somebody else has changed this exercise", text, choices);
  }
}
