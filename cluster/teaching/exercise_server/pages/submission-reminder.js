// Tells a student that the code in the editor is not submitted: a draft earns no points.

import { readOwnFiles } from "./drafts.js";

/** Return a text that is equal for projects with the same own files. The editor changes line endings.
 * @param {Project} project */
const describeFiles = (project) =>
  JSON.stringify(
    Object.entries(readOwnFiles(project))
      .map(([name, text]) => [name, text.replaceAll("\r\n", "\n")])
      .sort(([one], [other]) => (one < other ? -1 : 1)),
  );

/** Dispatches `submission` on the workspace when the code's state changes. The detail is `submitted` for the code of
 * the latest attempt, `unsubmitted` for other work, and else empty. */
export class SubmissionReminder {
  #gateway;
  #playground;
  #drafts;
  #isPractice = true;
  #state = "";
  /** The number of the student's latest attempt. */
  #latest = 0;
  /** The files of the latest attempt that this page knows. */
  #submitted = { number: 0, files: "" };
  /** The numbers of all attempts that this page has sent or shown, by their files.
   * @type {Map<string, number>} */
  #numbers = new Map();

  /** @param {Omit<import("./drafts.js").DraftParts, "stored">} parts */
  constructor({ gateway, playground, drafts }) {
    this.#gateway = gateway;
    this.#playground = playground;
    this.#drafts = drafts;
    playground.workspace.addEventListener("change", () => queueMicrotask(() => this.#update()));
  }

  /** The number of an attempt with the editor's code; 0 if the page knows none. */
  get sameAttempt() {
    return this.#numbers.get(describeFiles(this.#playground.project)) ?? 0;
  }

  /** Compare the code with the latest attempt of a view.
   * @param {StudentView} view */
  async noteView({ student, attempts }) {
    const number = attempts.at(-1)?.number ?? 0;
    this.#isPractice = student === null;
    this.#latest = Math.max(number, this.#submitted.number);
    if (number > this.#submitted.number) {
      const attempt = await this.#gateway.attempt(number).catch(() => null); // the next view tries again
      if (attempt) this.noteSubmission(number, this.#drafts.fromAttempt(attempt));
    }
    queueMicrotask(() => this.#update());
  }

  /** @type {(number: number, project: Project) => void} */
  noteSubmission(number, project) {
    const files = describeFiles(project);
    this.#numbers.set(files, Math.max(number, this.#numbers.get(files) ?? 0));
    if (number <= this.#submitted.number) return;
    this.#submitted = { number, files };
    this.#latest = Math.max(this.#latest, number);
    this.#update();
  }

  #update() {
    if (this.#latest !== this.#submitted.number) return; // its files are still being loaded
    const files = describeFiles(this.#playground.project);
    const hasWork = !this.#isPractice && files !== describeFiles(this.#drafts.original);
    const state = files === this.#submitted.files ? "submitted" : hasWork ? "unsubmitted" : "";
    if (state === this.#state) return;
    this.#state = state;
    this.#playground.workspace.dispatchEvent(new CustomEvent("submission", { detail: state }));
  }
}
