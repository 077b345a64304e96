// The dialog of a regrade: its progress, who gains and loses, and the teacher's decision.

import { openDialog } from "./dialogs.js";
import { button, el, sleep } from "./dom.js";
import { formatError, formatPoints, scalePoints } from "./grade-notes.js";
import { capitalize } from "./hints.js";
import { drawGradeTable, drawShare } from "./preview.js";
import { exercisePath } from "./requests.js";
import { count } from "./text.js";

const POLL_MS = 1000;

/** @type {(students: RegradedStudent[], keepHigher: boolean, withCourses: boolean) => (HTMLElement | string)[]} */
function drawPreview(students, keepHigher, withCourses) {
  const effects = students.map((student) => {
    const after = keepHigher ? student.after_kept : student.after;
    const maximum = (after ?? student.before)?.points_max ?? 0;
    const difference = scalePoints(after, maximum) - scalePoints(student.before, maximum);
    const isOpen = Boolean(student.failure || student.in_doubt);
    const effect = isOpen ? "none" : keepHigher ? student.effect_kept : student.effect;
    return { student, after, effect, isOpen, change: Number(difference.toFixed(6)) };
  });
  const [gains, losses] = ["gains", "loses"].map((kind) => effects.filter(({ effect }) => effect === kind));
  const failures = effects.filter(({ isOpen }) => isOpen);
  const rescaled = effects.filter(({ effect }) => effect === "new maximum").length;
  const same = effects.length - gains.length - losses.length - failures.length - rescaled;
  const listed = [...failures, ...losses.sort((one, other) => one.change - other.change), ...gains];
  const rows = listed.map(({ student, after, isOpen, change }) => {
    const facts = [student.id, withCourses && student.course_name, after?.unmarked && "unmarked"];
    const [sign, kind] = change > 0 ? ["+", "good"] : ["\u2212", "bad"];
    const problem = student.failure ? `Stays. ${capitalize(student.failure)}` : "In doubt until you decide";
    const cells = isOpen
      ? [el("td", { colspan: 2, class: "warn" }, problem)]
      : [drawShare(after), el("td", { class: `number ${kind}` }, sign + formatPoints(Math.abs(change)))];
    return { ...student, facts, cells };
  });
  const summary = [
    `Higher: ${count(gains.length, "student")}.`,
    `Lower: ${losses.length}.`,
    `Unchanged: ${same}.`,
    rescaled > 0 && `The same share of a new maximum: ${rescaled}.`,
    failures.length > 0 && `Without new points: ${failures.length}.`,
  ];
  return [
    el("p", { id: "effects", role: "status" }, summary.filter(Boolean).join(" ")),
    rows.length ? drawGradeTable(rows, "Change") : "",
  ];
}

/** Return the progress of a regrade in words.
 * @param {Regrade} regrade */
export function describeRegrade({ state, version, attempts, pending }) {
  return {
    none: "There is nothing to regrade: the current version has graded all attempts. After a fault of the cluster, you can run them again.",
    running: `Regrading with version ${version}: ${attempts - pending} of ${count(attempts, "attempt")} done. No grade changes yet.`,
    ready: `Version ${version} has regraded ${count(attempts, "attempt")}. No grade changes until you apply the result.`,
    applying: `The new grades are being stored; ${count(attempts, "attempt")} left.`,
  }[state];
}

/** Start a regrade or join the one in progress, and return whether the teacher has applied it.
 * @type {(page: TeacherPage, place: Place, withCourses: boolean) => Promise<boolean>} */
export async function reviewRegrade({ root, gateway }, place, withCourses) {
  /** @type {Regrade | undefined} */
  let regrade;
  /** @type {Promise<boolean> | undefined} */
  let decision;
  let hasAll = false;
  const status = el("p", { role: "status" }, "Starting the regrade.");
  const progress = el("progress", { "aria-label": "Regraded attempts" });
  const preview = el("div");
  const error = el("p", { class: "bad", role: "alert" });
  const [keepHigher, giveBack] = [0, 1].map(() => el("input", { type: "checkbox" }));
  const options = el(
    "div",
    { class: "options", hidden: true },
    el("label", {}, keepHigher, "Keep the earlier points where they are higher"),
    el("label", {}, giveBack, "Give the regraded attempts back"),
  );
  /** @type {(method: string, body?: object) => void} */
  const decide = (method, body) => {
    decision = gateway.call(method, exercisePath(place, "regrade"), body).then(
      () => {
        dialog.close();
        return method === "PATCH";
      },
      (refusal) => {
        error.textContent = formatError(refusal);
        return false;
      },
    );
  };
  const confirm = () =>
    decide("PATCH", {
      version: regrade?.version,
      keep_higher: keepHigher.checked,
      give_back: giveBack.checked,
    });
  const discard = button({ hidden: true }, () => decide("DELETE"), "Discard");
  const again = button({ hidden: true }, () => follow(true), "Run all attempts again");
  const restore = button(
    { hidden: true },
    () => decide("PATCH", { version: regrade?.version, restore_higher: true }),
    "Restore the higher points",
  );
  const apply = button({ class: "primary", hidden: true }, confirm, "Apply");
  const { dialog, closed } = openDialog(root, {
    ...{ id: "regrade", title: "Regrade", content: [status, progress, preview, options, error] },
    ...{ leave: "Close", actions: [again, restore, discard, apply] },
  });
  const draw = () => {
    if (!regrade) return;
    const { state, attempts, pending } = regrade;
    status.textContent = describeRegrade(regrade);
    Object.assign(progress, { hidden: state !== "running", max: attempts || 1, value: attempts - pending });
    discard.hidden = state !== "running" && state !== "ready";
    again.hidden = state !== "none" && (state !== "ready" || hasAll);
    options.hidden = apply.hidden = state !== "ready";
    restore.hidden = state !== "none" || !regrade.restorable.length;
    if (state === "ready")
      preview.replaceChildren(...drawPreview(regrade.students, keepHigher.checked, withCourses));
    else if (restore.hidden) preview.replaceChildren();
    else
      preview.replaceChildren(
        el("p", {}, "An earlier regrade did not keep these higher points."),
        ...drawPreview(regrade.restorable, true, withCourses),
      );
  };
  /** @param {boolean} all whether the attempts that the current version has graded run too */
  const follow = async (all) => {
    again.disabled = true;
    for (let method = "POST"; dialog.open; method = "GET") {
      try {
        regrade = await gateway.call(
          method,
          exercisePath(place, "regrade", all && method === "POST" ? "all" : ""),
        );
        hasAll ||= all;
        error.textContent = "";
        draw();
      } catch (refusal) {
        error.textContent = formatError(refusal);
        progress.hidden = status.hidden = !regrade;
      }
      if (regrade?.state !== "running") break;
      await sleep(POLL_MS);
    }
    again.disabled = false;
  };
  keepHigher.addEventListener("change", draw);
  follow(false);
  await closed;
  return (await decision) ?? false;
}
