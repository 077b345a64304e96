// Changes a class on the teacher's page: enrol, adopt, drop, readmit or erase students, revoke a link, and remove an exercise.

import { drawQuestion } from "./class-list.js";
import { menu } from "./dialogs.js";
import { button, el } from "./dom.js";
import { confirmChange, createNameInput, finishChange, labelField, showForm, showMessage } from "./forms.js";
import { nameStudent } from "./grade-notes.js";
import { GatewayError } from "./requests.js";
import { drawLinkField, linkCourse, warnOfLoopback } from "./student-links.js";

const TEXT_MAX = 200;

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
    const term = this.#term;
    const { course, students, dropped = [], exercises } = term;
    const hasLinks = this.#page.owner && !course.platform && students.length;
    const isOpen = !course.archived;
    /** @type {[unknown, string, () => unknown][]} */
    const actions = [
      [isOpen && !course.platform, "Enrol a student…", () => this.#enrol()],
      [isOpen && students.length, "Drop a student…", () => this.#changeStudent("Drop", students)],
      [isOpen && dropped.length, "Readmit a student…", () => this.#changeStudent("Readmit", dropped)],
      [hasLinks, "Revoke a link…", () => this.#revokeLink(term)],
      [true, "Erase a student…", () => this.#changeStudent("Erase", [...students, ...dropped])],
      [isOpen && exercises.length, "Remove an exercise…", () => this.#removeExercise(exercises)],
    ];
    return actions.flatMap(([isOffered, text, action]) =>
      isOffered ? [/** @type {[string, () => unknown]} */ ([text, action])] : [],
    );
  }

  /** @type {(method: string, route: string, body?: object) => Promise<any>} */
  #call(method, route, body) {
    return this.#page.gateway.call(method, `v1/courses/${this.#term?.course.id}/${route}`, body);
  }

  /** @type {(title: string, label: string, choices: {id: string, text: string}[]) => Promise<string | null>} */
  #choose(title, label, choices) {
    const options = choices.map(({ id, text }) => el("option", { value: id }, text));
    const select = el("select", { required: true }, el("option", { value: "" }, "Choose…"), ...options);
    const send = async () => select.value;
    return showForm(this.#page.root, {
      title,
      content: [labelField("choice", label, select)],
      action: "Continue",
      send,
    });
  }

  /** @type {(title: string, students: CourseStudent[]) => Promise<CourseStudent | undefined>} */
  async #chooseStudent(title, students) {
    const choices = students.map((student) => ({ id: student.id, text: nameStudent(student) }));
    choices.sort((one, other) => one.text.localeCompare(other.text));
    const id = await this.#choose(title, "Student", choices);
    return students.find((student) => student.id === id);
  }

  /** @type {(action: string, students: CourseStudent[]) => Promise<void>} */
  async #changeStudent(action, students) {
    const { id } = (await this.#chooseStudent(`${action} a student`, students)) ?? {};
    if (id) await this.#change("students", { action: action.toLowerCase(), students: [id] }, action);
  }

  /** Enrolling a student again gives the new link. An archived course enrols nobody.
   * @param {CourseTable} term */
  async #revokeLink({ course, students }) {
    const student = await this.#chooseStudent("Revoke a link", students);
    if (!student) return;
    const { id, name, number } = student;
    const text = `The link stops working at once, for everybody who has it. The student's work stays.`;
    /** @type {CourseTable | null} */
    const term = await showForm(this.#page.root, {
      title: `Revoke the link of ${nameStudent(student)}?`,
      content: [el("p", {}, text, course.archived ? "" : " You get a new link to send to the student.")],
      action: "Revoke",
      send: async () => {
        const revoked = await this.#call("DELETE", `students/${number}`);
        return course.archived ? revoked : this.#call("POST", "students", { students: [{ id, name }] });
      },
    });
    const renewed = term?.students.find((one) => one.number === number);
    if (renewed?.credential) await this.#showLink(course, renewed, "has a new link");
    else if (renewed) this.#notice.show("The link was revoked.");
    await this.#page.refresh();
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
    const form = { title: `${action}?`, action };
    const dialog = confirmChange(this.#page.root, form, (more) =>
      this.#call("PATCH", route, { ...body, ...more }),
    );
    await finishChange(this.#page, this.#notice, dialog, "The class was changed.");
  }

  async #enrol() {
    this.#notice.clear();
    const id = createNameInput();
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
    const fields = [labelField("id", "ID", id), labelField("name", "Name", name), questions];
    const content = [hint && el("p", { class: "muted" }, hint), ...fields];
    const { student } =
      (await showForm(this.#page.root, { title: "Enrol a student", content, action: "Enrol", send })) ?? {};
    if (!this.#term || !student) return;
    const isKnown = this.#term.students.some(({ number }) => number === student.number);
    const [event, warning] = isKnown
      ? ["was enrolled already", "This link opens that student's work and grades."]
      : ["is enrolled", ""];
    await Promise.all([this.#showLink(this.#term.course, student, event, warning), this.#page.refresh()]);
  }

  /** @type {(course: Course, student: CourseStudent, event: string, warning?: string) => Promise<void>} */
  #showLink(course, student, event, warning = "") {
    const once = this.#page.owner ? "" : " This page shows it only once.";
    return showMessage(
      this.#page.root,
      `${nameStudent(student)} ${event}`,
      el("p", {}, `Copy this link now, and send it to the student.${once}`),
      warnOfLoopback(course),
      warning && el("p", { class: "warn" }, warning),
      drawLinkField("Link", linkCourse(course, student)).field,
    );
  }
}
