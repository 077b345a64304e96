// The one project of an exercise or an embedded playground, and its replaced versions.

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

/** @type {(value: any) => Project} */
const parseReplaced = (value) => ({ ...parseProject(value), time: Number(value.time) || 0 });

export class SavedProjects {
  #key;
  /** The replaced projects while they do not fit into the storage.
   * @type {Project[] | null} */
  #unsaved = null;
  /** The project that this browser tab loaded or stored last.
   * @type {string | null} */
  #own = null;

  /** @param {string} key */
  constructor(key) {
    this.#key = `javacluster:project${key}`;
  }

  /** The JSON from which `load` has just read its project. */
  get record() {
    return this.#own;
  }

  /** A reload gives each tab its own project; a new tab gets the one that was changed last. */
  load() {
    this.#own = read("sessionStorage", this.#key) ?? read("localStorage", this.#key);
    return decode(this.#own, parseProject);
  }

  /** Return the project of another browser tab that `save` would overwrite, and this tab's last one. */
  findConflict() {
    const stored = read("localStorage", this.#key);
    const other = stored === this.#own ? null : decode(stored, parseProject);
    return other && { other, own: decode(this.#own, parseProject) };
  }

  /** Return whether the project will outlast the browser tab.
   * @param {Project} project */
  save(project) {
    let text = JSON.stringify(project);
    let isStored = write("localStorage", this.#key, text);
    if (!isStored && project.deleted?.length) {
      text = JSON.stringify({ ...project, deleted: undefined }); // versions never take the room of current text
      isStored = write("localStorage", this.#key, text);
    }
    // The tab's copy is read first, so it must not be older.
    if (!write("sessionStorage", this.#key, text)) write("sessionStorage", this.#key, null);
    this.#own = read("localStorage", this.#key);
    return isStored;
  }

  /** List the replaced projects that differ from this one, oldest first.
   * @param {Project} current */
  replaced(current) {
    const text = read("localStorage", `${this.#key}:replaced`);
    /** @type {Project[]} */
    const all = this.#unsaved ?? decode(text, (list) => list.map(parseReplaced)) ?? [];
    const content = contentOf(current);
    return all.filter((project) => contentOf(project) !== content);
  }

  /** Store the projects, and return whether the last one is stored. While they do not fit, the largest is left out.
   * @param {Project[]} projects */
  setReplaced(projects) {
    const kept = structuredClone(
      projects.slice(-REPLACED_MAX).map((project) => ({ time: Date.now(), ...project })),
    );
    const texts = kept.map((project) => JSON.stringify(project));
    const last = texts.at(-1) ?? "";
    this.#unsaved = null;
    while (!write("localStorage", `${this.#key}:replaced`, `[${texts.join()}]`) && texts.length) {
      this.#unsaved = kept;
      const [largest] = texts.toSorted((first, second) => second.length - first.length);
      texts.splice(texts.indexOf(largest), 1);
    }
    return texts.includes(last);
  }
}
