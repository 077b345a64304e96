// The dialog that deletes an exercise.

import { el } from "./dom.js";
import { labelField, showForm } from "./forms.js";
import { count } from "./text.js";

/** Ask, and delete an exercise in all its courses. Students' work is deleted only after its name was typed.
 * @type {(page: TeacherPage, id: string) => Promise<void>} */
export async function deleteExercise(page, id) {
  const path = `v1/exercises/${id}`;
  /** @type {Exercise} */
  const { name, title, students, attempts, courses } = await page.gateway.call("GET", path);
  const work = `${count(attempts, "attempt")} and all drafts and grades of ${count(students, "student")}`;
  const places = courses.length ? `, in ${courses.map((course) => course.name).join(", ")}` : "";
  const typed = el("input", { type: "text", required: true, autocomplete: "off" });
  const content = [
    el("p", {}, `This deletes all its versions, ${work}${places}. It can't be undone.`),
    places && el("p", {}, "To take it out of one course only, use “Class” on that course's page."),
    students ? labelField("name", "Short name", typed, `Type “${name}” to confirm.`) : "",
  ];
  const send = async () => {
    if (students && typed.value.trim() !== name) throw new Error(`its short name is “${name}”`);
    return page.gateway.call("DELETE", path);
  };
  if (await showForm(page.root, { title: `Delete ${title}?`, content, action: "Delete the exercise", send }))
    page.go({}, true);
}
