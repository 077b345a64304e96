// The marks of one attempt while a marker works on them: points for its parts, and comments on its lines.
//
// The sheet keeps the marker's changes apart from the saved marks. If another marker was first, it takes their
// marks as the saved ones and shows them, so that saving again replaces only what this marker has changed.

import { CommentBox } from "./comment-box.js";
import { recallAuthor } from "./corrections.js";
import { button, el, iconButton } from "./dom.js";
import { numberField } from "./forms.js";
import { formatDate, formatError, formatPoints } from "./grade-notes.js";
import { capitalize } from "./hints.js";
import { drawLineComments, splitLines } from "./marks.js";
import { hasStatus } from "./requests.js";

/** @typedef {import("./marks.js").LineComment} LineComment */

/** @param {LineComment} comment */
const identify = ({ file, line, text }) => JSON.stringify([file, line, text]);

/** Return a comment of another attempt at its line in these files; null if that line is gone, or is there twice.
 * @type {(comment: LineComment, earlier: Record<string, string>, files: Record<string, string>) => LineComment | null} */
function moveComment({ file, line, text }, earlier, files) {
  if (!Object.hasOwn(files, file) || !Object.hasOwn(earlier, file)) return null;
  const [before, after] = [earlier, files].map((each) => splitLines(each[file]).map((one) => one.trim()));
  if (before.slice(0, line).every((each, index) => each === after[index])) return { file, line, text };
  const found = after.indexOf(before[line - 1]);
  const isUnique = [before, after].every(
    (lines) => lines.filter((each) => each === after[found]).length === 1,
  );
  return isUnique ? { file, line: found + 1, text } : null;
}

export class MarkSheet {
  /** The list of comments, which belongs beside the results. */
  list = el("div");
  /** @type {Marks | undefined} */
  #saved;
  /** The comments that the marker has added, and null for removed ones.
   * @type {Map<string, LineComment | null>} */
  #edits = new Map();
  #files;
  #viewer;
  #call;
  #readParts;
  /** @type {(import("./forms.js").Field & {max: number})[]} */
  #fields = [];
  #parts = el("div", { id: "part-points" });
  #submit = el("button");
  #next;
  #remember;
  #status = el("span", { class: "muted", role: "status" });
  #error = el("p", { class: "bad", role: "alert" });

  /**
   * @param {object} parts
   * @param {string} parts.title
   * @param {Record<string, string>} parts.files
   * @param {import("./code-viewer.js").CodeViewer} parts.viewer
   * @param {(method: string, route: string, body?: object) => Promise<any>} parts.call below the attempt's path
   * @param {() => Promise<Record<string, number>>} parts.readParts returns the current maximums, by name
   * @param {(goesOn: boolean) => void} parts.finish saves, and perhaps goes to the next student
   * @param {(texts: string[]) => void} parts.remember is called with the new comments after a save
   */
  constructor({ title, files, viewer, call, readParts, finish, remember }) {
    this.#remember = remember;
    this.#files = files;
    this.#viewer = viewer;
    this.#call = call;
    this.#readParts = readParts;
    this.box = new CommentBox(viewer, files, () => this.#report(() => this.#addComment()));
    this.#next = button(
      { class: "primary", title: "Ctrl+Enter" },
      () => finish(true),
      "Save and next unmarked",
    );
    this.element = el(
      "form",
      { id: "marking", "aria-label": title },
      this.#parts,
      this.box.element,
      this.#error,
      el("div", {}, this.#status, this.#submit, this.#next),
    );
    this.element.addEventListener("input", () => this.#drawStatus());
    this.element.addEventListener("submit", (event) => {
      event.preventDefault();
      finish(false);
    });
  }

  get hasChanges() {
    return this.#edits.size > 0 || this.box.hasText || this.#listChangedFields().length > 0;
  }

  /** Show the stored marks. Changes stay based on the marks that the marker has seen, so that a conflict shows.
   * @param {Marks | undefined} marks
   * @param {Record<string, number>} maximums of the parts, by name */
  show(marks, maximums) {
    this.#showParts(marks, maximums);
    if (!this.hasChanges && (marks?.revision ?? 0) >= (this.#saved?.revision ?? 0)) this.#rebase(marks);
    this.#draw();
  }

  /** A new version may change the parts while the sheet is open. Typed points stay only in an unchanged part.
   * @type {(marks: Marks | undefined, maximums: Record<string, number>) => void} */
  #showParts(marks, maximums) {
    const parts = Object.entries(maximums);
    this.#parts.hidden = this.#next.hidden = !parts.length;
    this.#submit.textContent = parts.length ? "Save marks" : "Save comments";
    if (JSON.stringify(parts) === JSON.stringify(this.#fields.map(({ name, max }) => [name, max]))) return;
    const changed = this.#listChangedFields();
    const kept = this.#fields.filter(({ name, max }, at) => parts[at]?.[0] === name && parts[at][1] === max);
    const typed = new Map(
      changed.filter((each) => kept.includes(each)).map(({ name, control }) => [name, control.value]),
    );
    if (marks?.revision === this.#saved?.revision) this.#saved = marks;
    this.#fields = parts.map(([name, max]) => {
      const field = numberField(name, name, null, { min: 0, max, decimals: true });
      field.control.value = typed.get(name) ?? this.#formatSaved(name);
      return { ...field, max };
    });
    const labels = this.#fields.map(({ name, control, max }) =>
      el("label", {}, el("b", {}, name), control, `of ${formatPoints(max)}`),
    );
    this.#parts.replaceChildren(...labels);
    const lost = changed
      .filter((each) => !kept.includes(each))
      .map(({ name, control, max }) => `${name} ${control.value || "unmarked"} of ${formatPoints(max)}`);
    if (lost.length) this.#error.textContent = `The parts have changed. Not saved: ${lost.join(", ")}.`;
  }

  /** Focus the first part without points, and return whether there is one. */
  focus() {
    const empty = this.#fields.find(({ control }) => !control.value);
    empty?.control.focus();
    return Boolean(empty);
  }

  /** Take another attempt's points, and its comments whose lines are still there. Return how many are not.
   * @param {Attempt} attempt */
  copy({ marks, submission }) {
    const points = new Map(Object.entries(marks?.points ?? {}));
    for (const { name, control } of this.#fields) control.value = String(points.get(name) ?? control.value);
    const moved = (marks?.comments ?? []).map((each) =>
      moveComment(each, submission?.files ?? {}, this.#files),
    );
    for (const comment of moved) if (comment) this.#edits.set(identify(comment), comment);
    this.#fields[0]?.control.focus();
    this.#draw();
    return moved.filter((comment) => !comment).length;
  }

  /** Save any changes. Return false if the marker has something to read first. */
  save() {
    return this.#report(async () => {
      this.#addComment();
      if (!this.hasChanges) return;
      const points = Object.fromEntries(this.#listChangedFields().map(({ name, read }) => [name, read()]));
      const all = this.#listComments().map(({ file, line, text }) => ({ file, line, text }));
      const comments = this.#edits.size ? all : undefined;
      const maximums = Object.fromEntries(this.#fields.map(({ name, max }) => [name, max]));
      const revision = this.#saved?.revision ?? 0;
      const body = { revision, points, maximums, comments, author: recallAuthor() };
      /** @type {MarkedAttempt} */
      const { marks, warnings } = await this.#call("PATCH", "/marks", body).catch((error) =>
        this.#merge(error),
      );
      this.#remember([...this.#edits.values()].flatMap((comment) => comment?.text ?? []));
      this.#edits.clear();
      this.#saved = marks;
      for (const { name, control } of this.#fields) control.value = this.#formatSaved(name);
      this.#draw();
      if (warnings.length) throw new Error(["Saved", ...warnings.map(capitalize)].join(". "));
    });
  }

  /** @type {(refusal: unknown) => Promise<never>} */
  async #merge(refusal) {
    if (!hasStatus(refusal, 409)) throw refusal;
    /** @type {Attempt} */
    const { marks } = await this.#call("GET", "");
    this.#showParts(marks, await this.#readParts());
    this.#drawStatus();
    if (this.#error.textContent) throw new Error(this.#error.textContent.replace(/\.$/, ""));
    if (!marks || marks.revision === this.#saved?.revision) throw refusal;
    this.#rebase(marks);
    this.#draw();
    const points = this.#fields.map(({ name }) => `${name} ${this.#formatSaved(name) || "unmarked"}`);
    const theirs = `${marks.author || "someone else"} was first${points.length ? `, with ${points.join(", ")}` : ""}`;
    throw new Error(`Not saved: ${theirs}. Their comments stay. Save again to store your changes too`);
  }

  /** @type {(action: () => unknown) => Promise<boolean>} */
  async #report(action) {
    this.#error.textContent = "";
    try {
      await action();
    } catch (error) {
      this.#error.textContent = formatError(error);
    }
    return !this.#error.textContent;
  }

  /** @param {Marks | undefined} marks */
  #rebase(marks) {
    const changed = this.#listChangedFields();
    this.#saved = marks;
    for (const field of this.#fields)
      if (!changed.includes(field)) field.control.value = this.#formatSaved(field.name);
  }

  /** @param {string} part */
  #formatSaved(part) {
    return String(new Map(Object.entries(this.#saved?.points ?? {})).get(part) ?? "");
  }

  #listChangedFields() {
    return this.#fields.filter(({ name, control }) => control.value !== this.#formatSaved(name));
  }

  #listComments() {
    const saved = new Map(this.#saved?.comments.map((comment) => [identify(comment), comment]));
    return [...new Map([...saved, ...this.#edits]).values()].filter((comment) => comment !== null);
  }

  #addComment() {
    if (!this.box.hasText) return;
    const comment = this.box.take();
    this.#edits.set(identify(comment), comment);
    this.#draw();
  }

  /** Take a comment out of the list, and put its line and `text` into the fields.
   * @type {(comment: LineComment, text: string) => void} */
  #withdraw(comment, text) {
    this.#report(() => {
      this.#addComment();
      this.#edits.set(identify(comment), null);
      this.#viewer.goTo({ name: comment.file }, comment.line || 1);
      this.box.begin(comment.line, text);
      this.#draw();
    });
  }

  #draw() {
    const comments = this.#listComments();
    const list = drawLineComments(comments, this.#files, this.#viewer, (comment) => [
      iconButton("rename", "Edit this comment", () => this.#withdraw(comment, comment.text)),
      iconButton("remove", "Remove this comment", () => this.#withdraw(comment, "")),
    ]);
    this.list.replaceChildren(comments.length ? list : "");
    if (this.element.parentNode) this.#viewer.annotate(comments);
    this.#drawStatus();
  }

  #drawStatus() {
    const saved = this.#saved;
    const others = Object.entries(saved?.authors ?? {}).filter(([, author]) => author !== saved?.author);
    const origin =
      saved &&
      [
        `Saved ${saved.author && `by ${saved.author}, `}${formatDate(saved.time, false)}`,
        ...others.map(([part, author]) => `${part} by ${author}`),
      ].join("; ");
    const status = this.hasChanges ? "Not saved" : (origin ?? "");
    if (this.#status.textContent !== status) this.#status.textContent = status;
  }
}
