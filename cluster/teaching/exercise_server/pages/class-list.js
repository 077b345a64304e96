// Enrols the students of a class list. The gateway reads the list, as `javacluster courses links` does.

import { el } from "./dom.js";
import { labelField, showForm } from "./forms.js";
import { drawRemark, nameStudent } from "./grade-notes.js";
import { capitalize } from "./hints.js";
import { count, encodeBlob, listNames } from "./text.js";

/** @type {(question: ClassListPlan["questions"][0], answer: (isYes: boolean) => void) => HTMLElement} */
export function drawQuestion({ key, text, is_return: isReturn }, answer) {
  const labels = isReturn ? ["Readmit", "Leave dropped"] : ["The same person", "Another person"];
  const choices = labels.map((label, at) => {
    const input = el("input", { type: "radio", name: key, required: true });
    input.addEventListener("change", () => answer(at === 0));
    return el("label", {}, input, label);
  });
  return el("fieldset", {}, el("legend", {}, capitalize(text)), el("div", { class: "options" }, ...choices));
}

/** Ask for a class list, show what the gateway has read, and enrol. Returns null if the teacher cancels.
 * @type {(page: TeacherPage, course: Pick<Course, "id" | "name">) => Promise<CourseTable | null>} */
export function importClassList({ root, gateway }, course) {
  const text = el("textarea", { rows: 6, spellcheck: "false", placeholder: "Name,Login\nAnn Lee,ann" });
  const file = el("input", { type: "file", accept: ".csv,.tsv,.txt,.xlsx,.xls,.ods" });
  const column = el("select");
  const columnField = labelField("column", "Column of IDs", column, "It identifies a student all term.");
  const questions = el("div");
  const summary = el("div", { id: "preview", role: "status" });
  columnField.hidden = true;
  /** @type {Record<string, boolean>} */
  let answers = {};
  /** The plan that the teacher sees, if it can be applied.
   * @type {ClassListPlan | null} */
  let shown = null;
  let requests = 0;

  /** @param {ClassListPlan} plan */
  const draw = ({ columns, id_column: chosen, students, added, warnings, errors, questions: open }) => {
    const options = columns.map((name) => el("option", { value: name, selected: name === chosen }, name));
    column.replaceChildren(el("option", { value: "" }, "Choose…"), ...options);
    columnField.hidden = false;
    // An answer can raise a further question.
    const drawn = new Set([...questions.querySelectorAll("input")].map(({ name }) => name));
    for (const question of open.filter(({ key }) => !drawn.has(key)))
      questions.append(
        drawQuestion(question, (isYes) => {
          answers[question.key] = isYes;
        }),
      );
    const names = listNames(students.map(nameStudent));
    const counts = `${count(students.length, "student")}, ${added} new${names && `: ${names}`}.`;
    summary.replaceChildren(
      ...errors.map((error) => drawRemark(error, "bad")),
      ...warnings.map((warning) => drawRemark(warning)),
      errors.length || open.length ? "" : el("p", {}, counts),
    );
  };
  const readPlan = async () => {
    const request = ++requests;
    const content = file.files?.[0] ?? new Blob([text.value]);
    if (!content.size) throw new Error("paste a class list, or choose a file");
    const body = { data: await encodeBlob(content), id_column: column.value, answers };
    /** @type {ClassListPlan} */
    const plan = await gateway.call("POST", `v1/courses/${course.id}/class-lists`, body);
    if (request !== requests) return null;
    draw(plan);
    shown = plan.errors.length || plan.questions.length ? null : plan;
    return shown;
  };
  const reset = () => {
    requests += 1;
    shown = null;
    answers = {};
    questions.replaceChildren();
    summary.replaceChildren();
  };
  for (const [source, other] of [
    [text, file],
    [file, text],
  ])
    source.addEventListener("input", () => {
      reset();
      other.value = "";
      column.replaceChildren();
      columnField.hidden = true;
    });
  column.addEventListener("change", reset);
  questions.addEventListener("change", () => {
    shown = null;
  });
  const send = async () => {
    if (!shown) {
      if (await readPlan())
        summary.append(el("p", { id: "effects" }, "If that is right, continue to enrol them."));
      return null;
    }
    const { students, id_column } = shown;
    return gateway.call("POST", `v1/courses/${course.id}/students`, { students, id_column });
  };
  const content = [
    el("p", { class: "muted" }, "Students who are already enrolled keep their links and their work."),
    labelField("list", "Class list", text, "Paste the rows of a spreadsheet, with their headings."),
    labelField("file", "Or a spreadsheet or CSV file", file),
    columnField,
    questions,
    summary,
  ];
  return showForm(root, { title: `Add students to ${course.name}`, content, action: "Continue", send });
}
