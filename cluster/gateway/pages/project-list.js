// The projects of the playground's page. Only `remove` ends one. Each edit stores its project under a new key
// and deletes the previous key, so a browser tab that has missed another tab's edit adds a version beside it.

import { readEntries, writeEntries } from "./database.js";
import { digest } from "./digest.js";
import { listOldProjects } from "./migrations.js";
import { contentOf, parseProject } from "./project.js";
import { read, write } from "./storage.js";
import { keepEarlierState } from "./versions.js";

const createKey = () => crypto.getRandomValues(new Uint32Array(3)).join("-");

/** Return a text that is equal for projects that differ only in their open file.
 * @param {Project} project */
const identify = (project) => contentOf(project) + JSON.stringify([project.java, project.deleted ?? []]);

/** Dispatches `outdated` when another browser tab has edited the open project, with the new entry, and `removed`
 * when another tab has deleted it. */
export class ProjectList extends EventTarget {
  /** A copy of the database, and what it has refused, newest first.
   * @type {ProjectEntry[]} */
  entries = [];
  /** The entry of the project in the editor.
   * @type {ProjectEntry | undefined} */
  current;
  /** For each entry that the database has refused, the keys of its stored versions.
   * @type {Map<string, string[]>} */
  #refused = new Map();
  /** The key of the entry that this tab has stored last. */
  #ownKey = "";
  /** The text with which this tab's edits of an entry began, as far as it is no version yet.
   * @type {{id: string, project: Project} | undefined} */
  #inherited;
  /** @type {Promise<unknown>} */
  #writing = Promise.resolve();
  /** @type {BroadcastChannel | undefined} */
  #tabs;

  /** @param {string} framedLink the query and the fragment of a frame that has its own projects, or empty */
  constructor(framedLink) {
    super();
    this.place = framedLink && `:frame:${digest(framedLink)}`;
  }

  async read() {
    const stored = await readEntries();
    this.#apply({ removed: [], added: stored ?? [] });
    // A browser that forbids storage may forbid channels too.
    if (stored) this.#tabs = new BroadcastChannel("javacluster:projects");
    this.#tabs?.addEventListener("message", ({ data }) => this.#follow(data));
    document.addEventListener("visibilitychange", () => document.hidden || this.#catchUp());
    const { added, forget } = listOldProjects(parseProject);
    if (added.length && (await this.#change({ removed: added.map(({ key }) => key), added }))) forget();
  }

  /** A reload gives each tab its own project. A new tab gets the newest one, but prefers the user's to a link's. */
  load() {
    const id = read("sessionStorage", `javacluster:open${this.place}`);
    const own = this.entries.filter(({ place }) => place === this.place);
    this.current = own.find((entry) => entry.id === id) ?? own.find(({ isViewed }) => !isViewed) ?? own[0];
    return this.current ? structuredClone(this.current.project) : null;
  }

  /** Make a project the current one, and return a copy to edit. It gets an entry, unless this page has one with
   * its content and its name.
   * @type {(project: Project, isViewed: boolean, name?: string) => Project} */
  open(project, isViewed, name = "") {
    const own = this.entries.filter(({ place }) => place === this.place);
    const content = contentOf(project) + project.java;
    // A link finds its project again under any name.
    const isNamed = (/** @type {ProjectEntry} */ entry) => isViewed || entry.name === name;
    this.current =
      own.find((entry) => entry.project === project) ??
      own.find((entry) => isNamed(entry) && contentOf(entry.project) + entry.project.java === content);
    if (!this.current) this.#store(project, isViewed, name);
    return structuredClone(this.current?.project ?? project);
  }

  /** Return whether the project will outlast the browser tab.
   * @param {Project} project the current one */
  async save(project) {
    const { current } = this;
    const isEdited = current && !this.isUnchanged(project, current);
    // The editor can undo this tab's edits. The text that they began with may be the work of another tab.
    if (isEdited && current.key !== this.#ownKey)
      this.#inherited = { id: current.id, project: current.project };
    if (isEdited && this.#inherited?.id === current.id)
      this.#inherited.project = keepEarlierState(project, this.#inherited.project);
    if (!current || this.#refused.has(current.key) || isEdited)
      this.#store(project, false, current?.name ?? "");
    const { id, key } = /** @type {ProjectEntry} */ (this.current);
    write("sessionStorage", `javacluster:open${this.place}`, id);
    await this.#writing;
    return !this.#refused.has(key);
  }

  /** @type {(project: Project, entry: ProjectEntry) => boolean} */
  isUnchanged(project, entry) {
    return identify(project) === identify(entry.project);
  }

  /** @type {(entry: ProjectEntry, name: string) => Promise<boolean>} */
  rename(entry, name) {
    const renamed = { ...entry, key: createKey(), name };
    if (entry === this.current) this.current = renamed;
    return this.#change({ removed: [entry.key], added: [renamed] });
  }

  /** @param {ProjectEntry} entry */
  remove(entry) {
    if (entry === this.current) this.current = undefined;
    return this.#change({ removed: [entry.key], added: [] });
  }

  /** @type {(project: Project, isViewed: boolean, name: string) => void} */
  #store(project, isViewed, name) {
    const { current, place } = this;
    const fields = { id: current?.id ?? createKey(), key: createKey(), place, name, isViewed };
    // A link stores two projects within a millisecond, and the database does not keep their order.
    const changed = Math.max(Date.now(), (this.entries[0]?.changed ?? 0) + 1);
    this.#ownKey = fields.key;
    this.current = { ...fields, changed, project: structuredClone(project) };
    this.#change({ removed: current ? [current.key] : [], added: [this.current] });
  }

  /** @param {ProjectChange} change */
  #change({ removed, added }) {
    const change = { removed: removed.flatMap((key) => this.#refused.get(key) ?? key), added };
    this.#apply({ removed, added });
    const writing = writeEntries(change).then((isStored) => {
      if (isStored) this.#tabs?.postMessage(change);
      else for (const { key } of added) this.#refused.set(key, change.removed);
      return isStored;
    });
    this.#writing = writing;
    return writing;
  }

  /** @param {ProjectChange} change */
  #apply({ removed, added }) {
    const kept = this.entries.filter(({ key }) => !removed.includes(key));
    this.entries = [...added, ...kept].sort((one, other) => other.changed - one.changed);
  }

  /** A tab that closes or reloads stores its last edit, but ends before it can tell the others. */
  async #catchUp() {
    const known = this.entries;
    await this.#writing;
    const stored = await readEntries();
    if (!stored || known !== this.entries || this.#refused.size) return;
    /** @type {(some: ProjectEntry[], others: ProjectEntry[]) => ProjectEntry[]} */
    const subtract = (some, others) => some.filter(({ key }) => !others.some((other) => other.key === key));
    this.#follow({ removed: subtract(known, stored).map(({ key }) => key), added: subtract(stored, known) });
  }

  /** @param {ProjectChange} change that another tab has made */
  #follow(change) {
    this.#apply(change);
    if (!change.removed.includes(this.current?.key ?? "")) return;
    const next = change.added.find(({ id }) => id === this.current?.id);
    if (!next) this.current = undefined;
    this.dispatchEvent(new CustomEvent(next ? "outdated" : "removed", { detail: next }));
  }
}
