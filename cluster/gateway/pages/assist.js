// The compiler's diagnostics and completions while the user types. Passing failures show nothing.

import { awaitRelease, sleep } from "./dom.js";
import { toDiagnostics } from "./hints.js";
import { isSource, javaField, namelessSource } from "./project.js";

const DELAY_MS = 500;
const RETRIES = 8;
/** Refused checks in a row that the footer does not report. */
const FAILURES_TOLERATED = 1;
/** Checked texts whose results are kept, for an undo or a deleted typo. */
const RESULTS_MAX = 8;
/** The first pause on a busy cluster, and the limits of all pauses. */
const PAUSE_MS = { first: 8000, min: 1000, max: 30_000 };
/** From this pause on, completions that the user has not asked for keep it too. */
const BUSY_MS = 4000;
const WRONG_FILE_NAME = "compiler.err.class.public.should.be.in.file";

/** The compiler would not see the project's own jars, and report their classes as missing.
 * @param {Project} project */
const hasJars = ({ files }) => files.some((file) => file.name.endsWith(".jar"));

/** @typedef {"diagnostics" | "completions"} Kind */
/** @typedef {{diagnostics: EditorDiagnostic[], hints?: Hint[]}} Findings */

/** The pause between two requests of a kind. It grows while the cluster is busy, and an idle cluster has none.
 * Times are those of `performance.now`. */
export class Pacer {
  #pause = 0;
  /** Time before which the gateway would refuse further requests. */
  refusedUntil = 0;
  #next = { diagnostics: 0, completions: 0 };

  /** Return the earliest time for a request that the user has not asked for.
   * @param {Kind} kind */
  findTurn(kind) {
    const isPaced = kind === "diagnostics" || this.#pause >= BUSY_MS;
    return Math.max(this.refusedUntil, isPaced ? this.#next[kind] : 0);
  }

  /** @type {(kind: Kind, now: number, retryAfter: number) => void} */
  noteRefusal(kind, now, retryAfter) {
    this.refusedUntil = now + retryAfter;
    this.noteResponse(kind, now, true);
  }

  /** @type {(kind: Kind, now: number, isBusy: boolean) => void} */
  noteResponse(kind, now, isBusy) {
    const pause = isBusy ? Math.max(2 * this.#pause, PAUSE_MS.first) : 0.7 * this.#pause;
    this.#pause = pause < PAUSE_MS.min ? 0 : Math.min(pause, PAUSE_MS.max);
    this.#next[kind] = now + this.#pause * (0.75 + Math.random() / 2);
  }
}

export class Assistant {
  #gateway;
  #container;
  #report;
  #pacer = new Pacer();
  #revision = 0;
  /** The check in flight, or the last one.
   * @type {Promise<unknown>} */
  #checking = Promise.resolve();
  /** By the request's JSON, the latest last.
   * @type {Map<string, Findings>} */
  #results = new Map();
  /** Checks in a row without a result. */
  #failures = 0;
  #isUnavailable = false;
  #refusedToken = /** @type {string | null} */ (null);
  #refusal = 0;

  /**
   * @param {import("./gateway.js").Gateway} gateway
   * @param {HTMLElement} container has the buttons that `report` redraws
   * @param {(diagnostics: EditorDiagnostic[] | null) => void} report gets null if the project can't be checked now
   */
  constructor(gateway, container, report) {
    this.#gateway = gateway;
    this.#container = container;
    this.#report = report;
  }

  /** Return why the project is not checked; empty if it is.
   * @param {Project} project */
  findObstacle(project) {
    const { restricted, token } = this.#gateway;
    if (hasJars(project)) return restricted ? "" : "jars";
    if (!restricted && this.#refusal === 401 && this.#refusedToken === token) return "token";
    return this.#isUnavailable ? "unavailable" : "";
  }

  /** Check the project once it has stayed unchanged for a moment. A later call takes this one's place.
   * @param {Project} project */
  async schedule(project) {
    const revision = ++this.#revision;
    const isCurrent = () => revision === this.#revision;
    await sleep(DELAY_MS);
    for (let attempt = 0; attempt <= RETRIES && isCurrent(); attempt += 1) {
      await this.#awaitTurn(project, isCurrent);
      if (!isCurrent()) return;
      const checking = this.#check(project);
      this.#checking = checking;
      const { found, mayPass } = await checking;
      await awaitRelease(this.#container);
      if (isCurrent() && (!mayPass || this.#isUnavailable)) this.#show(project, found);
      if (!mayPass) return;
    }
  }

  /** @type {(project: Project, file: ProjectFile, position: Position, explicit: boolean) => Promise<CompletionsResponse | null>} */
  async complete(project, file, position, explicit) {
    const turn = explicit ? this.#pacer.refusedUntil : this.#pacer.findTurn("completions");
    if (hasJars(project) || turn > performance.now()) return null;
    const { found } = await this.#post("completions", {
      ...this.#describe(project),
      file: file.name,
      ...position,
    });
    return found ?? null;
  }

  /** Wait for the check in flight, and then for the pause, unless the result is known.
   * @type {(project: Project, isCurrent: () => boolean) => Promise<void>} */
  async #awaitTurn(project, isCurrent) {
    await this.#checking;
    while (isCurrent()) {
      const remaining = this.#pacer.findTurn("diagnostics") - performance.now();
      if (remaining <= 0 || this.#results.has(JSON.stringify(this.#describe(project)))) return;
      await sleep(remaining);
    }
  }

  /** @type {(project: Project) => Promise<{found?: Findings, mayPass?: boolean}>} */
  async #check(project) {
    if (hasJars(project)) return {};
    const body = this.#describe(project);
    const key = JSON.stringify(body);
    if (this.#results.has(key)) return { found: this.#results.get(key) };
    const { found, mayPass } = await this.#post("diagnostics", body);
    this.#failures = found ? 0 : this.#failures + 1;
    this.#isUnavailable = this.#failures > (mayPass ? FAILURES_TOLERATED : 0);
    if (found) this.#results.set(key, found);
    const [oldest] = this.#results.keys();
    if (this.#results.size > RESULTS_MAX) this.#results.delete(oldest);
    return { found, mayPass };
  }

  /** @type {(project: Project, found?: Findings) => void} */
  #show(project, found) {
    const lenient = namelessSource(project.files);
    const kept = found?.diagnostics.filter(({ code }) => !lenient || code !== WRONG_FILE_NAME);
    this.#report(kept ? [...toDiagnostics(found?.hints, project.files), ...kept] : null);
  }

  /** @param {Project} project */
  #describe(project) {
    const files = Object.fromEntries(project.files.filter(isSource).map((file) => [file.name, file.text]));
    return this.#gateway.adapt({ files, ...javaField(project) });
  }

  /** Return the response's document, or whether the failure may pass.
   * @type {(kind: Kind, body: object) => Promise<{found?: any, mayPass?: boolean}>} */
  async #post(kind, body) {
    const { api, token } = this.#gateway;
    if (token === this.#refusedToken) return {};
    const response = await this.#gateway.fetch(api + kind, { body }).catch(() => null);
    const now = performance.now();
    const found = response?.ok && (await response.json().catch(() => null));
    if (response && found) {
      this.#pacer.noteResponse(kind, now, response.headers.has("X-Busy"));
      return { found };
    }
    const status = response?.status ?? 0;
    if ([401, 403, 404].includes(status)) {
      this.#refusedToken = token;
      this.#refusal = status;
    }
    if (status >= 400 && status < 500 && status !== 429) return {};
    this.#pacer.noteRefusal(kind, now, 1000 * (Number(response?.headers.get("Retry-After")) || 2));
    return { mayPass: true };
  }
}
