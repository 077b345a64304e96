// The time that is left for a submission. It follows the gateway's clock, since a student's may be wrong.

import { announce, el } from "./dom.js";
import { findLateEnd, formatDate, hasPassed } from "./grade-notes.js";
import { count } from "./text.js";

const MINUTE_S = 60;
const HOUR_S = 3600;
/** An end that is further away is only a date among the rules. */
const SHOWN_S = 24 * HOUR_S;
/** Screen readers hear the time when this many whole minutes are left. The first also colours it. */
const WARNING_MINUTES = [10, 2];

/** Round down: the page must not promise more time than there is.
 * @param {number} seconds */
function formatLeft(seconds) {
  const minutes = Math.floor((seconds % HOUR_S) / MINUTE_S);
  if (seconds >= HOUR_S) return `${Math.floor(seconds / HOUR_S)} h ${minutes} min`;
  return minutes ? `${minutes} min` : `${Math.floor(seconds)} s`;
}

/** @param {number} seconds */
const spellLeft = (seconds) =>
  seconds < MINUTE_S ? count(Math.floor(seconds), "second") : count(Math.floor(seconds / MINUTE_S), "minute");

export class Countdown {
  /** Belongs beside Submit. */
  element = el("span", { id: "time-left", class: "time-left", role: "timer" });
  /** For the views of a narrow screen that have no toolbar. */
  copy = el("span", { class: "time-left", role: "timer" });
  #root;
  /** The end of the current period; null if there is none, or if the student can't submit.
   * @type {string | null} */
  #end = null;
  #isLate = false;
  /** The gateway's time in its latest response, and `performance.now` when that arrived. */
  #sync = { gateway: 0, page: 0 };
  /** The number of warnings that were due at the last tick. */
  #warnings = 0;
  #isUnsubmitted = false;
  #timer = 0;

  /**
   * @param {HTMLElement} root
   * @param {import("./student.js").StudentGateway} gateway
   */
  constructor(root, gateway) {
    this.#root = root;
    gateway.addEventListener("view", (event) => this.#follow(/** @type {CustomEvent} */ (event).detail));
  }

  /** Let the warnings name code that is not submitted.
   * @param {import("./workspace.js").Workspace} workspace */
  watch(workspace) {
    workspace.addEventListener("submission", (event) => {
      this.#isUnsubmitted = /** @type {CustomEvent} */ (event).detail === "unsubmitted";
    });
  }

  /** @param {StudentView} view */
  #follow({ rules, now, refusal }) {
    if (Date.parse(now) < this.#sync.gateway) return; // overtaken by a later response
    const isFirst = !this.#sync.gateway;
    this.#sync = { gateway: Date.parse(now), page: performance.now() };
    this.#isLate = hasPassed(rules.deadline, now);
    const end = refusal ? null : this.#isLate ? findLateEnd(rules) : (rules.deadline ?? rules.closes ?? null);
    const isMoved = end !== this.#end && !isFirst;
    this.#end = end;
    if (end && isMoved) announce(this.#root, `Submit by ${formatDate(end)}.`);
    this.#tick();
  }

  #tick() {
    clearTimeout(this.#timer);
    const now = this.#sync.gateway + performance.now() - this.#sync.page;
    const seconds = this.#end ? (Date.parse(this.#end) - now) / 1000 : 0;
    const isShown = seconds > 0 && seconds < SHOWN_S;
    const due = WARNING_MINUTES.filter((minutes) => isShown && seconds < (minutes + 1) * MINUTE_S).length;
    const purpose = this.#isLate ? " for late work" : "";
    const text = isShown ? `${formatLeft(seconds)} left${purpose}` : "";
    for (const element of [this.element, this.copy]) {
      if (element.textContent !== text) element.textContent = text;
      element.classList.toggle("bad", due > 0);
    }
    if (due > this.#warnings) {
      const reminder = this.#isUnsubmitted ? " Your code is not submitted." : "";
      announce(this.#root, `${spellLeft(seconds)} left${purpose}.${reminder}`);
    }
    this.#warnings = due;
    if (seconds > 0) this.#timer = setTimeout(() => this.#tick(), 1000 * (seconds % 1) + 10);
  }
}
