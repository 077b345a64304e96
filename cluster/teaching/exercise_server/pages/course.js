// A student's course page: the exercises of the term, with their deadlines and points.

import { requireBrowser } from "./browser.js";
import { $, button, el } from "./dom.js";
import { nameOwner } from "./exercise-link.js";
import { OWN_URL } from "./gateway.js";
import {
  drawComment,
  drawFacts,
  drawTag,
  explainGrade,
  formatDate,
  formatError,
  formatPoints,
  formatScore,
  formatShare,
  hasPassed,
  listDeadlines,
  scalePoints,
} from "./grade-notes.js";
import { setUpTheme } from "./header.js";
import { capitalize } from "./hints.js";
import { LinkGateway } from "./link-gateway.js";
import { offerOwnTab } from "./own-tab.js";
import { AFTER_SIGN_OUT, beginSession, isSignedOut, SIGNED_OUT } from "./sign-out.js";
import { GatewayError } from "./student.js";
import { noteCourse, Student } from "./student-storage.js";

const credential = /^#([0-9a-f]{32}\.[\w.-]+)$/.exec(location.hash)?.[1];

/** @type {(exercise: OwnExercise, now: string) => HTMLElement} */
function drawStatus({ rules, refusal, attempts, attempts_left: left, unsubmitted }, now) {
  if (rules.closed) return drawTag("closed", "quiet");
  if (rules.opens && !hasPassed(rules.opens, now)) return drawTag("not open yet", "quiet");
  if (refusal) return drawTag(left === 0 ? "no attempts left" : "ended", "quiet");
  if (hasPassed(rules.deadline, now)) return drawTag("open for late work", "caution");
  return drawTag(attempts || unsubmitted ? "open" : "open, not started");
}

/** @type {(exercise: OwnExercise, now: string) => HTMLElement} */
function drawExercise(exercise, now) {
  const { id, title, points_max, rules, refusal, attempts_left: left, grade, comment, credential } = exercise;
  const facts = drawFacts([
    ["Opens", rules.opens && !hasPassed(rules.opens, now) && formatDate(rules.opens)],
    ...listDeadlines(rules),
    ["Attempts", left !== null && !refusal && `${left} of ${rules.attempts} left`],
    ["Grade", grade ? capitalize(explainGrade(grade)) : exercise.in_doubt && "Your teacher will decide"],
    ["Comment", drawComment(comment)],
  ]);
  return el(
    "li",
    {},
    el("h2", {}, el("a", { href: `../exercises/${id}#${credential}` }, title)),
    drawStatus(exercise, now),
    exercise.unsubmitted
      ? drawTag(exercise.attempts ? "changes not submitted" : "not submitted", "caution")
      : "",
    el(
      "b",
      { class: grade ? "points" : "points muted" },
      grade ? formatShare(grade) : `– / ${formatPoints(points_max)}`,
    ),
    facts.length ? el("dl", {}, ...facts) : "",
  );
}

/** @param {CourseView} view */
function drawCourse({ exercises, now }) {
  if (!exercises.length)
    return [drawState("No exercises yet", "This link will list them for the whole term.")];
  const total = {
    points: exercises.reduce((sum, { grade, points_max }) => sum + scalePoints(grade, points_max), 0),
    points_max: exercises.reduce((sum, { points_max }) => sum + points_max, 0),
  };
  const ending = exercises.some(({ in_doubt }) => in_doubt)
    ? ", besides those that your teacher will decide."
    : ".";
  return [
    el("p", { id: "total" }, "You have ", el("b", {}, formatScore(total)), ending),
    el("ol", { id: "exercises" }, ...exercises.map((exercise) => drawExercise(exercise, now))),
    el("p", { class: "muted" }, "This link is your password for the course: do not share it."),
  ];
}

/** @type {(title: string, text: string, ...more: HTMLElement[]) => HTMLElement} */
const drawState = (title, text, ...more) =>
  el(
    "div",
    { class: "state", role: "status" },
    el("h2", {}, title),
    el("p", { class: "muted" }, text),
    ...more,
  );

async function load() {
  if (isSignedOut()) return [drawState(SIGNED_OUT, AFTER_SIGN_OUT)];
  if (!credential)
    return [drawState("This link is incomplete", "Copy your whole link, including the part after #.")];
  try {
    /** @type {CourseView} */
    const view = await new LinkGateway(OWN_URL, credential).call("GET", "v1/student/course");
    $("title").textContent = view.name;
    $("student").textContent = view.student;
    document.title = `${view.name} · javacluster`;
    const titles = view.exercises.map((exercise) => [nameOwner(exercise.credential), exercise.title]);
    noteCourse(nameOwner(credential), Object.fromEntries(titles));
    return drawCourse(view);
  } catch (error) {
    if (error instanceof GatewayError && error.status === 401)
      return [drawState("No access", formatError(error))];
    return [drawState("The course can't be loaded", formatError(error), button({}, show, "Try again"))];
  }
}

async function show() {
  $("course").replaceChildren(...(await load()));
}

requireBrowser();
setUpTheme();
offerOwnTab();
window.addEventListener("hashchange", () => location.reload());
// The browser restores this page from its cache after the student has earned points.
window.addEventListener("pageshow", ({ persisted }) => persisted && show());
if (!credential || beginSession(new Student(nameOwner(credential)))) await show();
