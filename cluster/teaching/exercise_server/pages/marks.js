// Marks and sealed results in words, for students and teachers.

import { el } from "./dom.js";
import { deductPenalty, drawFacts, formatDate, formatPoints, formatShare } from "./grade-notes.js";
import { drawLineLink } from "./hints.js";

/** @typedef {Pick<Marks["comments"][0], "file" | "line" | "text"> & {author?: string}} LineComment */

/** Split a text as the editor does.
 * @param {string} text */
export const splitLines = (text) => text.split(/\r\n?|\n/);

/** Return why a student has no grade yet, although there may be attempts; empty if nothing holds it back.
 * @param {Pick<StudentView, "sealed" | "release" | "unmarked" | "in_doubt">} record */
export function explainWithheld({ sealed, release, unmarked, in_doubt }) {
  if (sealed) return `Sealed until ${release ? formatDate(release) : "your teacher releases it"}`;
  if (unmarked) return "Being marked";
  return in_doubt ? "Your teacher will decide" : "";
}

/** Each comment quotes its line, because a student's editor may have other code by now.
 * @type {(comments: LineComment[], files: Record<string, string>, view: SourceView, drawActions?: (comment: LineComment) => HTMLElement[]) => HTMLElement} */
export function drawLineComments(comments, files, view, drawActions) {
  const lines = new Map(Object.entries(files).map(([name, text]) => [name, splitLines(text)]));
  /** @param {LineComment} comment */
  const draw = (comment) => {
    const { file: name, line, text, author = "" } = comment;
    const place = line ? `${name}:${line}` : name;
    const file = view.project.files.find((one) => one.name === name);
    const quoted = lines.get(name)?.[line - 1]?.trim();
    const head = el(
      "div",
      { class: "test-head" },
      file ? drawLineLink(view, { file, line: line || 1 }, place) : place,
      el("span", { class: "share" }, author),
      ...(drawActions?.(comment) ?? []),
    );
    return el("li", {}, head, quoted ? el("pre", {}, quoted) : "", el("p", { class: "comment-text" }, text));
  };
  const sorted = comments.toSorted(
    (one, other) => one.file.localeCompare(other.file) || one.line - other.line,
  );
  return el("ul", { id: "line-comments", "aria-label": "Comments on the code" }, ...sorted.map(draw));
}

/** Return an attempt's marks as its student reads them: after any penalty, like the points of the tests.
 * @type {(attempt: Attempt, record: Pick<StudentView, "manual" | "rules">, view: SourceView) => (HTMLElement | string)[]} */
export function drawMarks({ marks, submission, late }, { manual = {}, rules }, view) {
  if (!marks) return [];
  const facts = drawFacts(
    Object.entries(manual).map(([name, points_max]) => {
      const given = { points: marks.points[name], points_max };
      const counted = deductPenalty({ ...given, late }, rules);
      const before =
        counted.points === given.points ? "" : ` (${formatPoints(given.points)} before the penalty)`;
      return [name, formatShare(counted) + before];
    }),
  );
  return [
    facts.length ? el("dl", { id: "marks", "aria-label": "Marked by your teacher" }, ...facts) : "",
    marks.comments.length ? drawLineComments(marks.comments, submission?.files ?? {}, view) : "",
  ];
}
