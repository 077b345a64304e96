// The saved projects of the playground's page, where following links must not displace the user's own work.

import { digest } from "./digest.js";
import { contentOf } from "./project.js";
import { REPLACED_MAX, SavedProjects } from "./saved.js";
import { read, write } from "./storage.js";

/** @param {Project} project */
const identify = (project) => digest(contentOf(project));

export class PageProjects extends SavedProjects {
  #viewedKey;

  /** @param {string} framedLink the query and the fragment of a frame that has its own projects, or empty */
  constructor(framedLink) {
    const key = framedLink && `:frame:${digest(framedLink)}`;
    super(key);
    this.#viewedKey = `javacluster:viewed${key}`;
  }

  /** List the current project and the replaced ones, newest first. */
  listAll() {
    const current = this.load();
    return current ? [current, ...this.replaced(current).reverse()] : [];
  }

  /** Record that a project is a copy from elsewhere, unless the user has it already.
   * @type {(project: Project, current: Project) => void} */
  noteViewed(project, current) {
    const present = [current, ...this.replaced(current), ...this.#listOtherTab()].map(identify);
    if (present.includes(identify(project))) return;
    const viewed = this.#listViewed().filter((one) => present.includes(one));
    write("localStorage", this.#viewedKey, [...viewed, identify(project)].join());
  }

  /** Unedited copies are the first to make room.
   * @param {Project[]} projects */
  setReplaced(projects) {
    const excess = projects.length - REPLACED_MAX;
    if (excess <= 0) return super.setReplaced(projects);
    const viewed = this.#listViewed();
    const dropped = projects.filter((project) => viewed.includes(identify(project))).slice(0, excess);
    return super.setReplaced(projects.filter((project) => !dropped.includes(project)));
  }

  #listViewed() {
    return read("localStorage", this.#viewedKey)?.split(",") ?? [];
  }

  #listOtherTab() {
    const conflict = this.findConflict();
    return conflict ? [conflict.other] : [];
  }
}
