// The start page of a teacher with a token: all exercises and courses.

import { Notice } from "./dialogs.js";
import { button, el, icon, redraw } from "./dom.js";
import { NEW } from "./folder-draft.js";
import { countPoints, drawTag, formatDate } from "./grade-notes.js";
import { drawText } from "./hints.js";
import { count } from "./text.js";

/** @typedef {FolderDraftList["drafts"][0]} Draft */

/** The form that asks for the token.
 * @type {(wasRefused: boolean, enter: (token: string) => void) => HTMLElement} */
export function drawTokenForm(wasRefused, enter) {
  const attributes = {
    type: "password",
    required: true,
    pattern: "\\s*[!-~]+\\s*",
    autocomplete: "current-password",
  };
  const input = el("input", { id: "token", "aria-describedby": "token-error", ...attributes });
  const form = el(
    "form",
    { id: "sign-in", class: "state" },
    el("h2", {}, "Make exercises, and see your students' work"),
    el(
      "p",
      {},
      "Enter the token that this server's operator gave you. It is kept until you sign out or close the browser.",
    ),
    el(
      "div",
      {},
      el("label", { for: "token" }, "Token"),
      input,
      el("button", { class: "primary" }, "Continue"),
    ),
    el("p", { id: "token-error", role: "alert" }, wasRefused ? "This server does not know that token." : ""),
    el(
      "p",
      {},
      ...drawText(
        "If you run this server, open the link that `javacluster up` prints, or copy the token from the file `owner.token` in the gateway's state directory.",
      ),
    ),
    el("p", {}, "If you were sent a link, open the whole link, including the part after #."),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    enter(input.value.trim());
  });
  return form;
}

/** @type {(open: () => void, title: string, facts: unknown[], ...more: (HTMLElement | string)[]) => HTMLElement} */
function drawItem(open, title, facts, ...more) {
  const details = el("small", { class: "muted" }, facts.filter(Boolean).join(" · "));
  return el("li", {}, button({ class: "plain item" }, open, el("b", {}, title), details), ...more);
}

/** @type {(symbol: Parameters<typeof icon>[0], text: string, label: string, action: () => unknown) => HTMLElement} */
const drawAction = (symbol, text, label, action) =>
  button({ class: "plain", "aria-label": label }, action, icon(symbol), text);

export class StartScreen {
  title = "Exercises and courses";
  busy = false;
  #owner;
  #drawn = "";
  #notice = new Notice();
  #heading = el("h2", { tabindex: -1 }, "Exercises");
  #exercises = el("ul", { id: "exercise-list", class: "cards" });
  #courses = el("ul", { id: "course-list", class: "cards" });

  /** @param {import("./owner.js").Owner} owner */
  constructor(owner) {
    this.#owner = owner;
    const create = button({ class: "primary" }, () => owner.edit(NEW), icon("add"), "New exercise");
    const createCourse = button({}, () => owner.createCourse(), icon("add"), "New course");
    const columns = el(
      "div",
      { id: "start" },
      el("section", {}, el("div", { class: "head" }, this.#heading, create), this.#exercises),
      el("section", {}, el("div", { class: "head" }, el("h2", {}, "Courses"), createCourse), this.#courses),
    );
    this.parts = [this.#notice.element, el("div", { class: "sheet" }, columns)];
  }

  focus() {
    this.#heading.focus();
  }

  async load() {
    const owner = this.#owner;
    /** @type {[ExerciseList, CourseList, Draft[]]} */
    const [{ exercises }, { courses }, drafts] = await Promise.all([
      owner.gateway.call("GET", "v1/exercises"),
      owner.gateway.call("GET", "v1/courses"),
      owner.listDrafts(),
    ]);
    const content = JSON.stringify([exercises, courses, drafts]);
    if (content === this.#drawn) return;
    this.#drawn = content;
    /** @type {(items: readonly {id: string}[], id: string) => boolean} */
    const has = (items, id) => items.some((item) => item.id === id);
    const items = [
      ...drafts.filter(({ id }) => !has(exercises, id)).map((draft) => this.#drawDraft(draft, drafts)),
      ...exercises.map((exercise) => this.#drawExercise(exercise, has(drafts, exercise.id))),
    ];
    const sorted = courses.toSorted((one, other) => Number(one.archived) - Number(other.archived));
    /** @type {(list: HTMLElement, rows: HTMLElement[], text: string) => void} */
    const fill = (list, rows, text) =>
      redraw(list, ...(rows.length ? rows : [el("li", { class: "nothing" }, text)]));
    fill(
      this.#exercises,
      items,
      "No exercise yet. A statement, a solution and a few inputs are enough for one.",
    );
    fill(
      this.#courses,
      sorted.map((course) => this.#drawCourse(course)),
      "No course yet. In a course, each student has one link for the whole term.",
    );
  }

  /** Two tabs can make two drafts with one title within a minute.
   * @type {(draft: Draft, newestFirst: Draft[]) => HTMLElement} */
  #drawDraft(draft, newestFirst) {
    const { id, title, saved } = draft;
    const namesakes = newestFirst.filter((other) => other.title === title);
    const time = saved && new Date(saved).toLocaleString([], { dateStyle: "medium", timeStyle: "medium" });
    const saving = time ? `saved ${time}` : "not saved";
    const rank = namesakes[0] === draft ? "the newest" : "an older one";
    return drawItem(
      () => this.#owner.edit(id),
      title || "New exercise",
      [
        "Continue to edit",
        saving,
        namesakes.length > 1 && `${rank} of ${namesakes.length} drafts with this title`,
      ],
      drawTag("unfinished", "caution"),
      saved &&
        drawAction("remove", "Discard", `Discard ${title}, ${saving}`, () =>
          this.#owner.discardSaved(draft, saving),
        ),
    );
  }

  /** @type {(exercise: Exercise, isUnfinished: boolean) => HTMLElement} */
  #drawExercise(exercise, isUnfinished) {
    const { id, name, title, points_max, attempts, courses, rules, outdated } = exercise;
    const owner = this.#owner;
    const { closed, deadline } = courses.length === 1 ? courses[0].rules : rules;
    const facts = [
      name,
      courses.map((course) => course.name).join(", "),
      countPoints(points_max),
      count(attempts, "attempt"),
      courses.length < 2 && (closed ? "closed" : deadline && `due ${formatDate(deadline, false)}`),
    ];
    return drawItem(
      () => owner.page.go({ scope: "", exercise: id }),
      title,
      facts,
      exercise.in_doubt || exercise.doubts ? drawTag("to decide", "caution") : "",
      exercise.notes ? drawTag("publish again", "caution") : "",
      outdated ? drawTag("to regrade") : "",
      isUnfinished ? drawTag("unfinished", "caution") : "",
      drawAction("share", "Links", `Links of ${title}`, () => owner.showLinks(id)),
      drawAction("rename", "Edit", `Edit ${title}`, () => owner.edit(id)),
      drawAction("remove", "Delete…", `Delete ${title}`, () => owner.deleteExercise(id)),
    );
  }

  /** @param {Course} course */
  #drawCourse({ id, name, platform, students, exercises, archived }) {
    const facts = [count(students, "student"), count(exercises, "exercise"), platform];
    return drawItem(
      () => this.#owner.page.go({ scope: id }),
      name,
      facts,
      archived ? drawTag("archived", "quiet") : "",
    );
  }
}
