// The code editor in the teacher's form for an exercise. The draft holds all files of the exercise's folder,
// each in one part, such as the solution, the starter code or the JUnit tests.
//
// The playground's `Workspace` shows copies of one part's files at a time. Only an edit writes them back to the
// draft, because the workspace renames files after their classes, and viewing a part must not change it.

import { followSolution, listSolutionClasses } from "./class-rename.js";
import { button, el } from "./dom.js";
import { baseName, isSource, isVisible, templateFor } from "./project.js";
import { escapePattern, setNames } from "./test-rows.js";
import { Workspace } from "./workspace.js";

/** @typedef {import("./folder-draft.js").Part} Part */

/** For each part: the parts that it is compiled with, and its first file.
 * @type {Record<string, {context: Part[], first: string}>} */
const PARTS = {
  solution: { context: ["starter"], first: "solution/Main.java" },
  starter: { context: [], first: "Main.java" },
  junit: { context: ["solution", "starter"], first: "MainTest.java" },
  other: { context: [], first: "assignment.yml" },
};

const DELETE_ANSWERS = "Now delete from the starter code what students are to write.";

/** Return the folder that has all of these files.
 * @param {ProjectFile[]} files */
function findFolder(files) {
  let folder = files[0].name.replace(/[^/]*$/, "");
  while (!files.every(({ name }) => name.startsWith(folder))) folder = folder.replace(/[^/]*\/$/, "");
  return folder;
}

/** Its element dispatches `file` when another file is opened. */
export class FolderCode {
  element = el("div", { id: "folder-code" });
  #page;
  #draft;
  #notice;
  /** @type {Workspace | undefined} */
  #workspace;
  /** @type {Part} */
  #part = "other";
  /** The workspace names files from this folder on, and so creates new ones in it. */
  #folder = "";
  #isEdited = false;
  #isLoading = false;
  #empty = el("div", { class: "nothing" });

  /**
   * @param {TeacherPage} page
   * @param {import("./folder-draft.js").FolderDraft} draft
   * @param {import("./dialogs.js").Notice} notice
   */
  constructor(page, draft, notice) {
    this.#page = page;
    this.#draft = draft;
    this.#notice = notice;
    this.element.append(this.#empty);
  }

  /** The path of the open file; empty if there is none. */
  get active() {
    return this.#empty.hidden ? this.#folder + this.#workspace?.project.active : "";
  }

  /** Finish the editing. A file's name follows its class only after a delay. The other files follow a class of the
   * solution only now, because a name that is half typed may be that of another class. */
  leave() {
    if (this.#isEdited) this.#workspace?.updateNames();
    this.#isEdited = false;
    const draft = this.#draft;
    const { earlierClasses } = draft.state;
    // A solution without any class is about to be replaced.
    if (!earlierClasses || (earlierClasses.length && !listSolutionClasses(draft).length)) return;
    draft.setEarlierClasses();
    const own = JSON.stringify(this.#listOwn());
    const [old, name] = followSolution(draft, earlierClasses) ?? [];
    if (!name) return;
    if (this.#workspace && own !== JSON.stringify(this.#listOwn())) this.show(this.#part);
    this.#notice.show(
      `The class ${old} is ${name} now, also in the starter code, the tests and the settings.`,
    );
  }

  /** The element must be in the page.
   * @param {Part} part */
  show(part) {
    this.leave();
    const active =
      part !== "other" ? "" : (this.#part === part && this.active) || this.#draft.state.settingsFile;
    this.#part = part;
    const own = this.#listOwn();
    this.#empty.hidden = own.length > 0;
    if (this.#workspace) this.#workspace.element.hidden = !own.length;
    if (!own.length) {
      const add = button({}, () => this.#addFirst(), `Add ${baseName(PARTS[part].first)}`);
      const starter = part === "solution" ? this.#draft.list("starter").filter(isSource) : [];
      const copy = starter.length
        ? button({}, () => this.#copyStarter(starter), "Copy the starter code")
        : "";
      this.#empty.replaceChildren(el("p", {}, "There is no file here yet."), copy, " ", add);
      return;
    }
    const deleted = this.#draft.state.deleted?.filter((file) => file.part === part) ?? [];
    this.#folder = part === "other" ? "" : findFolder([...own, ...deleted]);
    /** @param {import("./folder-draft.js").FolderFile} file */
    const copy = ({ part: _part, ...file }) => ({ ...file, name: file.name.slice(this.#folder.length) });
    const files = [...own.map(copy), ...this.#listHidden(own)];
    const project = { files, deleted: deleted.map(copy), active, args: "", stdin: "", java: "" };
    this.#isLoading = true;
    this.#workspace ??= this.#createWorkspace(project);
    this.#workspace.load(project);
    this.#isLoading = false;
  }

  /** Remove the part's last file, which the workspace would keep. */
  removeAll() {
    this.leave();
    const own = this.#listOwn();
    this.#replace([]);
    this.show(this.#part);
    const undo = () => {
      this.#draft.replace(
        [],
        own.filter(({ name }) => !this.#draft.find(name)),
      );
      if (this.element.checkVisibility?.() !== false) this.show(this.#part);
    };
    this.#notice.show("The files were removed.", { action: ["Undo", undo] });
  }

  #listOwn() {
    return this.#draft.list(this.#part).filter(({ name }) => !name.endsWith("/"));
  }

  /** List the sources that the part needs to compile, and empty files for the names that other parts have taken.
   * @type {(own: ProjectFile[]) => ProjectFile[]} */
  #listHidden(own) {
    const taken = this.#draft.state.files
      .filter((file) => !own.includes(file) && file.name.startsWith(this.#folder))
      .map(({ name }) => ({ name: name.slice(this.#folder.length), text: "" }));
    const names = new Set(own.map(({ name }) => baseName(name)));
    const context = PARTS[this.#part].context
      .flatMap((part) => this.#draft.list(part))
      .filter((file) => isSource(file) && !names.has(baseName(file.name)) && names.add(baseName(file.name)))
      .map(({ name, text }) => ({ name: `context/${name}`, text }));
    // The editor's compiler gets no jars. These empty files turn it off, or it would report missing classes.
    const jars = this.#draft.state.files.filter(({ name }) => /(?<!-wrapper)\.jar$/.test(name));
    const markers = jars.map(({ name }) => ({ name: `context/${name}`, text: "" }));
    return [...context, ...taken, ...markers].map((file) => ({ ...file, access: "hidden" }));
  }

  /** @param {Project} project */
  #createWorkspace(project) {
    const { gateway, createEditor } = this.#page;
    const workspace = new Workspace({
      parent: this.element,
      project,
      gateway,
      notice: this.#notice,
      createEditor,
    });
    const store = () => {
      if (!this.#isEdited) return;
      const files = workspace.project.files.filter(isVisible);
      /** @param {ProjectFile} file */
      const locate = (file) => ({ ...file, name: this.#folder + file.name });
      this.#draft.setDeleted(this.#part, workspace.project.deleted?.map(locate) ?? []);
      this.#replace(files.map(locate));
      // Renaming a starter file to `solution/...` moves it into the solution. Below the starter code's folder,
      // that name would leave it a file that students get.
      const renamed = this.#part === "starter" && files.find(({ name }) => name.startsWith("solution/"));
      if (!renamed) return;
      const move = () =>
        this.#isEdited && this.#moveToSolution(renamed.name, renamed.name.slice("solution/".length));
      queueMicrotask(move); // the workspace is in the middle of a change
    };
    workspace.addEventListener("change", () => {
      this.#isEdited = !this.#isLoading;
      store();
    });
    workspace.addEventListener("select", () => {
      store();
      this.element.dispatchEvent(new Event("file"));
    });
    return workspace;
  }

  /** @param {ProjectFile[]} files */
  #replace(files) {
    const draft = this.#draft;
    const own = this.#listOwn();
    if (this.#part === "solution")
      draft.setEarlierClasses(draft.state.earlierClasses ?? listSolutionClasses(draft));
    draft.replace(
      own,
      files.map((file) => ({ ...file, part: this.#part })),
    );
    // An entry of `show` follows a renamed file, and goes with a deleted one.
    /** @type {(some: ProjectFile[], others: ProjectFile[]) => string[]} */
    const subtract = (some, others) =>
      some.flatMap(({ name }) => (others.some((other) => other.name === name) ? [] : escapePattern(name)));
    const [gone, added, shown] = [subtract(own, files), subtract(files, own), draft.listNames("show")];
    const renamed = gone.length === 1 && added.length === 1 ? added : [];
    if (shown.some((each) => gone.includes(each)))
      setNames(
        draft,
        "show",
        shown.flatMap((each) => (gone.includes(each) ? renamed : each)),
      );
    if (this.#part !== "junit") return;
    // The gateway would take a helper without tests for code that students may get.
    const helpers = files.filter((file) => isSource(file) && !/@\w*Test\b/.test(file.text));
    const others = draft.listNames("test_files").filter((name) => !own.some((file) => file.name === name));
    setNames(draft, "test_files", [...others, ...helpers.map(({ name }) => name)]);
  }

  /** Move the open file into the solution. */
  useAsSolution() {
    this.leave();
    const name = this.#workspace?.project.active ?? "";
    this.#moveToSolution(name, name);
  }

  /** Both names are relative to the workspace's folder.
   * @type {(name: string, original: string) => void} */
  #moveToSolution(name, original) {
    const draft = this.#draft;
    const file = draft.find(this.#folder + name);
    const target = this.#locateInSolution(this.#folder + original);
    const isTaken = draft.list("solution").some((other) => baseName(other.name) === baseName(name));
    if (!file || !isSource(file))
      this.#notice.show("Open the Java file of your solution first.", { error: true });
    else if (isTaken || draft.find(target))
      this.#notice.show(`The solution has a ${baseName(name)} already. Delete it there first.`, {
        error: true,
      });
    else {
      const starter = { ...file, name: this.#folder + original, part: /** @type {Part} */ ("starter") };
      draft.replace([file], [{ ...file, name: target, part: "solution" }]);
      this.#isEdited = false;
      this.show(this.#part);
      const keepCopy = () => {
        if (!draft.find(starter.name)) draft.replace([], [starter]);
        if (this.#part === "starter") this.show("starter");
        this.#notice.show(DELETE_ANSWERS);
      };
      this.#notice.show(`${baseName(name)} is in the solution now, and students do not get it.`, {
        action: ["Keep a copy as starter code", keepCopy],
      });
    }
  }

  /** @param {string} name */
  #locateInSolution(name) {
    return `${String(this.#draft.state.values.solution || "solution").replace(/^\.\/|\/$/g, "")}/${name}`;
  }

  /** A project often has its solution in the place of the starter code.
   * @param {ProjectFile[]} starter */
  #copyStarter(starter) {
    for (const { name, text } of starter) this.#draft.write(this.#locateInSolution(name), text, "solution");
    this.show("solution");
    this.#notice.show(DELETE_ANSWERS);
  }

  #addFirst() {
    const { first } = PARTS[this.#part];
    const existing = this.#draft.find(first);
    const text = templateFor(baseName(first), { name: "", text: "" });
    if (existing) this.#draft.replace([existing], [{ ...existing, part: this.#part }]);
    else this.#draft.write(first, text, this.#part);
    this.show(this.#part);
    this.#workspace?.focus();
  }
}
