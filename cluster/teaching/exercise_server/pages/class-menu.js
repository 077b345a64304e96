// Changes a class on the teacher's page: enrol, adopt, drop, readmit or erase students, and remove an exercise.

import { drawQuestion } from "./class-list.js";
import { menu } from "./dialogs.js";
import { button, el } from "./dom.js";
import { showForm } from "./form-dialog.js";
import { showDialog } from "./forms.js";
import { OWN_URL } from "./gateway.js";
import { formatError, formatShare } from "./grade-notes.js";
import { drawText } from "./hints.js";
import { GatewayError } from "./student.js";
import { warnOfLoopback } from "./student-links.js";

const LISTED_MAX = 50;
const TEXT_MAX = 200;

/** @param {{id: string, name: string}} student */
const nameStudent = ({ id, name }) => (name ? `${name} (${id})` : id);

/** @type {(label: string, control: HTMLElement) => HTMLElement} */
function drawField(label, control) {
  control.id = `class-${label.toLowerCase()}`;
  return el("div", { class: "field" }, el("label", { for: control.id }, label), control);
}

/** @param {Pick<ClassChange, "description" | "warnings" | "changed_grades">} change */
export function drawPreview({ description, warnings, changed_grades: grades }) {
  const lines = [
    ...warnings.map((text) => el("li", {}, ...drawText(text))),
    ...grades.map((one) =>
      el("li", {}, `${nameStudent(one)}: ${formatShare(one.before)} becomes ${formatShare(one.after)}`),
    ),
  ];
  const more = lines.length > LISTED_MAX ? el("li", {}, `and ${lines.length - LISTED_MAX} more`) : "";
  const list = el("ul", { class: "consequences" }, ...lines.slice(0, LISTED_MAX), more);
  return [el("p", {}, description), lines.length ? list : ""];
}

export class ClassMenu {
  /** Belongs into the toolbar. */
  element = menu("Class", () => this.#listActions());
  /** Belongs below the toolbar. */
  banner = el("div", { id: "twins", role: "status" });
  #notice;
  #page;
  /** @type {CourseTable | undefined} */
  #term;

  /**
   * @param {TeacherPage} page
   * @param {import("./dialogs.js").Notice} notice
   */
  constructor(page, notice) {
    this.#notice = notice;
    this.#page = page;
  }

  /** @param {CourseTable} term */
  show(term) {
    this.#term = term;
    const count = term.course.archived ? 0 : term.adoptable;
    const owners = count === 1 ? "1 student also has" : `${count} students also have`;
    const text = `${owners} a separate link for an exercise. This table lacks the attempts made with it.`;
    const adopt = () => this.#change("students", { action: "adopt" }, "Adopt");
    this.banner.replaceChildren(...(count ? [el("span", {}, text), button({}, adopt, "Adopt…")] : []));
  }

  #listActions() {
    if (!this.#term) return [];
    const { course, students, dropped = [], exercises } = this.#term;
    const isOpen = !course.archived;
    /** @type {[unknown, string, () => unknown][]} */
    const actions = [
      [isOpen && !course.platform, "Enrol a student…", () => this.#enrol()],
      [isOpen && students.length, "Drop a student…", () => this.#changeStudent("Drop", students)],
      [isOpen && dropped.length, "Readmit a student…", () => this.#changeStudent("Readmit", dropped)],
      [true, "Erase a student…", () => this.#changeStudent("Erase", [...students, ...dropped])],
      [isOpen && exercises.length, "Remove an exercise…", () => this.#removeExercise(exercises)],
    ];
    return actions.flatMap(([isOffered, text, action]) =>
      isOffered ? [/** @type {[string, () => unknown]} */ ([text, action])] : [],
    );
  }

  /** @type {(method: string, route: string, body: object) => Promise<any>} */
  #call(method, route, body) {
    return this.#page.gateway.call(method, `v1/courses/${this.#term?.course.id}/${route}`, body);
  }

  /** Show a form, and return the result of `send`; null if it was cancelled. After a refusal, it stays open.
   * @template T
   * @param {{title: string, content: (Node | string)[], action: string, send: () => T | Promise<T>}} form
   * @returns {Promise<T | null>} */
  async ask({ title, content, action, send }) {
    const error = el("p", { class: "bad", role: "alert" });
    const submit = el("button", { class: "primary" }, action);
    const cancel = button({}, () => dialog.close(), "Cancel");
    const form = el("form", {}, ...content, error, el("div", { class: "actions" }, cancel, submit));
    /** @type {HTMLDialogElement} */
    const dialog = el("dialog", { "aria-label": title }, el("h2", {}, title), form);
    /** @type {Promise<T> | null} */
    let sending = null;
    form.addEventListener("submit", async (event) => {
      event.preventDefault();
      if (sending) return;
      try {
        sending = Promise.resolve(send());
        await sending;
        dialog.close();
      } catch (refusal) {
        sending = null;
        error.textContent = formatError(refusal);
      }
    });
    await showDialog(this.#page.root, dialog);
    try {
      return await sending; // the dialog may have been closed during the request
    } catch (refusal) {
      this.#notice.show(formatError(refusal), { error: true });
      return null;
    }
  }

  /** @type {(title: string, label: string, choices: {id: string, text: string}[]) => Promise<string | null>} */
  #choose(title, label, choices) {
    const options = choices.map(({ id, text }) => el("option", { value: id }, text));
    const select = el("select", { required: true }, el("option", { value: "" }, "Choose…"), ...options);
    return this.ask({
      title,
      content: [drawField(label, select)],
      action: "Continue",
      send: () => select.value,
    });
  }

  /** @type {(action: string, students: CourseStudent[]) => Promise<void>} */
  async #changeStudent(action, students) {
    const choices = students.map((student) => ({ id: student.id, text: nameStudent(student) }));
    choices.sort((one, other) => one.text.localeCompare(other.text));
    const id = await this.#choose(`${action} a student`, "Student", choices);
    if (id) await this.#change("students", { action: action.toLowerCase(), students: [id] }, action);
  }

  /** @param {CourseExercise[]} exercises */
  async #removeExercise(exercises) {
    const choices = exercises.map(({ id, name, title }) => ({ id, text: `${title} (${name})` }));
    const id = await this.#choose("Remove an exercise", "Exercise", choices);
    if (id) await this.#change("exercises", { remove: id }, "Remove");
  }

  /** Show the gateway's preview of a change, and make it if the teacher confirms.
   * @type {(route: string, body: object, action: string) => Promise<void>} */
  async #change(route, body, action) {
    this.#notice.clear();
    try {
      const content = drawPreview(await this.#call("PATCH", route, { ...body, dry_run: true }));
      const send = () => this.#call("PATCH", route, body);
      if (!(await this.ask({ title: `${action}?`, content, action, send }))) return;
      await this.#page.refresh();
      this.#notice.show("The class was changed.");
    } catch (error) {
      this.#notice.show(formatError(error), { error: true });
    }
  }

  async #enrol() {
    this.#notice.clear();
    const id = el("input", {
      type: "text",
      required: true,
      maxlength: TEXT_MAX,
      autocomplete: "off",
      pattern: ".*\\S.*",
    });
    const name = el("input", { type: "text", maxlength: TEXT_MAX, autocomplete: "off" });
    const column = this.#term?.course.id_column;
    const hint = column ? `Take the ID from the column “${column}” of the class list.` : "";
    const questions = el("div");
    /** The teacher's answers to the gateway's questions about this ID and name.
     * @type {{number?: number, rename?: boolean, new?: boolean, readmit?: boolean}} */
    let answers = {};
    for (const input of [id, name])
      input.addEventListener("input", () => {
        answers = {};
        questions.replaceChildren();
      });
    const send = async () => {
      if (answers.readmit === false) return { student: undefined };
      const asked = { id: id.value.trim(), name: name.value.trim(), ...answers };
      try {
        /** @type {CourseTable} */
        const term = await this.#call("POST", "students", { students: [asked], id_column: column });
        return { student: term.students.find((one) => one.id === asked.id) };
      } catch (error) {
        if (!(error instanceof GatewayError && error.unconfirmed)) throw error;
        const { question: text, number, is_return } = error.unconfirmed;
        const key = is_return ? "readmit" : "same";
        if (questions.querySelector(`[name=${key}]`)) throw error;
        const question = drawQuestion({ key, text, is_return }, (isYes) => {
          if (is_return) answers.readmit = isYes;
          else answers = { ...answers, number: isYes ? number : 0, rename: isYes, new: !isYes };
        });
        questions.append(question);
        question.querySelector("input")?.focus();
        return null;
      }
    };
    const fields = [drawField("ID", id), drawField("Name", name), questions];
    const content = [hint && el("p", { class: "muted" }, hint), ...fields];
    const { student } =
      (await showForm(this.#page.root, { title: "Enrol a student", content, action: "Enrol", send })) ?? {};
    if (this.#term && student) await Promise.all([this.#showLink(this.#term, student), this.#page.refresh()]);
  }

  /** `term` is the class before the enrolment.
   * @type {(term: CourseTable, student: CourseStudent) => Promise<void>} */
  #showLink({ course, students }, student) {
    const base = course.public_url ? `${course.public_url}/` : OWN_URL;
    const url = new URL(`courses/${course.id}#${student.credential}`, base).href;
    const link = el("textarea", { rows: 4, readonly: true }, url);
    link.addEventListener("focus", () => link.select());
    const wasEnrolled = students.some(({ number }) => number === student.number);
    const once = this.#page.owner ? "" : " This page shows it only once.";
    const title = `${nameStudent(student)} ${wasEnrolled ? "was enrolled already" : "is enrolled"}`;
    /** @type {HTMLDialogElement} */
    const dialog = el(
      "dialog",
      { "aria-label": title },
      el("h2", {}, title),
      el(
        "form",
        { method: "dialog" },
        el("p", {}, `Copy this link now, and send it to the student.${once}`),
        warnOfLoopback(course),
        wasEnrolled ? el("p", { class: "warn" }, "This link opens that student's work and grades.") : "",
        drawField("Link", link),
        el("div", { class: "actions" }, el("button", { class: "primary" }, "Close")),
      ),
    );
    return showDialog(this.#page.root, dialog);
  }
}
