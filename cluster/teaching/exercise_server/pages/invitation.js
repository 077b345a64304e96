// The dialog that makes or revokes a link to the teacher's page for a colleague or an assistant.

import { button, el } from "./dom.js";
import { choiceField, createNameInput, drawField, labelField, showForm, showMessage } from "./forms.js";
import { formatDate, formatError } from "./grade-notes.js";
import { drawLinkField, linkTeacher, warnOfLoopback } from "./student-links.js";

const HOUR_S = 3600;

/** Whether a link opens the page of an exercise or a course, or a part of that page.
 * @type {(invitation: Invitation, place: Place, exercises: Exercise[]) => boolean} */
function opensPlace(invitation, place, exercises) {
  const agrees = (/** @type {"exercise" | "course"} */ part) =>
    !invitation[part] || !place[part] || invitation[part] === place[part];
  if (!agrees("exercise") || !agrees("course")) return false;
  const exercise = invitation.exercise || place.exercise;
  const course = invitation.course || place.course;
  if (!exercise || !course || (invitation.exercise && invitation.course)) return true;
  return exercises.some(({ id, courses }) => id === exercise && courses.some((one) => one.id === course));
}

/** @type {(invitation: Invitation, exercises: Exercise[], courses: Course[]) => string} */
function describeAccess({ exercise, course }, exercises, courses) {
  const title = exercises.find(({ id }) => id === exercise)?.title;
  const name = courses.find(({ id }) => id === course)?.name;
  if (!exercise) return `the whole course “${name}”`;
  return `only the exercise “${title}”${course ? ` in “${name}”` : ""}`;
}

/** Draw the links with a name that open a page.
 * @type {(gateway: TeacherGateway, place: Place) => Promise<HTMLElement[]>} */
async function drawInvitations(gateway, place) {
  /** @type {InvitationList} */
  const { invitations } = await gateway.call("GET", "v1/teacher/links");
  if (!invitations.length) return [];
  const [{ exercises }, { courses }] = await Promise.all([
    gateway.call("GET", "v1/exercises"),
    gateway.call("GET", "v1/courses"),
  ]);
  return invitations
    .filter((invitation) => opensPlace(invitation, place, exercises))
    .map((invitation) => drawInvitation(gateway, invitation, describeAccess(invitation, exercises, courses)));
}

/** @type {(gateway: TeacherGateway, invitation: Invitation, access: string) => HTMLElement} */
function drawInvitation(gateway, { id, name, expires }, access) {
  const state = el("span", { role: "status" }, `${name}: ${access}, until ${formatDate(expires, false)}`);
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
  drawInvitations(gateway, { exercise, course }).then(
    (items) => invited.append(...items),
    (error) => invited.before(formatError(error)),
  );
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
