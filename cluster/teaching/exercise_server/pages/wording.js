// The gateway words its messages for a terminal. A page shows local times instead, and names its own buttons.

import { nameField } from "./field-names.js";
import { formatDate } from "./grade-notes.js";

const TIME = /\b(\d{4}-\d\d-\d\d) (\d\d:\d\d:\d\d) (?:UTC|([+-]\d\d)(\d\d))/g;
const COMMAND = /(\brun )?`(?:javacluster )?(\w+ \w+)[^`]*`(?:, or use \w+ on the teacher's page)?/g;

/** A problem of assignment.yml: the file's path, the setting, the reason, and perhaps the line. */
const SETTING = /^(?:.*\/)?assignment\.ya?ml(?:\.txt)?: (.+?): (.*?)(?: \(line \d+\))?$/gim;

/** What replaces each command. One that is missing here has no button. */
const BUTTONS = new Map([
  ["courses adopt", "“Adopt” on the course's page"],
  ["courses copy", "“Copy…” on the old course's page"],
  ["courses erase", "“Class”, “Erase a student” on its page"],
  ["courses links", "“Add students”"],
  ["courses readmit", "“Class”, “Readmit a student”"],
  ["courses unarchive", "“Unarchive” on the course's page"],
  ["exercises open", "“Invite”, which needs a token"],
  ["exercises regrade", "“Regrade”"],
  ["exercises release", "“Release”"],
]);

/** The advice about assignment.yml for which the editor has a field.
 * @type {[RegExp, string][]} */
const FIELDS = [
  [/`limits: \{cpu_s: ([\d.]+)\}` in assignment\.yml/g, "$1 s as the time limit under “Grading”"],
  [
    /more time, memory or output, raise `limits`/g,
    "more time, raise “Time limit” under “Grading”. For more memory or output, raise `limits`",
  ],
  [/(?<!output, )raise `limits`(?: in assignment\.yml)?/g, "raise “Time limit” under “Grading”"],
  [/set `limits: \{cpu_s: SECONDS\}` in assignment\.yml/g, "set “Time limit” under “Grading”"],
  [/`points` in assignment\.yml|(?<=[Ss]et )`points`$/g, "the points under “Grading”"],
  [/assignment\.yml gives points to/g, "“Grading” gives points to"],
  [/under `calls`(?: in assignment\.yml)?/g, "under “Inputs and calls”"],
  [/`calls` in assignment\.yml/g, "calls under “Inputs and calls”"],
  [
    /`sealed` withholds only hidden tests: .*/g,
    "“Show nothing of the hidden tests” under “Grading” needs a hidden test: hide one, or write * under “Hidden tests”",
  ],
  [/`sealed: true` in assignment\.yml/g, "sealed results, which “Edit” has under “Grading”"],
  [/list it under `show` in assignment\.yml/g, "tick “Give this file to students” under “Other files”"],
];

/** @param {string} message */
export const reword = (message) =>
  FIELDS.reduce((text, [advice, field]) => text.replace(advice, field), message)
    .replace(SETTING, (whole, setting, reason) =>
      nameField(setting) ? `${nameField(setting)}: ${reason}` : whole,
    )
    .replace(TIME, (_, day, time, hours, minutes) =>
      formatDate(`${day}T${time}${hours ? `${hours}:${minutes}` : "Z"}`),
    )
    .replace(COMMAND, (whole, run, command) =>
      BUTTONS.has(command) ? `${run ? "use " : ""}${BUTTONS.get(command)}` : whole,
    );

/** Return a response's JSON with its messages reworded. No other field changes: it may be a user's text.
 * @type {(response: Response) => Promise<any>} */
export async function readResponse(response) {
  const body = await response.json();
  for (const part of [body, body.exercise, body.report])
    for (const key of ["warnings", "advice"]) if (part?.[key]) part[key] = part[key].map(reword);
  if (body.refusal) body.refusal = reword(body.refusal);
  for (const change of body.history ?? []) change.description = reword(change.description);
  return body;
}
