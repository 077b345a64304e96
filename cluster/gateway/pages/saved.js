// Saved projects: the current one, and those that an example, a link or a folder replaced.

import { contentOf, parseProject } from "./project.js";
import { read, write } from "./storage.js";

const REPLACED_MAX = 10;

/** @type {<T>(text: string | null, parse: (value: any) => T) => T | null} */
function decode(text, parse) {
  try {
    return parse(JSON.parse(text ?? ""));
  } catch {
    return null;
  }
}

export class SavedProjects {
  #key;
  #ownPage;
  /** The replaced projects while they do not fit into the storage.
   * @type {Project[] | null} */
  #unsaved = null;

  /** @param {string} key empty on the gateway's own page, which also reads the keys of release 0.2.1 */
  constructor(key) {
    this.#key = `javacluster:project${key}`;
    this.#ownPage = !key;
  }

  /** A reload gives each tab its own project; a new tab gets the one that was changed last. */
  load() {
    for (const key of this.#ownPage ? [this.#key, "program"] : [this.#key]) {
      const project = decode(read("sessionStorage", key) ?? read("localStorage", key), parseProject);
      if (project) return project;
    }
    return null;
  }

  /** Return whether the project will survive a reload.
   * @param {Project} project */
  save(project) {
    const text = JSON.stringify(project);
    const inSession = write("sessionStorage", this.#key, text);
    if (!inSession) write("sessionStorage", this.#key, null); // it would hide the newer one
    return write("localStorage", this.#key, text) || inSession;
  }

  /** List the replaced projects that differ from this one, oldest first.
   * @param {Project} current */
  replaced(current) {
    const text =
      read("localStorage", `${this.#key}:replaced`) ??
      (this.#ownPage ? read("localStorage", "replaced") : null);
    /** @type {Project[]} */
    const all = this.#unsaved ?? decode(text, (list) => list.map(parseProject)) ?? [];
    const content = contentOf(current);
    return all.filter((project) => contentOf(project) !== content);
  }

  /** @param {Project[]} projects */
  setReplaced(projects) {
    const kept = structuredClone(projects.slice(-REPLACED_MAX));
    this.#unsaved = write("localStorage", `${this.#key}:replaced`, JSON.stringify(kept)) ? null : kept;
  }
}
