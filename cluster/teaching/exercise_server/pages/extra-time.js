// The dialog that gives several students extra minutes. Each student gets an ordinary extension.

import { sleep } from "./dom.js";
import { checkListField, editFields, numberField } from "./forms.js";
import { formatError, nameStudent } from "./grade-notes.js";
import { exercisePath, hasStatus } from "./requests.js";
import { count } from "./text.js";

const MINUTES = { min: 1, max: 7 * 24 * 60, required: true };
/** The pause after the gateway's rate limit has refused a request. */
const RETRY_MS = 1000;

/** Ask for the students and the minutes. Return a sentence on what was saved; null if nothing was.
 * @type {(page: TeacherPage, exercise: string, students: Student[]) => Promise<string | null>} */
export function giveExtraTime({ root, gateway }, exercise, students) {
  const minutes = numberField("minutes", "Extra minutes", null, MINUTES);
  const labels = students.map(nameStudent);
  const chosen = checkListField("students", "Students", labels);
  /** Each student's deadline is read once, so that a second try after a failure adds no time twice.
   * @type {Map<Student, StudentDetails>} */
  const before = new Map();
  /** The deadlines that this dialog has stored.
   * @type {Map<Student, string>} */
  const stored = new Map();

  /** @type {(student: Student, method: string, body?: object) => Promise<StudentDetails>} */
  const call = async (student, method, body) => {
    for (;;) {
      try {
        return await gateway.call(method, exercisePath({ exercise }, `students/${student.number}`), body);
      } catch (error) {
        if (!hasStatus(error, 429)) throw error;
      }
      await sleep(RETRY_MS);
    }
  };

  /** @type {(student: Student, extraMs: number, isDryRun: boolean) => Promise<StudentDetails>} */
  const extend = async (student, extraMs, isDryRun) => {
    const details = before.get(student) ?? (await call(student, "GET"));
    before.set(student, details);
    if (!details.rules.deadline) throw new Error("there is no deadline to extend");
    const deadline = new Date(Date.parse(details.rules.deadline) + extraMs).toISOString();
    const expected = { deadline: stored.get(student) ?? details.student.adjustments.deadline };
    const changed = await call(student, "PATCH", { deadline, expected, dry_run: isDryRun });
    if (!isDryRun) stored.set(student, deadline);
    return changed;
  };

  /** @param {boolean} isDryRun */
  const extendAll = async (isDryRun) => {
    const extraMs = 60_000 * Number(minutes.read());
    const results = [];
    for (const index of chosen.read()) {
      try {
        results.push(await extend(students[index], extraMs, isDryRun));
      } catch (error) {
        const done = stored.size ? ` Already extended: ${count(stored.size, "student")}.` : "";
        throw new Error(`${labels[index]}: ${formatError(error)}${done}`);
      }
    }
    return results;
  };

  return editFields(root, {
    title: "Extra time",
    text: "The minutes are added to each student's current deadline. The list follows the table's search and filter.",
    fields: [minutes, chosen],
    preview: async () => {
      const results = await extendAll(true);
      return {
        warnings: results.flatMap(({ student, warnings }) =>
          warnings.map((text) => `${nameStudent(student)}: ${text}`),
        ),
        changed_grades: results.flatMap((result) => result.changed_grades),
      };
    },
    save: async () => {
      const { length } = await extendAll(false);
      return `${count(length, "student")} got ${count(Number(minutes.read()), "extra minute")}.`;
    },
  });
}
