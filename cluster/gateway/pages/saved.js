// Saved projects: the current one, and those that an example, a link or a folder replaced.

import { listKeys } from "./migrations.js";
import { contentOf, isSource, isVisible, listMissing, parseProject } from "./project.js";
import { read, write } from "./storage.js";

export const REPLACED_MAX = 10;
/** Characters of data files to keep if a project does not fit, in the order of trial. Browsers store about 5 Mi. */
const DATA_BUDGETS = [2 ** 20, 2 ** 16, 0];

/** @param {ProjectFile} file */
const lengthOf = (file) => (file.base64 ?? file.text).length;

/** Keep the sources, and the data files that fit a budget: first text, which the user may have edited.
 * @type {(project: Project, budget: number) => Project} */
function reduceProject(project, budget) {
  const data = project.files.filter((file) => !isSource(file) && !file.access);
  data.sort(
    (first, second) =>
      Number("base64" in first) - Number("base64" in second) || lengthOf(first) - lengthOf(second),
  );
  /** @type {string[]} */
  const omitted = [];
  let free = budget;
  for (const file of data) {
    if (lengthOf(file) <= free) free -= lengthOf(file);
    else omitted.unshift(file.name);
  }
  const files = project.files.filter(({ name }) => !omitted.includes(name));
  return { ...project, files, missing: [...omitted, ...listMissing(project)] };
}

/** Store the first form of a project that fits, and return it.
 * @type {(store: import("./storage.js").Store, key: string, forms: Project[]) => Project | undefined} */
const writeFirst = (store, key, forms) => forms.find((form) => write(store, key, JSON.stringify(form)));

/** @type {<T>(text: string | null, parse: (value: any) => T) => T | null} */
function decode(text, parse) {
  try {
    return parse(JSON.parse(text ?? ""));
  } catch {
    return null;
  }
}

export class SavedProjects {
  /** The names of the files that the last `save` left out.
   * @type {string[]} */
  omitted = [];
  #key;
  /** The replaced projects while they do not fit into the storage.
   * @type {Project[] | null} */
  #unsaved = null;
  /** The project that this browser tab loaded or stored last.
   * @type {string | null} */
  #own = null;

  /** @param {string} key empty on the gateway's own page */
  constructor(key) {
    this.#key = `javacluster:project${key}`;
  }

  /** The JSON from which `load` has just read its project. */
  get record() {
    return this.#own;
  }

  /** A reload gives each tab its own project; a new tab gets the one that was changed last. */
  load() {
    for (const key of listKeys(this.#key)) {
      this.#own = read("sessionStorage", key) ?? read("localStorage", key);
      const project = decode(this.#own, parseProject);
      if (project) return project;
    }
    return null;
  }

  /** Return the project of another browser tab that `save` would overwrite, and this tab's last one. */
  findConflict() {
    const stored = read("localStorage", this.#key);
    const other = stored === this.#own ? null : decode(stored, parseProject);
    if (!other) return null;
    const own = decode(this.#own, parseProject);
    // The tab's storage may have had room for more files than the shared one.
    const isOwn = own && other.missing && this.listForms(own).map(contentOf).includes(contentOf(other));
    return isOwn ? null : { other, own };
  }

  /** List the forms in which a project may be stored, from the whole one to its sources.
   * @type {(project: Project) => Project[]} */
  listForms(project) {
    const reduced = DATA_BUDGETS.map((budget) => reduceProject(project, budget));
    return [
      project,
      ...reduced.filter(({ files }) => files.length < project.files.length && files.some(isVisible)),
    ];
  }

  /** Return whether at least the project's sources will outlast the browser tab.
   * @param {Project} project */
  save(project) {
    const forms = this.listForms(project);
    const stored = writeFirst("localStorage", this.#key, forms);
    // The tab's copy is read first, so it must be neither older nor smaller.
    const sufficient = stored ? forms.slice(0, forms.indexOf(stored) + 1) : forms;
    if (!writeFirst("sessionStorage", this.#key, sufficient)) write("sessionStorage", this.#key, null);
    this.omitted = stored
      ? listMissing(stored).filter((name) => project.files.some((file) => file.name === name))
      : [];
    this.#own = read("localStorage", this.#key);
    return stored !== undefined;
  }

  /** List the replaced projects that differ from this one, oldest first.
   * @param {Project} current */
  replaced(current) {
    const texts = listKeys(`${this.#key}:replaced`).map((key) => read("localStorage", key));
    const text = texts.find((each) => each !== null) ?? null;
    /** @type {Project[]} */
    const all = this.#unsaved ?? decode(text, (list) => list.map(parseProject)) ?? [];
    const content = contentOf(current);
    return all.filter((project) => contentOf(project) !== content);
  }

  /** Store the projects, and return how much of the last one is stored. While they do not fit, the largest
   * loses its data files, and then is left out.
   * @type {(projects: Project[]) => "whole" | "sources" | "nothing"} */
  setReplaced(projects) {
    const kept = structuredClone(projects.slice(-REPLACED_MAX));
    const entries = kept.map((project) => ({
      text: JSON.stringify(project),
      smaller: this.listForms(project).slice(1),
      isWhole: true,
    }));
    const last = entries.at(-1);
    const store = () =>
      write("localStorage", `${this.#key}:replaced`, `[${entries.map(({ text }) => text).join()}]`);
    this.#unsaved = null;
    while (!store() && entries.length) {
      this.#unsaved = kept;
      const [largest] = entries.toSorted((first, second) => second.text.length - first.text.length);
      const form = largest.smaller.shift();
      if (form) Object.assign(largest, { text: JSON.stringify(form), isWhole: false });
      else entries.splice(entries.indexOf(largest), 1);
    }
    if (!last || !entries.includes(last)) return "nothing";
    return last.isWhole ? "whole" : "sources";
  }
}
