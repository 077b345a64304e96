// Keeps the code in the editor and the draft on the gateway equal, without replacing work on either side.

import { computeRevision, readOwnFiles } from "./drafts.js";
import { formatDate } from "./grade-notes.js";
import { GatewayError, hasStatus } from "./requests.js";
import { messageOf } from "./text.js";

/** A draft is saved after this pause in typing, and at least once in the longer time. */
const IDLE_MS = 1500;
const TYPING_MAX_MS = 10_000;
/** Without a confirmation for this long, the student is warned. The request goes on, as the network may be slow. */
const STALL_MS = 10_000;
const BACKOFF_MS = 500;
const BACKOFF_MAX_MS = 30_000;
/** Failures in a row that are not reported: a gateway may be restarting. */
const FAILURES_TOLERATED = 2;
/** Unconfirmed revisions that are remembered. A forgotten one causes a needless question. */
const SENT_MAX = 40;

/** @type {(draft: Draft) => string} */
const fingerprint = ({ revision, attempt, version }) => `${revision} ${attempt} ${version}`;

/** Dispatches `change` after each request, and when one stalls. */
export class DraftSync extends EventTarget {
  /** The gateway's draft, if it and the editor both have work that the other lacks. Nothing is saved meanwhile.
   * @type {{saved: string, draft: Draft} | null} */
  conflict = null;
  /** Why the draft can't be read or saved. */
  failure = "";
  /** Whether this page has seen what the gateway has. */
  hasRead = false;
  #gateway;
  #playground;
  #drafts;
  /** The fingerprint of the gateway's draft; empty if it has none, or if that is unknown. */
  #confirmed = "";
  #mustRead = true;
  #isBusy = false;
  #failures = 0;
  #timer = 0;
  #stallTimer = 0;
  /** The time by which the current edits are due. */
  #deadline = Infinity;

  /** @param {import("./drafts.js").DraftParts} parts */
  constructor({ gateway, playground, drafts, stored }) {
    super();
    this.#gateway = gateway;
    this.#playground = playground;
    this.#drafts = drafts;
    if (!playground.modified) drafts.origin.base ||= computeRevision(playground.project);
    if (stored) this.#reconcile(stored);
    this.#mustRead = !stored;
    playground.workspace.addEventListener("change", () => this.schedule());
    playground.workspace.addEventListener("save", () => this.#synchronize());
    const read = () => {
      this.#mustRead = true;
      this.#synchronize();
    };
    window.addEventListener("focus", read);
    document.addEventListener("visibilitychange", () => (document.hidden ? this.#synchronize() : read()));
    // A click beside a frame begins with `blur`, so the draft is on its way before a link is followed.
    for (const name of ["blur", "beforeunload", "online"])
      window.addEventListener(name, () => this.#synchronize());
    // The request in flight may have older code, and the page will not see its response.
    window.addEventListener("pagehide", () => this.#mustSend && this.#send(this.#describe()).catch(() => {}));
    this.#synchronize();
  }

  /** Whether the gateway has a draft. */
  get exists() {
    return this.#confirmed !== "";
  }

  /** Whether the editor has no code that the gateway lacks. */
  get isSaved() {
    if (!this.exists) return !this.#playground.modified;
    return this.#confirmed.startsWith(`${computeRevision(this.#playground.project)} `);
  }

  get #mustSend() {
    if (this.conflict) return false;
    return this.exists ? this.#confirmed !== fingerprint(this.#describe()) : this.#playground.modified;
  }

  /** Save soon, after a change of the code or of its origin. A backoff is not shortened. */
  schedule() {
    if (this.#failures) return;
    this.#deadline = Math.min(this.#deadline, performance.now() + TYPING_MAX_MS);
    this.#wait(Math.min(IDLE_MS, this.#deadline - performance.now()));
  }

  /** Save now, and wait until that has succeeded or failed. */
  async flush() {
    while (!this.isSaved && !this.conflict && !(this.failure && this.#isBusy)) {
      const changed = new Promise((resolve) => this.addEventListener("change", resolve, { once: true }));
      this.#synchronize();
      await changed;
      if (this.#failures) return;
    }
  }

  /** End the conflict with the gateway's draft. */
  takeOther() {
    if (this.conflict) this.#adopt(this.conflict);
  }

  /** End the conflict with the editor's code. The other draft joins the replaced projects. */
  keepOwn() {
    if (!this.conflict) return;
    const { draft } = this.conflict;
    const drafts = this.#drafts;
    drafts.setReplaced([...drafts.replaced(this.#playground.project), drafts.fromDraft(draft)]);
    drafts.origin.base = draft.revision;
    this.conflict = null;
    this.#synchronize();
  }

  /** @param {number} delay */
  #wait(delay) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#synchronize(), delay);
  }

  /** Read and write until nothing is left to do, one request at a time. */
  async #synchronize() {
    if (this.#isBusy) return;
    this.#isBusy = true;
    this.#deadline = Infinity;
    clearTimeout(this.#timer);
    this.#stallTimer ||= setTimeout(() => this.#reportStall(), STALL_MS);
    try {
      if (this.#mustRead) {
        // A read that the store fails must not keep new code from arriving before the deadline.
        const stored = await this.#gateway.draft().catch(async (error) => {
          if (error.transient && this.#mustSend) await this.#save();
          throw error;
        });
        this.#reconcile(stored);
        this.#mustRead = false;
      }
      if (this.#mustSend) await this.#save();
      this.#clearFailures();
      if (this.#mustRead || this.#mustSend) this.#wait(IDLE_MS);
    } catch (error) {
      this.#retry(error);
    }
    this.#isBusy = false;
    this.dispatchEvent(new Event("change"));
  }

  #reportStall() {
    this.failure ||= "the server does not respond";
    this.dispatchEvent(new Event("change"));
  }

  #clearFailures() {
    clearTimeout(this.#stallTimer);
    this.#stallTimer = 0;
    this.#failures = 0;
    this.failure = "";
  }

  /** @param {unknown} error */
  #retry(error) {
    if (hasStatus(error, 409)) {
      // The gateway works, and has another draft, about which the student must be asked.
      this.#clearFailures();
      this.#mustRead = true;
      this.#wait(BACKOFF_MS);
      return;
    }
    const mayPass = error instanceof GatewayError && error.transient;
    if (!mayPass || this.#failures >= FAILURES_TOLERATED) this.failure = messageOf(error);
    this.#wait(Math.min(BACKOFF_MS * 2 ** this.#failures, BACKOFF_MAX_MS) * (1 + Math.random() / 2));
    this.#failures += 1;
  }

  /** @returns {Draft} */
  #describe() {
    const { project } = this.#playground;
    const { attempt, version, starter } = this.#drafts.origin;
    const { args, stdin } = project;
    const files = readOwnFiles(project);
    return { revision: computeRevision(project), files, args, stdin, attempt, version, starter };
  }

  /** The gateway may store a draft without our knowing, so its revision is remembered first.
   * @param {Draft} draft */
  #send(draft) {
    const { origin } = this.#drafts;
    origin.sent = [...new Set([...origin.sent, draft.revision])].slice(-SENT_MAX);
    this.#playground.save();
    return this.#gateway.saveDraft(draft, [origin.base, ...origin.sent].filter(Boolean));
  }

  async #save() {
    const draft = this.#describe();
    await this.#send(draft);
    const { origin } = this.#drafts;
    origin.base = draft.revision;
    origin.sent = origin.sent.slice(origin.sent.indexOf(draft.revision) + 1);
    this.#confirmed = fingerprint(draft);
    this.#playground.save();
  }

  /** @param {StoredDraft} stored */
  #reconcile({ saved, draft }) {
    this.hasRead = true;
    this.conflict = null;
    this.#confirmed = draft ? fingerprint(draft) : "";
    if (!draft || !saved) return;
    const { origin } = this.#drafts;
    const own = computeRevision(this.#playground.project);
    if ([own, origin.base, ...origin.sent].includes(draft.revision)) {
      origin.base = draft.revision;
      origin.attempt = Math.max(origin.attempt, draft.attempt);
      if (draft.version > origin.version)
        Object.assign(origin, { version: draft.version, starter: draft.starter });
    } else if (own === origin.base || !this.#playground.modified) this.#adopt({ saved, draft });
    else this.conflict = { saved, draft };
  }

  /** @param {{saved: string, draft: Draft}} stored */
  #adopt({ saved, draft }) {
    const { revision, attempt, version, starter } = draft;
    const project = this.#drafts.fromDraft(draft);
    const { active } = this.#playground.project;
    if (project.files.some(({ name }) => name === active)) project.active = active;
    this.conflict = null;
    this.#drafts.origin = { base: revision, sent: [], attempt, version, starter };
    this.#playground.replace(project, `This is your draft of ${formatDate(saved, false)}.`);
  }
}
