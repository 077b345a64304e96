// The checkbox "Give this file to students", which edits the list `show` in assignment.yml.
//
// The checkbox adds or removes a file's exact path. If a broader pattern gives the file, such as `data` or `*.csv`,
// the checkbox is disabled, because removing that pattern would withhold other files too.

import { el } from "./dom.js";
import { baseName } from "./project.js";
import { escapePattern, matches, setNames } from "./test-rows.js";

export class GivenFiles {
  #checkbox = el("input", { type: "checkbox" });
  element = el("label", { id: "give-file" }, this.#checkbox, "Give this file to students");
  #draft;
  #onChange;

  /**
   * @param {import("./folder-draft.js").FolderDraft} draft
   * @param {() => string} getOpenPath
   * @param {() => void} onChange called after `show` has changed
   */
  constructor(draft, getOpenPath, onChange) {
    this.#draft = draft;
    this.#onChange = onChange;
    this.#checkbox.addEventListener("change", () => this.set([getOpenPath()], this.#checkbox.checked));
  }

  /** Show the state of the open file. Starter code needs the checkbox only to undo an entry of `show`.
   * @type {(path: string, tab: string) => void} */
  render(path, tab) {
    const patterns = this.#listPatterns(path);
    const isOffered = tab === "other" || (tab === "starter" && patterns.length > 0);
    this.element.hidden = !isOffered || ["", this.#draft.state.settingsFile].includes(path);
    this.#checkbox.checked = patterns.length > 0;
    this.#checkbox.disabled = patterns.some((each) => each !== escapePattern(path));
    this.element.title = this.#checkbox.disabled ? `Students get all of: ${patterns.join(", ")}` : "";
  }

  /** @type {(paths: string[], isGiven: boolean) => void} */
  set(paths, isGiven) {
    const patterns = paths.map(escapePattern);
    const others = this.#draft.listNames("show").filter((each) => !patterns.includes(each));
    setNames(this.#draft, "show", isGiven ? [...others, ...patterns] : others);
    this.#onChange();
  }

  /** Return the patterns of `show` that match a file's path, one of its folders, or its name.
   * @param {string} path */
  #listPatterns(path) {
    const segments = path.split("/");
    const names = [...segments.map((_, at) => segments.slice(0, at + 1).join("/")), baseName(path)];
    return this.#draft.listNames("show").filter((each) => names.some((name) => matches(each, name)));
  }
}
