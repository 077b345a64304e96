// Doubts about points, each as a choice of its answers.

import { el } from "./dom.js";
import { showForm, showMessage } from "./forms.js";
import { capitalize, drawText } from "./hints.js";

/** Return a change of assignment.yml. JSON is YAML too.
 * @param {Answer} answer */
const drawSettings = ({ settings = {} }) =>
  Object.entries(settings).map(([key, value]) =>
    el("code", { class: "setting" }, `${key}: ${JSON.stringify(value)}`),
  );

/** Return a form's content, and a function that reads the chosen answers. The likeliest ones are preset.
 * @type {(doubts: Doubt[]) => {fields: HTMLElement[], read: () => Answer[]}} */
export function askDoubts(doubts) {
  const chosen = doubts.map(({ answers }) => answers[0]);
  const fields = doubts.map(({ cause, answers, students = [] }, index) => {
    const choices = answers.map((answer) => {
      const input = el("input", { type: "radio", name: `doubt-${index}`, checked: answer === answers[0] });
      input.addEventListener("change", () => chosen.splice(index, 1, answer));
      const text = el("span", {}, ...drawText(capitalize(answer.meaning)), ...drawSettings(answer));
      return el("label", {}, input, text);
    });
    const affected = students.length ? el("p", { class: "muted" }, `Affects ${students.join(", ")}`) : "";
    return el("fieldset", { class: "doubt" }, el("legend", {}, ...drawText(cause)), affected, ...choices);
  });
  return { fields, read: () => chosen.filter(({ settings }) => settings) };
}

/** Return each doubt about an exercise or its students once, with the students' names.
 * @type {(doubts: Doubt[], students: Student[]) => Doubt[]} */
export function collectDoubts(doubts, students) {
  const found = new Map(doubts.map((doubt) => [doubt.cause, { ...doubt, students: ["each new attempt"] }]));
  for (const { id, name, doubts: own = [] } of students) {
    for (const doubt of own) {
      const entry = found.get(doubt.cause) ?? { ...doubt, students: [] };
      entry.students.push(name || id);
      found.set(doubt.cause, entry);
    }
  }
  return [...found.values()];
}

/** Show the doubts of a published exercise. A token takes the answers to the editor.
 * @type {(page: TeacherPage, exercise: string, doubts: Doubt[]) => Promise<unknown>} */
export async function decideDoubts({ root, owner }, exercise, doubts) {
  const { fields, read } = askDoubts(doubts);
  const title = "Points may be wrong";
  const steps = owner ? "Publish your answers" : "The exercise's owner can publish the answers";
  const text = `${steps}, and then regrade. Or open a student, and set the points yourself.`;
  const content = [el("p", {}, text), ...fields];
  if (!owner) {
    for (const field of fields) field.toggleAttribute("disabled");
    return showMessage(root, title, ...content);
  }
  const send = async () => read();
  const answers = await showForm(root, { title, content, action: "Edit with these answers", send });
  if (answers) owner.edit(exercise, answers);
}
