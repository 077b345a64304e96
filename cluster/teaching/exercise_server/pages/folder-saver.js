// Keeps a draft on the gateway. The browser stores nothing, because a draft has the solution.

import { formatError } from "./grade-notes.js";
import { concernsField } from "./requests.js";

const DRAFTS = "v1/authoring/drafts";
const DELAY_MS = 800;
const RETRY_MS = 10_000;
/** A large folder is saved less often, because students' work waits while the gateway writes it. */
const CHARACTERS_PER_MS = 1000;

const drawRandom = () => crypto.getRandomValues(new Uint32Array(2)).join("-");

/** Return the key of a draft that is not the first one of an exercise, which has that exercise's id. */
export const createDraftKey = () => `draft-${drawRandom()}`;

/** @param {string} key */
export const isExerciseKey = (key) => !key.startsWith("draft-");

/** @type {(gateway: TeacherGateway) => Promise<FolderDraftList["drafts"]>} */
export async function listSaved(gateway) {
  try {
    return (await gateway.call("GET", DRAFTS)).drafts;
  } catch (error) {
    if (/** @type {{status?: number}} */ (error).status === 404) return []; // a gateway that awaits its update
    throw error;
  }
}

/** @type {(gateway: TeacherGateway, key: string) => Promise<{revision: string, content: string}>} */
export const fetchSaved = (gateway, key) => gateway.call("GET", `${DRAFTS}/${key}`);

/** Delete a draft, unless it has changed since that revision.
 * @type {(gateway: TeacherGateway, key: string, revision: string) => Promise<unknown>} */
export const deleteSaved = (gateway, key, revision) =>
  gateway.call("DELETE", `${DRAFTS}/${key}?revision=${encodeURIComponent(revision)}`);

/** If another tab has saved the same draft meanwhile, this one becomes a second draft. So neither loses work. */
export class FolderSaver {
  /** Why the last try has failed; empty if it has not. */
  failure = "";
  /** Whether another tab has made this a second draft. */
  isCopy = false;
  #gateway;
  #revision;
  #read;
  #notify;
  /** The revision of a request without a response, which the gateway may have stored. */
  #sent = "";
  #edits = 0;
  #savedEdits = 0;
  #timer = 0;
  #delay = DELAY_MS;
  /** @type {Promise<unknown>} */
  #queue = Promise.resolve();

  /**
   * @param {TeacherGateway} gateway
   * @param {{key: string, revision: string}} stored the revision is empty if the gateway has no such draft
   * @param {() => {title: string, content: string}} read
   * @param {() => void} notify is called after each try
   */
  constructor(gateway, { key, revision }, read, notify) {
    this.#gateway = gateway;
    this.key = key;
    this.#revision = revision;
    this.#read = read;
    this.#notify = notify;
  }

  get isSaved() {
    return this.#savedEdits === this.#edits;
  }

  schedule() {
    this.#edits += 1;
    this.#timer ||= setTimeout(() => this.save(), this.#delay);
  }

  /** Save the edits now. A failure only sets `failure`. */
  save() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    return this.#enqueue(async () => {
      try {
        if (!this.isSaved) await this.#send();
        this.failure = "";
      } catch (error) {
        this.failure = formatError(error);
        this.#timer ||= setTimeout(() => this.save(), RETRY_MS + this.#delay);
      }
      this.#notify();
    });
  }

  /** Delete the draft, unless another tab has changed it. Throws `GatewayError`.
   * @param {string} [nextKey] that of later edits */
  remove(nextKey) {
    this.#savedEdits = this.#edits;
    return this.#enqueue(async () => {
      const { key } = this;
      Object.assign(this, { key: nextKey ?? key, failure: "", isCopy: false });
      for (const revision of [this.#revision, this.#sent].filter(Boolean))
        await deleteSaved(this.#gateway, key, revision).catch((error) => {
          if (!concernsField(error, "$.replaces")) throw error;
        });
      this.#revision = this.#sent = "";
    });
  }

  /** @param {() => Promise<void>} task */
  #enqueue(task) {
    const done = this.#queue.then(task);
    this.#queue = done.catch(() => {});
    return done;
  }

  async #send() {
    const edits = this.#edits;
    const draft = this.#read();
    this.#delay = DELAY_MS + draft.content.length / CHARACTERS_PER_MS;
    this.#sent ||= drawRandom();
    const body = { ...draft, revision: this.#sent, replaces: this.#revision };
    const put = () => this.#gateway.call("PUT", `${DRAFTS}/${this.key}`, body);
    await put().catch((error) => {
      if (!concernsField(error, "$.replaces")) throw error;
      Object.assign(this, { key: createDraftKey(), isCopy: true });
      return put();
    });
    [this.#revision, this.#sent] = [body.revision, ""];
    this.#savedEdits = Math.max(edits, this.#savedEdits);
  }
}
