// The dialog that gives several students extra minutes. Each student gets an ordinary extension.

import { checkListField, editFields, numberField, showMessage } from "./forms.js";
import { nameStudent } from "./grade-notes.js";
import { exercisePath } from "./requests.js";
import { count } from "./text.js";

const TITLE = "Extra time";
const MINUTES = { min: 1, max: 7 * 24 * 60, required: true };

/** Whether a student has a deadline that can still be changed.
 * @type {(student: Student, exercise: Exercise) => boolean} */
function canGetTime({ course: id, adjustments, extension_overtaken }, { courses, rules }) {
  const course = courses.find((one) => one.id === id);
  const own = !extension_overtaken && adjustments.deadline;
  return !course?.archived && Boolean(own || (course?.rules ?? rules).deadline);
}

/** Ask for the students and the minutes. Return a sentence on what was saved; null if nothing was.
 * @type {(page: TeacherPage, exercise: Exercise, listed: Student[]) => Promise<string | null>} */
export async function giveExtraTime({ root, gateway }, exercise, listed) {
  const students = listed.filter((student) => canGetTime(student, exercise));
  if (!students.length) {
    await showMessage(root, TITLE, "No student in the table has a deadline that can be extended.");
    return null;
  }
  const hasCourses = new Set(listed.map(({ course }) => course)).size > 1;
  const labels = students.map((student) =>
    [nameStudent(student), hasCourses && student.course_name].filter(Boolean).join(", "),
  );
  const minutes = numberField("minutes", "Extra minutes", null, MINUTES);
  const chosen = checkListField("students", "Students", labels);
  /** With the deadlines that the table has shown, a second try after a lost response adds no time twice.
   * @param {boolean} isDryRun */
  const send = (isDryRun) =>
    gateway.call("PATCH", exercisePath({ exercise: exercise.id }, "extensions"), {
      minutes: minutes.read(),
      students: chosen
        .read()
        .map((at) => ({ number: students[at].number, deadline: students[at].adjustments.deadline })),
      dry_run: isDryRun,
    });
  return editFields(root, {
    title: TITLE,
    text: "The minutes are added to each student's current deadline. The list follows the table's search and filter.",
    fields: [minutes, chosen],
    preview: () => send(true),
    save: async () => {
      await send(false);
      return `${count(chosen.read().length, "student")} got ${count(Number(minutes.read()), "extra minute")}.`;
    },
  });
}
