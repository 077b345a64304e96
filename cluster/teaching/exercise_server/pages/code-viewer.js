// The files of an attempt, read-only, and their difference to the attempt before.

import { downloadProject } from "./disk.js";
import { button, el, iconButton } from "./dom.js";
import { decodeFolder } from "./folder-draft.js";
import { baseName, isSource } from "./project.js";

/** @param {NonNullable<Attempt["submission"]>} submission */
const listFiles = (submission) =>
  decodeFolder(submission).sort((one, other) => Number(isSource(other)) - Number(isSource(one)));

/** Return the files of both attempts, each with its earlier text and the kind of its change.
 * @type {(files: ProjectFile[], earlier: ProjectFile[]) => ProjectFile[]} */
function compareFiles(files, earlier) {
  const remaining = new Map(earlier.map((file) => [file.name, file]));
  const compared = files.map((file) => {
    const old = remaining.get(file.name);
    remaining.delete(file.name);
    if (!old) return { ...file, earlier: "", change: "new" };
    const same = old.text === file.text && old.base64 === file.base64;
    return same ? file : { ...file, earlier: old.text, change: "changed" };
  });
  const deleted = [...remaining.values()].map((old) => ({
    ...old,
    text: "",
    earlier: old.text,
    change: "deleted",
  }));
  return [...compared, ...deleted];
}

export class CodeViewer {
  /** The files that have a tab.
   * @type {{files: ProjectFile[]}} */
  project = { files: [] };
  /** Is called with a line that the reader has clicked, and whether they want to write about it.
   * @type {(line: number, writes: boolean) => void} */
  chooseLine = () => {};
  /** @type {import("./marks.js").LineComment[]} */
  #comments = [];
  /** @type {ProjectFile[]} */
  #submitted = [];
  /** @type {ProjectFile[] | null} */
  #earlier = null;
  /** @type {ProjectFile | undefined} */
  #file;
  /** The files that were scrolled to their first change.
   * @type {WeakSet<ProjectFile>} */
  #scrolled = new WeakSet();
  #editor;
  #reveal;
  #tabs = el("div", { id: "tabs", role: "tablist", "aria-label": "Files" });
  #host = el("div", { id: "editor" });
  #binary = el("div", { id: "binary" }, "This file is not UTF-8 text. Download the attempt to open it.");
  #compare = el("input", { type: "checkbox" });
  #compareText = el("span");
  #compareLabel = el("label", { id: "compare" }, this.#compare, this.#compareText);
  #summary = el("span", { id: "editor-keys", role: "status" });

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.parent
   * @param {(parent: HTMLElement, hooks: EditorHooks) => Editor} parts.createEditor
   * @param {() => void} parts.reveal brings the viewer onto a narrow screen
   */
  constructor({ parent, createEditor, reveal }) {
    this.#reveal = reveal;
    const save = () => downloadProject({ files: this.#submitted });
    this.element = el(
      "div",
      { id: "workspace", role: "group", "aria-label": "Code" },
      el("div", { class: "pane-head" }, this.#tabs, iconButton("download", "Download this attempt", save)),
      el("div", { id: "file", role: "tabpanel", "aria-label": "Open file" }, this.#host, this.#binary),
      el("div", { class: "pane-foot" }, this.#compareLabel, this.#summary),
    );
    parent.append(this.element);
    this.#editor = createEditor(this.#host, {
      changed() {},
      complete: async () => null,
      clickLine: ({ line, onNumber }) => this.chooseLine(line, onNumber),
    });
    this.#host.addEventListener("keydown", (event) => {
      const isInCode = /** @type {Element} */ (event.target).matches(".cm-content, textarea");
      if (event.key !== "Enter" || !isInCode || event.ctrlKey || event.metaKey) return;
      event.preventDefault();
      this.chooseLine(this.#editor.cursorLine(), true);
    });
    this.#compare.addEventListener("change", () => this.#listTabs());
    this.#tabs.addEventListener("keydown", (event) => {
      const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      const { files } = this.project;
      if (step && this.#file) this.#open(files.at((files.indexOf(this.#file) + step) % files.length));
    });
  }

  /** @type {(attempt: Pick<Attempt, "submission">, previous: Attempt | null) => void} */
  show({ submission }, previous) {
    this.#submitted = submission ? listFiles(submission) : [];
    this.#earlier = previous?.submission ? listFiles(previous.submission) : null;
    this.#comments = [];
    this.#compareLabel.hidden = !previous;
    this.#compareText.textContent = `Show changes since attempt ${previous?.number}`;
    this.#listTabs();
  }

  get fileName() {
    return this.#file?.name ?? "";
  }

  /** Show each comment below its line.
   * @param {import("./marks.js").LineComment[]} comments */
  annotate(comments) {
    this.#comments = comments;
    this.#editor.annotate(comments.filter(({ file }) => file === this.fileName));
  }

  /** @param {number} line 0 for none */
  highlight(line) {
    this.#editor.markLine(this.#file && line ? { file: this.#file, line, kind: "chosen", before: 0 } : null);
  }

  /** @type {(file: Pick<ProjectFile, "name">, line: number) => void} */
  goTo({ name }, line) {
    this.#reveal();
    this.#open(this.project.files.find((file) => file.name === name));
    this.#editor.select({ line, column: 1 });
    this.#editor.focus();
  }

  #listTabs() {
    const earlier = this.#compare.checked ? this.#earlier : null;
    const listed = earlier ? compareFiles(this.#submitted, earlier) : this.#submitted;
    /** @type {ProjectFile[]} */
    const files = listed.map((file) => ({ ...file, access: "readonly" }));
    const changed = files.filter(({ change }) => change);
    const preferred = changed.length ? changed : files;
    this.project = { files };
    this.#summary.textContent = earlier && !changed.length ? "No file has changed" : "";
    this.#open(preferred.find(({ name }) => name === this.#file?.name) ?? preferred[0]);
  }

  /** @param {ProjectFile | undefined} shown */
  #open(shown) {
    if (!shown) return;
    this.#file = shown;
    this.#host.hidden = shown.base64 !== undefined;
    this.#binary.hidden = !this.#host.hidden;
    this.#editor.show(shown);
    this.annotate(this.#comments);
    if (shown.earlier && !this.#scrolled.has(shown)) {
      const earlier = shown.earlier.split("\n");
      const index = shown.text.split("\n").findIndex((line, at) => line !== earlier[at]);
      this.#editor.select({ line: Math.max(index, 0) + 1, column: 1 });
      this.#scrolled.add(shown);
    }
    const focused = this.#tabs.matches(":focus-within");
    const { files } = this.project;
    const tabs = files.map((file) => {
      const selected = file === shown;
      return button(
        { role: "tab", title: file.name, "aria-selected": String(selected), tabindex: selected ? 0 : -1 },
        () => this.#open(file),
        baseName(file.name),
        file.change ? el("span", { class: "tag" }, file.change) : "",
      );
    });
    this.#tabs.replaceChildren(...tabs);
    const tab = tabs[files.indexOf(shown)];
    this.#tabs.scrollLeft = tab.offsetLeft - (this.#tabs.clientWidth - tab.offsetWidth) / 2;
    if (focused) tab.focus();
  }
}
