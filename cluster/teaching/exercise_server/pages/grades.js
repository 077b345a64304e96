// Draws an exercise's rules, the result of an attempt, and the list of attempts.

import { button, el, icon } from "./dom.js";
import {
  describeGrade,
  describePenalty,
  drawComment,
  drawFacts,
  drawRemark,
  drawTag,
  formatDate,
  formatPoints,
  formatScore,
  formatShare,
  getNetScore,
  listDeadlines,
  measureShare,
} from "./grade-notes.js";
import { capitalize, drawLineLink } from "./hints.js";
import { explainWithheld } from "./marks.js";
import { findReference } from "./project.js";
import { drawTest, drawTrace } from "./reports.js";
import { count } from "./text.js";

/** @typedef {import("./grade-notes.js").Scored} Scored */

/** @param {StudentView} view */
export function drawRules(view) {
  const { rules, student, attempts_left: left, points_max, manual = {}, grade, comment, history } = view;
  const parts = Object.entries(manual).map(([name, maximum]) => `${name} (up to ${formatPoints(maximum)})`);
  const allowed = left === null ? "Any number" : `${left} of ${rules.attempts} left`;
  const change = history?.at(-1);
  return drawFacts([
    grade ? ["Your grade", describeGrade(grade)] : ["Points", formatPoints(points_max)],
    ["Marked by hand", parts.join(", ")],
    ["Your grade", student !== null && explainWithheld(view)],
    [
      "Changed",
      change && change.cause !== "attempt" && `${formatDate(change.time, false)}: ${change.description}`,
    ],
    ["Comment", drawComment(comment)],
    ...listDeadlines(rules),
    student === null
      ? ["Practice", "Submissions are not recorded"]
      : ["Attempts", rules.attempts === 1 ? allowed : `${allowed}; the ${rules.counts} one counts`],
  ]);
}

/** @param {number} share from 0 to 1 */
export function drawBar(share) {
  const bar = el("div", { class: "bar" }, el("div"));
  bar.style.setProperty("--share", `${100 * share}%`);
  return bar;
}

/** Return a function that labels a test or a group. Their points are shown only if they add up to the total.
 * Otherwise the total is scaled, and they are only weights.
 * @type {(result: AttemptResult) => (part: Scored) => string} */
function chooseLabels(result) {
  const parts = [...result.tests, ...result.groups, ...result.parts].filter(
    ({ points_max }) => points_max !== null,
  );
  /** @param {"points" | "points_max"} field */
  const addsUp = (field) =>
    Math.abs(parts.reduce((sum, part) => sum + (part[field] ?? 0), 0) - (result[field] ?? 0)) < 0.005;
  const exact = addsUp("points") && addsUp("points_max");
  const equal = new Set(parts.map(({ points_max }) => points_max).filter(Boolean)).size < 2;
  return ({ points, points_max }) => {
    if (points_max === null) return "";
    if (!points_max && (points ?? 0) < 0)
      return `${exact ? "\u2212" : "penalty of weight "}${formatPoints(-(points ?? 0))}`;
    if (exact) return `${formatPoints(points)} / ${formatPoints(points_max)}`;
    const partial = points && points < points_max ? `${Math.floor((100 * points) / points_max)}% earned` : "";
    return [partial, !equal && `weight ${formatPoints(points_max)}`].filter(Boolean).join(", ");
  };
}

/** Return a link to a place such as `Bank.java:7`; null if the student has no such file.
 * @type {(location: string, workspace: SourceView, label?: string) => HTMLElement | null} */
function drawLocation(location, workspace, label = location) {
  const found = findReference(workspace.project.files, `${location}:`);
  return found && drawLineLink(workspace, found, label);
}

/** Return a test's message without the line that its title repeats.
 * @param {GradedTest} test */
const omitTitle = ({ message, title }) =>
  message
    .split("\n")
    .filter((line) => !title || (line !== title && line !== `call: ${title}`))
    .join("\n");

/** @type {(test: GradedTest, label: string, workspace: SourceView) => HTMLElement} */
function drawGradedTest(test, label, workspace) {
  const { name, title, group, verdict, passed, hidden, location } = test;
  const item = drawTest(
    {
      ...{ class: group, name, display_name: title || name },
      ...{ message: omitTitle(test), expected: null, actual: null },
      ...{ verdict: passed ? "passed" : verdict || "not run", trace: "", stdout: "" },
    },
    workspace,
  );
  item.firstElementChild?.append(
    hidden ? el("span", { class: "tag", title: "Its details are not shown" }, icon("lock"), "hidden") : "",
    el("span", { class: "share" }, label),
  );
  const link = drawLocation(location, workspace);
  if (link) item.append(el("p", {}, "at ", link));
  return item;
}

/** @type {(part: GradedPart, label: string, workspace: SourceView) => HTMLElement} */
function drawPart({ name, points, points_max, passed, summary, details, findings }, label, workspace) {
  /** @param {GradedPart["findings"][0]} finding */
  const drawFinding = ({ file, line, message }) => {
    const place = line ? `${file}:${line}` : file;
    return el("li", {}, drawLocation(`${file}:${line || 1}`, workspace, place) ?? place, ` ${message}`);
  };
  return el(
    "li",
    {},
    el(
      "div",
      { class: "test-head" },
      el("b", {}, name),
      el("span", { class: passed ? "muted" : "bad" }, summary),
      el("span", { class: "share" }, points || points_max ? label : ""),
    ),
    el("ul", {}, ...details.map((text) => el("li", {}, text)), ...findings.map(drawFinding)),
  );
}

/** @type {(group: AttemptResult["groups"][0], label: string) => HTMLElement} */
function drawGroup({ name, points }, label) {
  const share = [!points && "not earned", label].filter(Boolean).join(", ") || "earned";
  return el("li", { class: "test-head" }, el("b", {}, name), el("span", { class: "share" }, share));
}

/** @type {(title: string, text: string, kind: string, ...more: (HTMLElement | string)[]) => HTMLElement} */
export const drawState = (title, text, kind, ...more) =>
  el("div", { class: `state ${kind}` }, el("h2", {}, title), el("p", {}, text), ...more);

/** Say that a test of a pending attempt has timed out.
 * @type {(timeout: AttemptTimeout, workspace: SourceView) => HTMLElement} */
function drawTimeout({ location }, workspace) {
  const text = "Look for an endless loop. The other tests still run. Your submission is stored.";
  const place = location && el("p", {}, "It was stopped at ", drawLocation(location, workspace) ?? location);
  return drawState("A test has reached its time limit", text, "busy", place);
}

/** Return the first line of the compiler's first error; empty if it has only warnings.
 * @param {string} messages */
export const findFirstError = (messages) =>
  messages.split("\n").find((line) => line.includes(": error:")) ?? "";

/** Return the tests that the compiler's errors do not explain. A test that calls a missing method has its own.
 * @param {AttemptResult} result */
const listUnexplained = ({ tests, compiler }) =>
  findFirstError(compiler) ? tests.filter(({ verdict }) => verdict !== "compile_error") : tests;

/** With `manual` parts, the result's points are only those of the tests.
 * @type {(attempt: Attempt, workspace: SourceView, record: Pick<StudentView, "rules" | "manual">) => (HTMLElement | string)[]} */
export function drawResult({ number, result, timeout, after_penalty, sealed }, workspace, { rules, manual }) {
  if (!result && timeout) return [drawTimeout(timeout, workspace)];
  if (!result)
    return [
      drawState("Waiting for the result", "Your submission is stored. You may close this page.", "busy"),
    ];
  if (result.points === null && !sealed)
    return [
      drawState("Not graded", `${capitalize(result.message)}.`, "caution"),
      result.compiler && el("pre", { id: "compiler" }, ...drawTrace(result.compiler, workspace)),
    ];
  const { points_max, tests, groups, parts, compiler } = result;
  const points = getNetScore({ ...result, after_penalty }).points ?? 0;
  const penalty =
    points < (result.points ?? 0) &&
    `This is late work: ${formatScore(result)}, with ${describePenalty(rules)}.`;
  const label = sealed ? () => "" : chooseLabels(result);
  const headline = sealed
    ? number
      ? "Results are sealed"
      : "Practice runs only the visible tests"
    : formatScore({ points, points_max }) + (manual ? " for the tests" : "");
  const passed = tests.filter((test) => test.passed).length;
  const listed = listUnexplained(result);
  const blocked = tests.length - listed.length;
  // A hidden test only says that it has failed, even if it did not compile.
  const nothingRan =
    blocked > 0 &&
    listed.every(({ verdict, hidden }) => ["not_run", "skipped", hidden && "failed"].includes(verdict));
  const cause = nothingRan
    ? "No test could run, because of a compile error."
    : `${count(blocked, "test")} could not run, because of a compile error.`;
  const remarks = [penalty || "", result.message, ...result.notes, blocked ? cause : ""].filter(Boolean);
  /** @type {<T extends Scored>(id: string, name: string, items: T[], draw: (item: T, label: string, workspace: SourceView) => HTMLElement) => HTMLElement} */
  const drawList = (id, name, items, draw) =>
    el("ul", { id, "aria-label": name }, ...items.map((item) => draw(item, label(item), workspace)));
  const tally = `${passed} of ${count(tests.length, sealed ? "visible test" : "test")} passed`;
  return [
    el(
      "div",
      { class: `score${!sealed && points >= points_max ? " full" : ""}` },
      el("h2", { id: "points" }, headline),
      tests.length && !nothingRan ? el("span", { class: "muted" }, tally) : "",
      sealed ? "" : drawBar(measureShare({ points, points_max })),
    ),
    ...remarks.map((text) => drawRemark(text)),
    compiler && el("pre", { id: "compiler" }, ...drawTrace(compiler, workspace)),
    parts.length ? drawList("parts", "Further parts of the score", parts, drawPart) : "",
    groups.length && !nothingRan ? drawList("groups", "Groups of tests", groups, drawGroup) : "",
    nothingRan ? "" : drawList("tests", "Tests", listed, drawGradedTest),
  ];
}

/** List the attempts, the latest first.
 * @type {(record: Pick<StudentView, "attempts" | "grade">, shown: number | undefined, open: (number: number) => unknown) => HTMLElement} */
export function drawAttempts({ attempts, grade }, shown, open) {
  const items = attempts.toReversed().map((attempt) => {
    const { number, created, status, late, kept, returned, accepted, doubt } = attempt;
    const ungraded = doubt ? { open: "in doubt", correctable: "restricted" }[doubt] : "not graded";
    const graded = attempt.sealed ? "sealed" : formatShare(getNetScore(attempt));
    const outcome = { pending: "waiting", ungraded, graded }[status];
    const row = button(
      { class: "plain", "aria-current": number === shown && "true", "data-number": number },
      () => open(number),
      el("b", {}, `Attempt ${number}`),
      el("span", { class: "muted" }, formatDate(created, false)),
      number === grade?.attempt && !grade.manual ? drawTag("counts") : "",
      late ? drawTag("late", "caution") : "",
      accepted ? drawTag("accepted draft", "quiet") : "",
      kept ? drawTag(`keeps ${formatPoints(kept)}`, "quiet") : "",
      returned ? drawTag("given back", "quiet") : "",
      el("span", { class: "share" }, outcome),
    );
    return el("li", {}, row);
  });
  return el("ul", {}, ...items);
}
