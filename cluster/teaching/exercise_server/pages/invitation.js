// The dialog that makes a link to the teacher's page for a colleague or an assistant.

import { el } from "./dom.js";
import { createNameInput, labelField, showForm, showMessage } from "./form-dialog.js";
import { choiceField } from "./forms.js";
import { formatDate } from "./grade-notes.js";
import { drawLinkField, linkTeacher, warnOfLoopback } from "./student-links.js";

const HOUR_S = 3600;

/** `subject` is the exercise or the course, for its title and its public address.
 * @type {(page: TeacherPage, place: Place, subject: {name: string, public_url?: string}) => Promise<void>} */
export async function invite({ root, gateway }, { exercise, course }, subject) {
  const name = createNameInput();
  const role = choiceField("role", "Role", true, [
    [true, "Assistant: can't change the class"],
    [false, "Teacher"],
  ]);
  const validity = choiceField("validity", "Valid for", 12 * HOUR_S, [
    [12 * HOUR_S, "12 hours"],
    [7 * 24 * HOUR_S, "7 days"],
  ]);
  const content = [
    el(
      "p",
      {},
      "Whoever has the link can change grades, and read code and sealed results. It can't be revoked.",
    ),
    labelField("name", "Name", name, "Each change that is made with the link gets this name."),
    ...[role, validity].map((field) => labelField(field.name, field.label, field.control)),
  ];
  /** @type {() => Promise<TeacherLink>} */
  const send = () =>
    gateway.call("POST", "v1/teacher/links", {
      ...{ exercise, course: course || undefined },
      ...{ name: name.value.trim(), assistant: role.read(), valid_s: validity.read() },
    });
  const link = await showForm(root, {
    title: `Invite to ${subject.name}`,
    content,
    action: "Make a link",
    send,
  });
  if (!link) return;
  const hint = `It is valid until ${formatDate(link.expires)}.`;
  const { field } = drawLinkField("Link", linkTeacher(subject, link.credential), hint);
  await showMessage(root, `Link for ${name.value.trim()}`, warnOfLoopback(subject), field);
}
