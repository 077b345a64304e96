// The dialog that makes or revokes a link to the teacher's page for a colleague or an assistant.

import { button, el } from "./dom.js";
import { choiceField, createNameInput, drawField, labelField, showForm, showMessage } from "./forms.js";
import { formatDate, formatError } from "./grade-notes.js";
import { drawLinkField, linkTeacher, warnOfLoopback } from "./student-links.js";

const HOUR_S = 3600;

/** @type {(gateway: TeacherGateway, invitation: Invitation) => HTMLElement} */
function drawInvitation(gateway, { id, name, course, exercise, expires }) {
  const place = course ? (exercise ? "one exercise of the course" : "the course") : "all courses";
  const state = el("span", { role: "status" }, `${name}: ${place}, until ${formatDate(expires, false)}`);
  const revoke = async () => {
    try {
      await gateway.call("DELETE", `v1/teacher/links/${id}`);
      state.textContent = `${name}: revoked`;
      action.disabled = true;
    } catch (error) {
      state.textContent = `${name}: ${formatError(error)}`;
    }
  };
  const action = button({ "aria-label": `Revoke the link of ${name}` }, revoke, "Revoke");
  return el("li", {}, state, action);
}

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
  const invited = el("ul", { id: "invitations" });
  /** @param {InvitationList} list */
  const showInvited = ({ invitations }) => {
    const here = invitations.filter((one) => (course && one.course === course) || one.exercise === exercise);
    invited.append(...here.map((one) => drawInvitation(gateway, one)));
  };
  const content = [
    el(
      "p",
      {},
      "Whoever has the link, even an assistant, can change grades and rules, read code and sealed results, and release the results, which ends an exam without a deadline.",
    ),
    labelField("name", "Name", name, "Each change that is made with the link gets this name."),
    ...[role, validity].map(drawField),
    invited,
  ];
  gateway.call("GET", "v1/teacher/links").then(showInvited, (error) => invited.before(formatError(error)));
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
