// The compiler's diagnostics and completions while the user types. Passing failures show nothing.

import { awaitRelease } from "./dom.js";
import { toDiagnostics } from "./hints.js";
import { isSource, javaField, namelessSource } from "./project.js";

const DELAY_MS = 500;
const RETRIES = 8;
const WRONG_FILE_NAME = "compiler.err.class.public.should.be.in.file";

/** @param {Project} project */
const hasJars = ({ files }) => files.some((file) => file.name.endsWith(".jar"));

export class Assistant {
  #gateway;
  #container;
  #report;
  #timer = 0;
  #revision = 0;
  /** Time before which the gateway would refuse further requests. */
  #pausedUntil = 0;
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

  /** Return why the project is not checked, if the user can change that.
   * @param {Project} project */
  findObstacle(project) {
    if (this.#gateway.restricted) return "";
    if (hasJars(project)) return "jars";
    return this.#refusal === 401 && this.#refusedToken === this.#gateway.token ? "token" : "";
  }

  /** Check the project once it has stayed unchanged for a moment.
   * @type {(project: Project, attempt?: number) => void} */
  schedule(project, attempt = 0) {
    clearTimeout(this.#timer);
    const revision = ++this.#revision;
    this.#timer = setTimeout(
      async () => {
        /** @type {{diagnostics: EditorDiagnostic[], hints?: Hint[]} | null} */
        const found = await this.#post("diagnostics", project, {});
        await awaitRelease(this.#container);
        if (revision !== this.#revision) return;
        if (!found && this.#pausedUntil > Date.now() && attempt < RETRIES) {
          this.schedule(project, attempt + 1);
          return;
        }
        const lenient = namelessSource(project.files);
        const kept = found?.diagnostics.filter(({ code }) => !lenient || code !== WRONG_FILE_NAME);
        this.#report(kept ? [...toDiagnostics(found?.hints, project.files), ...kept] : null);
      },
      Math.max(DELAY_MS, this.#pausedUntil - Date.now() + 50),
    );
  }

  /** @type {(project: Project, file: ProjectFile, position: Position) => Promise<CompletionsResponse | null>} */
  complete(project, file, position) {
    return this.#post("completions", project, { file: file.name, ...position });
  }

  /** @type {(path: string, project: Project, fields: object) => Promise<any>} */
  async #post(path, project, fields) {
    const { token } = this.#gateway;
    // The compiler would not see the project's own jars, and report their classes as missing.
    if (hasJars(project) || token === this.#refusedToken || this.#pausedUntil > Date.now()) return null;
    const files = Object.fromEntries(project.files.filter(isSource).map((file) => [file.name, file.text]));
    try {
      const body = this.#gateway.adapt({ files, ...javaField(project), ...fields });
      const response = await this.#gateway.fetch(this.#gateway.api + path, { body });
      if (response.ok) return await response.json();
      if ([401, 403, 404].includes(response.status)) {
        this.#refusedToken = token;
        this.#refusal = response.status;
      }
      if ([429, 503].includes(response.status)) {
        this.#pausedUntil = Date.now() + 1000 * (Number(response.headers.get("Retry-After")) || 2);
      }
    } catch {
      // The next change tries again.
    }
    return null;
  }
}
