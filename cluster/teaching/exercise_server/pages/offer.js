// The dialog that offers exercises to a course of a learning platform.

import { drawAudience } from "./audience.js";
import { el } from "./dom.js";
import { showMessage } from "./forms.js";
import { formatDate } from "./grade-notes.js";
import { drawLinkField } from "./student-links.js";

/** Show a new code. The course starts with the exercises' own rules, not with those of another course.
 * @type {(owner: import("./owner.js").Owner, ids: string[]) => Promise<void>} */
export async function showOffer({ page, gateway }, ids) {
  /** @type {[Offer, ExerciseList]} */
  const [{ code, expires }, { exercises }] = await Promise.all([
    gateway.call("POST", "v1/teacher/offers", { exercises: ids }),
    gateway.call("GET", "v1/exercises"),
  ]);
  const viewers = exercises
    .filter(({ id }) => ids.includes(id))
    .map(({ title, rules }) => ({ who: `${title}: students who open its activity`, rules }));
  const hint = `It works once, for one course, until ${formatDate(expires)}.`;
  await showMessage(
    page.root,
    "Offer to a learning platform's course",
    el("p", {}, "An instructor enters this code in the platform, when adding or opening the activity."),
    drawLinkField("Code", code, hint, "code").field,
    el("div", { id: "audience" }, ...drawAudience(viewers)),
    el("p", {}, "The course's instructors can change its times, and so read the task whenever they like."),
  );
}
