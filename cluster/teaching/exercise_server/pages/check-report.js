// The result of Check: the tests with the solution's outputs, the warnings, and what students get.

import { el, icon } from "./dom.js";
import { countPoints, drawRemark, formatPoints } from "./grade-notes.js";
import { capitalize, drawText } from "./hints.js";
import { count } from "./text.js";

/** @param {string[]} texts */
export const drawRemarks = (texts) => [...new Set(texts)].map((text) => drawRemark(text));

/** @param {CheckReport} report */
export function summarizeReport({ tests, points_max }) {
  const hidden = tests.filter((test) => test.hidden).length;
  return `${count(tests.length, "test")}, ${hidden} hidden, ${countPoints(points_max)}`;
}

/** @param {CheckReport} report */
export const drawStarter = ({ starter }) => (starter ? el("p", {}, `${starter}.`) : "");

/** Return a sentence for those who can't see the report; empty if it has no warnings.
 * @param {CheckReport} report */
export const mentionWarnings = ({ warnings }) =>
  warnings.length ? `The result of the check has ${count(warnings.length, "warning")}.` : "";

/** @param {CheckReport["tests"][0]} test */
function drawTest({ name, hidden, points, input, output }) {
  const lines = [input, output].filter(Boolean).join("\n");
  const head = el(
    "div",
    { class: "test-head" },
    el("b", {}, name),
    hidden ? el("span", { class: "tag" }, "hidden") : "",
    el("span", { class: "share" }, points === null ? "" : formatPoints(points)),
  );
  return el("li", {}, head, lines && el("pre", {}, lines));
}

/** @param {CheckReport["files"][0]} file */
const drawFile = ({ name, text, locked }) =>
  el(
    "details",
    {},
    el("summary", {}, name, " ", locked ? el("span", { class: "tag quiet" }, "read-only") : ""),
    el("pre", {}, text ?? "This file is not UTF-8 text."),
  );

/** @param {PublishedFolder} checked */
export function drawReport({ report, exercise }) {
  const { tests, files, attachments, roles } = report;
  const advice = "Read these outputs: a mistake in your solution becomes the expected output.";
  const uses = roles.map(({ path, role, reason }) =>
    el("li", {}, el("b", {}, path), ` ${role}${reason && `: ${reason}`}`),
  );
  return [
    el(
      "div",
      { id: "passed" },
      el("h2", { class: "good" }, icon("check"), "Ready to publish"),
      el("p", {}, `${summarizeReport(report)} (${report.points})`),
      drawStarter(report),
    ),
    ...drawRemarks([...report.warnings, ...exercise.warnings]),
    el(
      "section",
      {},
      el("h3", {}, "Tests"),
      tests.some(({ derived }) => derived) ? el("p", { class: "muted" }, advice) : "",
      el("ul", { id: "checked-tests" }, ...tests.map(drawTest)),
    ),
    el(
      "section",
      { id: "public-files" },
      el("h3", {}, "Students get the statement, and these files"),
      ...files.map(drawFile),
      ...attachments.map((path) => el("p", {}, path)),
      files.length + attachments.length ? "" : el("p", { class: "muted" }, "None."),
    ),
    el(
      "section",
      {},
      el("details", {}, el("summary", {}, "How each file is used"), el("ul", {}, ...uses)),
      ...report.advice.map((text) => el("p", {}, ...drawText(`${capitalize(text)}.`))),
    ),
  ];
}
