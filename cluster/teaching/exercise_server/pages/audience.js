// The opening time in the dialogs that bring an exercise to a class, and who can see the exercise at once.

import { el } from "./dom.js";
import { createNameInput, labelField, timeField } from "./forms.js";
import { formatDate } from "./grade-notes.js";
import { count } from "./text.js";

/** @typedef {Pick<Rules, "opens">} Opening */
/** @typedef {{who: string, rules: Opening}} Viewers */
/** `read` returns the chosen course, whose id is empty if the teacher has typed its name.
 * @typedef {{select: HTMLSelectElement, name: HTMLInputElement, fields: HTMLElement[], read: () => Pick<Course, "id" | "name" | "students"> | undefined}} CourseChoice */

/** @type {(course: {name: string, students: number}) => string} */
export const nameClass = ({ name, students }) =>
  students ? `The ${count(students, "student")} of ${name}` : `Students who join ${name || "the course"}`;

export const PRACTISING = "Anyone with the practice link";

/** Return all who get an exercise's new versions.
 * @type {(exercise: Exercise) => Viewers[]} */
export function listViewers({ courses, students, rules }) {
  const others = courses.reduce((rest, course) => rest - course.students, students);
  return [
    ...courses.flatMap((course) => (course.archived ? [] : { who: nameClass(course), rules: course.rules })),
    ...(others > 0 ? [{ who: `The ${count(others, "student")} in no course`, rules }] : []),
    ...(rules.practice ? [{ who: PRACTISING, rules }] : []),
  ];
}

/** The fields that choose an open class list or name a new one; with `none`, there is also the choice of no course.
 * @type {(gateway: TeacherGateway, options?: {none?: boolean, selected?: string, hint?: string}) => Promise<CourseChoice>} */
export async function createCourseChoice(gateway, { none = false, selected, hint } = {}) {
  /** @type {CourseList} */
  const { courses: all } = await gateway.call("GET", "v1/courses");
  const courses = all.filter(({ platform, archived }) => !platform && !archived);
  const options = courses.map(({ id, name }) => el("option", { value: id, selected: id === selected }, name));
  const fresh = el("option", {}, "A new course…");
  const select = el("select", {}, none ? el("option", {}, "No course") : "", ...options, fresh);
  const name = createNameInput();
  const fields = [
    labelField("course", "Course", select, hint),
    labelField("course-name", "Name of the course", name),
  ];
  const follow = () => {
    fields[1].hidden = name.disabled = !fresh.selected;
  };
  select.addEventListener("change", follow);
  follow();
  const read = () => {
    if (!fresh.selected) return courses.find(({ id }) => id === select.value);
    // A new course with the name of a known one is that course.
    const known = courses.find((each) => each.name.toLowerCase() === name.value.trim().toLowerCase());
    return { name: name.value.trim(), students: 0, ...known, id: "" };
  };
  return { select, name, fields, read };
}

/** Say for each group from when it can read the task. A closed exercise can still be read.
 * @param {Viewers[]} groups */
export function drawAudience(groups) {
  /** @param {Viewers} viewers */
  const draw = ({ who, rules: { opens } }) =>
    opens && Date.parse(opens) > Date.now()
      ? el("p", {}, `${who} can see only the title until ${formatDate(opens)}.`)
      : el("p", { class: "remark" }, `${who} can see it at once.`);
  return groups.length ? groups.map(draw) : [el("p", {}, "No student can see it yet.")];
}

/** The field Opens, and a notice that follows all fields of its dialog.
 * @param {(rules: Opening) => Viewers[]} listGroups */
export function createOpening(listGroups) {
  const { control, read } = timeField("opens", "Opens", null);
  const field = labelField("opens", "Opens", control, "Optional, in your time zone. Set it for an exam.");
  const notice = el("div", { id: "audience", role: "status" });
  const update = () => {
    notice.replaceChildren(...drawAudience(listGroups({ opens: control.value || null })));
  };
  /** @param {HTMLElement[]} controls */
  const follow = (...controls) => {
    for (const each of [control, ...controls])
      for (const event of ["input", "change"]) each.addEventListener(event, update);
    update();
  };
  let inherited = "";
  /** Show the time that a course gets from its exercise, unless the teacher has entered another one.
   * @param {Opening} rules */
  const inherit = ({ opens }) => {
    const isEdited = control.value !== inherited;
    inherited = timeField("opens", "Opens", opens).control.value;
    if (!isEdited) control.value = inherited;
    control.dispatchEvent(new Event("input"));
  };
  /** A course that sets no time follows later changes of the exercise's. */
  const readChange = () => (control.value === inherited ? {} : { opens: read() });
  return { field, notice, read, follow, inherit, readChange };
}
