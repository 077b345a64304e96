// The compiler's diagnostics and completions while the user types. Failures show nothing.

import { isSource, javaField, namelessSource } from "./project.js";

const DELAY_MS = 500;
const RETRIES = 8;
const WRONG_FILE_NAME = "compiler.err.class.public.should.be.in.file";

export class Assistant {
  #gateway;
  #report;
  #timer = 0;
  #revision = 0;
  /** Time before which the gateway would refuse further requests. */
  #pausedUntil = 0;
  #refusedToken = /** @type {string | null} */ (null);

  /**
   * @param {import("./gateway.js").Gateway} gateway
   * @param {(diagnostics: Diagnostic[] | null) => void} report gets null if the project can't be checked now
   */
  constructor(gateway, report) {
    this.#gateway = gateway;
    this.#report = report;
  }

  /** Check the project once it has stayed unchanged for a moment.
   * @type {(project: Project, attempt?: number) => void} */
  schedule(project, attempt = 0) {
    clearTimeout(this.#timer);
    const revision = ++this.#revision;
    this.#timer = setTimeout(
      async () => {
        /** @type {{diagnostics: Diagnostic[]} | null} */
        const found = await this.#post("v1/diagnostics", project, {});
        if (revision !== this.#revision) return;
        if (!found && this.#pausedUntil > Date.now() && attempt < RETRIES) {
          this.schedule(project, attempt + 1);
          return;
        }
        const lenient = namelessSource(project.files);
        this.#report(found?.diagnostics.filter(({ code }) => !lenient || code !== WRONG_FILE_NAME) ?? null);
      },
      Math.max(DELAY_MS, this.#pausedUntil - Date.now() + 50),
    );
  }

  /** @type {(project: Project, file: ProjectFile, position: Position) => Promise<Completions | null>} */
  complete(project, file, position) {
    return this.#post("v1/completions", project, { file: file.name, ...position });
  }

  /** @type {(path: string, project: Project, fields: object) => Promise<any>} */
  async #post(path, project, fields) {
    const { token } = this.#gateway;
    // The compiler would not see the project's own jars, and report their classes as missing.
    const hasJars = project.files.some((file) => file.name.endsWith(".jar"));
    if (hasJars || token === this.#refusedToken || this.#pausedUntil > Date.now()) return null;
    const files = Object.fromEntries(project.files.filter(isSource).map((file) => [file.name, file.text]));
    try {
      const response = await this.#gateway.fetch(path, { body: { files, ...javaField(project), ...fields } });
      if (response.ok) return await response.json();
      if ([401, 403, 404].includes(response.status)) this.#refusedToken = token;
      if ([429, 503].includes(response.status)) {
        this.#pausedUntil = Date.now() + 1000 * (Number(response.headers.get("Retry-After")) || 2);
      }
    } catch {
      // The next change tries again.
    }
    return null;
  }
}
