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

/** @type {(plan: ClassListPlan) => string} */
function describeSheet({ sheet, other_sheets: others }) {
  const advice = ` To use another sheet (${listNames(others)}), save the file while that sheet is open.`;
  return `The sheet “${sheet}” was read.${others.length ? advice : ""}`;
}

/** The menus for the columns of the ID and the name. They appear once the gateway has read a list. */
function createColumnMenus() {
  const [id, first, middle, last] = [el("select"), el("select"), el("select"), el("select")];
  const middleField = labelField("middle-names", "Column of middle names", middle);
  const element = el(
    "div",
    { hidden: true },
    labelField("column", "Column of IDs", id, "It identifies a student all term."),
    labelField("names", "Column of names", first, "Full names, or first names."),
    middleField,
    labelField("last-names", "Column of last names", last, "Only if they have a column of their own."),
  );
  const names = [first, middle, last];
  // Until the teacher chooses a column of names, the gateway guesses, and warns if it finds none.
  let hasChosenNames = false;
  for (const menu of names)
    menu.addEventListener("change", () => {
      hasChosenNames = true;
    });
  /** @type {(menu: HTMLSelectElement, columns: string[], none: string, chosen?: string) => void} */
  const fill = (menu, columns, none, chosen) =>
    menu.replaceChildren(
      el("option", { value: "" }, none),
      ...columns.map((name) => el("option", { value: name, selected: name === chosen }, name)),
    );
  return {
    element,
    /** @param {ClassListPlan} plan */
    show({ columns, id_column: idColumn, name_columns: found }) {
      element.hidden = false;
      fill(id, columns, "Choose…", idColumn);
      if (hasChosenNames) return;
      middleField.hidden = found.length < names.length;
      const chosen = middleField.hidden ? [found[0], "", found[1]] : found;
      for (const [at, menu] of names.entries()) fill(menu, columns, "None", chosen[at]);
    },
    read: () => ({
      id_column: id.value,
      ...(hasChosenNames && { name_columns: names.map(({ value }) => value).filter(Boolean) }),
    }),
    clear() {
      element.hidden = true;
      hasChosenNames = false;
      id.replaceChildren();
    },
  };
}

/** Ask for a class list, show what the gateway has read, and enrol. Returns null if the teacher cancels.
 * @type {(page: TeacherPage, course: Pick<Course, "id" | "name">) => Promise<CourseTable | null>} */
export function importClassList({ root, gateway }, course) {
  const text = el("textarea", { rows: 6, spellcheck: "false", placeholder: "Name,Login\nAnn Lee,ann" });
  const file = el("input", { type: "file", accept: ".csv,.tsv,.txt,.xlsx,.xls,.ods" });
  const columns = createColumnMenus();
  const questions = el("div");
  const summary = el("div", { id: "preview", role: "status" });
  /** @type {Record<string, boolean>} */
  let answers = {};
  /** The plan that the teacher sees, if it can be applied.
   * @type {ClassListPlan | null} */
  let shown = null;
  let requests = 0;

  /** @param {ClassListPlan} plan */
  const draw = (plan) => {
    const { students, added, warnings, errors, questions: open } = plan;
    columns.show(plan);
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
      plan.sheet && el("p", { id: "sheet" }, describeSheet(plan)),
      ...errors.map((error) => drawRemark(error, "bad")),
      ...warnings.map((warning) => drawRemark(warning)),
      errors.length || open.length ? "" : el("p", {}, counts),
    );
  };
  const readPlan = async () => {
    const request = ++requests;
    const content = file.files?.[0] ?? new Blob([text.value]);
    if (!content.size) throw new Error("paste a class list, or choose a file");
    const body = { data: await encodeBlob(content), ...columns.read(), answers };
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
      columns.clear();
    });
  columns.element.addEventListener("change", reset);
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
    columns.element,
    questions,
    summary,
  ];
  return showForm(root, { title: `Add students to ${course.name}`, content, action: "Continue", send });
}
