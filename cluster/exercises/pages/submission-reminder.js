// Tells a student that the code in the editor is not submitted: a draft earns no points.

import { el } from "./dom.js";
import { readOwnFiles } from "./drafts.js";
import { drawTag, findLateEnd, formatDate, hasPassed } from "./grade-notes.js";

/** For this time before a deadline, the reminder is also a banner. */
const URGENT_MS = 24 * 3600_000;

/** Return a text that is equal for projects with the same own files. The editor changes line endings.
 * @param {Project} project */
const describeFiles = (project) =>
  JSON.stringify(
    Object.entries(readOwnFiles(project))
      .map(([name, text]) => [name, text.replaceAll("\r\n", "\n")])
      .sort(([one], [other]) => (one < other ? -1 : 1)),
  );

/** Dispatches `change` when the code becomes unsubmitted, or is so no longer. */
export class SubmissionReminder extends EventTarget {
  /** Belongs into the toolbar. */
  tag = el("span", { id: "unsubmitted" });
  #gateway;
  #playground;
  #drafts;
  #isPractice = true;
  #isUnsubmitted = false;
  /** The number of the student's latest attempt. */
  #latest = 0;
  /** The files of the latest attempt that this page knows. */
  #submitted = { number: 0, files: "" };
  /** The numbers of all attempts that this page has sent or shown, by their files.
   * @type {Map<string, number>} */
  #numbers = new Map();

  /**
   * @param {object} parts
   * @param {import("./student.js").StudentGateway} parts.gateway
   * @param {import("./playground.js").Playground} parts.playground
   * @param {import("./drafts.js").Drafts} parts.drafts
   */
  constructor({ gateway, playground, drafts }) {
    super();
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

  /** Return the banner for a student who can submit; empty if no deadline is near.
   * @param {StudentView} view */
  warn({ rules, now }) {
    const end = hasPassed(rules.deadline, now) ? findLateEnd(rules) : rules.deadline;
    if (!this.#isUnsubmitted || !end || Date.parse(end) - Date.parse(now) > URGENT_MS) return "";
    const subject = this.#latest ? "Your latest changes are" : "Your code is";
    return `${subject} not submitted, and a draft earns no points. Submit by ${formatDate(end)}.`;
  }

  #update() {
    if (this.#latest !== this.#submitted.number) return; // its files are still being loaded
    const files = describeFiles(this.#playground.project);
    const isUnsubmitted =
      !this.#isPractice && files !== this.#submitted.files && files !== describeFiles(this.#drafts.original);
    if (isUnsubmitted === this.#isUnsubmitted) return;
    this.#isUnsubmitted = isUnsubmitted;
    this.tag.replaceChildren(isUnsubmitted ? drawTag("not submitted", "caution") : "");
    this.dispatchEvent(new Event("change"));
  }
}
