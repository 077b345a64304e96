// A student's unsubmitted draft on the teacher's page.

import { confirm } from "./dialogs.js";
import { button, el } from "./dom.js";
import { drawTag, formatDate } from "./grade-notes.js";
import { drawState } from "./grades.js";

/** Stands for the latest draft among the numbers of attempts. */
export const DRAFT = -1;

/** Return a draft's row in the list of attempts.
 * @type {(saved: string, isShown: boolean, open: () => unknown, number?: number) => HTMLElement} */
export const drawDraftRow = (saved, isShown, open, number = DRAFT) =>
  el(
    "li",
    {},
    button(
      { class: "plain", "aria-current": isShown && "true", "data-number": number },
      open,
      el("b", {}, number === DRAFT ? "Draft" : "Draft at the deadline"),
      el("span", { class: "muted" }, formatDate(saved, false)),
      drawTag("not submitted", "caution"),
    ),
  );

/** Return what is shown in place of a result. `accept` is called after the teacher's confirmation.
 * @type {(root: ParentNode, draft: ReviewedDraft, accept: () => unknown) => HTMLElement[]} */
export function drawDraft(root, { saved, warnings }, accept) {
  const time = formatDate(saved, false);
  const ask = async () => {
    const text = [`It is graded as an attempt of ${time}, and can't be withdrawn`, ...warnings, ""].join(
      ". ",
    );
    if (await confirm(root, "Accept the draft?", text.trim(), "Accept")) accept();
  };
  const state = drawState("Not submitted", `The student last changed this code on ${time}.`, "empty");
  state.append(button({ id: "accept" }, ask, "Accept the draft…"));
  return [...warnings.map((text) => el("p", { class: "remark" }, text)), state];
}
