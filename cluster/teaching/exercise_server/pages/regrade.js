// The dialog of a regrade: its progress, who gains and loses, and the teacher's decision.

import { openDialog } from "./dialogs.js";
import { button, el, sleep } from "./dom.js";
import { formatError, formatPoints } from "./grade-notes.js";
import { capitalize } from "./hints.js";
import { drawGradeTable, drawShare } from "./preview.js";
import { exercisePath } from "./requests.js";
import { count } from "./text.js";

const POLL_MS = 1000;

/** The kinds of outcomes with their headings, in the order of the summary. The first three are always named. */
const KINDS = {
  gains: "Higher",
  loses: "Lower",
  none: "Unchanged",
  "new maximum": "The same share of a new maximum",
  graded: "With a grade afterwards",
  ungraded: "Without a grade afterwards",
  failed: "Without new points",
};

/** Select the gateway's preview for the chosen option.
 * @type {(student: RegradedStudent, keepHigher: boolean) => {student: RegradedStudent, kind: keyof typeof KINDS, after: StudentGrade | null, change: number, remark?: string}} */
function selectOutcome(student, keepHigher) {
  const { after, effect, change, remark } = keepHigher
    ? {
        after: student.after_kept,
        effect: student.effect_kept,
        change: student.change_kept,
        remark: student.remark_kept,
      }
    : student;
  if (student.failure)
    return { student, kind: "failed", after, change: 0, remark: `not regraded: ${student.failure}` };
  return {
    student,
    kind: remark ? (after ? "graded" : "ungraded") : effect,
    after,
    change: change ?? 0,
    remark,
  };
}

/** @type {(students: RegradedStudent[], keepHigher: boolean, withCourses: boolean) => (HTMLElement | string)[]} */
function drawPreview(students, keepHigher, withCourses) {
  const outcomes = students.map((student) => selectOutcome(student, keepHigher));
  /** @param {string} wanted */
  const select = (wanted) => outcomes.filter(({ kind }) => kind === wanted);
  const losses = select("loses").sort((one, other) => one.change - other.change);
  const listed = [...select("failed"), ...losses, ...["ungraded", "gains", "graded"].flatMap(select)];
  const rows = listed.map(({ student, kind, after, change, remark }) => {
    const [sign, colour] = kind === "gains" ? ["+", "good"] : ["\u2212", "bad"];
    const cell = remark
      ? el("td", { class: kind !== "graded" && "warn" }, capitalize(remark))
      : el("td", { class: `number ${colour}` }, sign + formatPoints(Math.abs(change)));
    return {
      ...student,
      facts: [student.id, withCourses && student.course_name],
      cells: [drawShare(after), cell],
    };
  });
  const summary = Object.entries(KINDS).flatMap(([kind, heading], index) => {
    const size = select(kind).length;
    return size || index < 3 ? `${heading}: ${index ? size : count(size, "student")}.` : [];
  });
  return [
    el("p", { id: "effects", role: "status" }, summary.join(" ")),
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

/** Start a regrade or join the one in progress, and return the teacher's decision in words; empty for none.
 * @type {(page: TeacherPage, place: Place, withCourses: boolean) => Promise<string>} */
export async function reviewRegrade({ root, gateway }, place, withCourses) {
  /** @type {Regrade | undefined} */
  let regrade;
  /** @type {Promise<string> | undefined} */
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
  /** @type {(method: string, done: string, body?: object) => void} */
  const decide = (method, done, body) => {
    decision = gateway.call(method, exercisePath(place, "regrade"), body).then(
      () => {
        dialog.close();
        return done;
      },
      (refusal) => {
        error.textContent = formatError(refusal);
        return "";
      },
    );
  };
  const confirm = () =>
    decide("PATCH", "The regrade was applied.", {
      version: regrade?.version,
      keep_higher: keepHigher.checked,
      give_back: giveBack.checked,
    });
  const discard = button({ hidden: true }, () => decide("DELETE", ""), "Discard");
  const keep = button(
    { hidden: true },
    () => decide("PATCH", "The old points were kept.", { version: regrade?.version, keep_old: true }),
    "Keep the old points",
  );
  const again = button({ hidden: true }, () => follow(true), "Run all attempts again");
  const restore = button(
    { hidden: true },
    () =>
      decide("PATCH", "The higher points were restored.", {
        version: regrade?.version,
        restore_higher: true,
      }),
    "Restore the higher points",
  );
  const apply = button({ class: "primary", hidden: true }, confirm, "Apply");
  const { dialog, closed } = openDialog(root, {
    ...{ id: "regrade", title: "Regrade", content: [status, progress, preview, options, error] },
    ...{ leave: "Close", actions: [again, restore, discard, keep, apply] },
  });
  const draw = () => {
    if (!regrade) return;
    const { state, attempts, pending, outdated } = regrade;
    status.textContent = describeRegrade(regrade);
    Object.assign(progress, { hidden: state !== "running", max: attempts || 1, value: attempts - pending });
    keep.hidden = !outdated || state === "applying";
    discard.hidden = !keep.hidden || (state !== "running" && state !== "ready");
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
        // If the quota has no room for new results, the teacher can still keep the old ones.
        regrade ??= await gateway.call("GET", exercisePath(place, "regrade")).catch(() => undefined);
        keep.hidden = !regrade?.outdated;
      }
      if (regrade?.state !== "running") break;
      await sleep(POLL_MS);
    }
    again.disabled = false;
  };
  keepHigher.addEventListener("change", draw);
  follow(false);
  await closed;
  return (await decision) ?? "";
}
