// Marks and sealed results in words, for students and teachers.

import { button, el } from "./dom.js";
import { drawFacts, formatDate, formatPoints, formatShare } from "./grade-notes.js";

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

/** The lines that an excerpt has on each side of the commented line. */
const CONTEXT_LINES = 4;

/** Show a line among its neighbours, for a reader whose editor has other code.
 * @type {(lines: string[], line: number) => HTMLElement[]} */
function drawExcerpt(lines, line) {
  const start = Math.max(line - 1 - CONTEXT_LINES, 0);
  const rows = lines.slice(start, line + CONTEXT_LINES).map((text, index) => {
    const number = start + index + 1;
    return el(number === line ? "mark" : "span", {}, `${String(number).padStart(3)}  ${text}\n`);
  });
  return [
    el("div", { class: "muted" }, "Your editor has other code. This attempt has:"),
    el("pre", {}, ...rows),
  ];
}

/** Each comment quotes its line, because a student's editor may have other code by now.
 * @type {(comments: LineComment[], files: Record<string, string>, view: SourceView, drawActions?: (comment: LineComment) => HTMLElement[]) => HTMLElement} */
export function drawLineComments(comments, files, view, drawActions) {
  const lines = new Map(Object.entries(files).map(([name, text]) => [name, splitLines(text)]));
  /** @param {LineComment} comment */
  const draw = (comment) => {
    const { file: name, line, text, author = "" } = comment;
    const place = line ? `${name}:${line}` : name;
    const quoted = lines.get(name)?.[line - 1]?.trim();
    const excerpt = el("div", { class: "excerpt", role: "status" });
    const follow = () => {
      const own = lines.get(name) ?? [];
      const file = view.project.files.find((one) => one.name === name);
      const shown = splitLines(file?.text ?? "");
      const isSame = file && own.slice(0, line).every((each, index) => each === shown[index]);
      excerpt.replaceChildren(...(isSame ? [] : drawExcerpt(own, line)));
      if (isSame) view.goTo(file, line || 1);
    };
    const head = el(
      "div",
      { class: "test-head" },
      lines.has(name) ? button({ class: "link" }, follow, place) : place,
      el("span", { class: "share" }, author),
      ...(drawActions?.(comment) ?? []),
    );
    const quote = quoted ? el("pre", {}, quoted) : "";
    return el("li", {}, head, quote, el("p", { class: "comment-text" }, text), excerpt);
  };
  const sorted = comments.toSorted(
    (one, other) => one.file.localeCompare(other.file) || one.line - other.line,
  );
  return el("ul", { id: "line-comments", "aria-label": "Comments on the code" }, ...sorted.map(draw));
}

/** Return an attempt's marks as its student reads them: after any penalty, like the points of the tests.
 * @type {(attempt: Attempt, record: Pick<StudentView, "manual" | "rules">, view: SourceView) => (HTMLElement | string)[]} */
export function drawMarks({ marks, marks_after_penalty: reduced, submission }, { manual = {} }, view) {
  if (!marks) return [];
  const facts = drawFacts(
    Object.entries(manual).map(([name, points_max]) => {
      const given = { points: marks.points[name], points_max };
      const counted = { points: (reduced ?? marks.points)[name], points_max };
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
