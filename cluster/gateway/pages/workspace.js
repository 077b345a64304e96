// The editing half of a playground: file tabs, the editor and the list of problems.

import { Assistant } from "./assist.js";
import { ask, menu } from "./dialogs.js";
import { announce, button, download, el, icon, iconButton, redraw } from "./dom.js";
import { drawJavaButton, isError } from "./hints.js";
import { addImport, fileNameFor, findIdentifier } from "./java-text.js";
import {
  baseName,
  bytesOf,
  checkName,
  columnFromJavac,
  FILES_MAX,
  findSource,
  followClassNames,
  isSource,
  isVisible,
  stemOf,
  templateFor,
} from "./project.js";
import { count, formatSize, offsetOf } from "./text.js";
import { keepVersions, labelVersion } from "./versions.js";

const PROBLEMS_SHOWN = 50;
const RENAME_DELAY_MS = 300;
/** Screen readers hear of errors only if the user has not typed on for this time after the check. */
const ANNOUNCEMENT_DELAY_MS = 1000;

/** @param {string} name */
const withExtension = (name) => (name && !baseName(name).includes(".") ? `${name}.java` : name);

/** Return a text that changes with the number of errors, and with the first one's message.
 * @param {EditorDiagnostic[]} diagnostics */
function identifyErrors(diagnostics) {
  const errors = diagnostics.filter(isError);
  return errors.length ? `${errors.length} ${errors[0].message.split("\n")[0]}` : "";
}

/** Return a compiler's message as one line.
 * @param {string} message */
const shortenMessage = (message) =>
  message
    .split(/\s*\n\s*/)
    .filter((part) => !part.startsWith("location:"))
    .join(" · ")
    .replace("symbol · symbol:", "symbol:");

/** Dispatches `change` after each change of the project, `select` when another file is shown, and `line-click`.
 * The playground dispatches `save` on it for Ctrl+S. */
export class Workspace extends EventTarget {
  /** Counts the changes. */
  revision = 0;
  #file;
  #editor;
  #assistant;
  #gateway;
  #notice;
  #renameTimer = 0;
  #announcementTimer = 0;
  /** The errors that screen readers have heard of, without their lines: typing above an error moves it. */
  #announced = "";
  /** The revision that the diagnostics belong to. */
  #checked = -1;
  /** The revision in which a run found errors. A live check misses some, such as a missing `main`. */
  #failed = -1;
  /** @type {Map<ProjectFile, EditorDiagnostic[]>} */
  #diagnostics = new Map();
  #tabs = el("div", { id: "tabs", role: "tablist", "aria-label": "Files" });
  #host = el("div", { id: "editor" });
  #binary = el("div", { id: "binary", hidden: true });
  #problems = el("ul", { id: "problems", "aria-label": "Problems" });
  #summary = el("span", { id: "summary" });
  #footer = el("div", { class: "pane-foot" }, this.#summary);
  #checks = el("div", { id: "checks" }, this.#problems, this.#footer);
  #expandButton = iconButton("down", "All problems", () => {
    this.#expandButton.setAttribute("aria-expanded", String(this.#checks.classList.toggle("expanded")));
  });
  #renameButton = iconButton("rename", "Rename file", () => this.#rename());
  #removeButton = iconButton("remove", "Delete file", () => this.#remove());
  #versionsMenu = menu("Versions", () =>
    (this.project.deleted ?? [])
      .toReversed()
      .map((version) => [labelVersion(baseName(version.name), version.time), () => this.#restore(version)]),
  );

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.parent
   * @param {Project} parts.project
   * @param {import("./gateway.js").Gateway} parts.gateway
   * @param {import("./dialogs.js").Notice} parts.notice
   * @param {(parent: HTMLElement, hooks: EditorHooks) => Editor} parts.createEditor
   */
  constructor({ parent, project, gateway, notice, createEditor }) {
    super();
    this.project = project;
    this.#file = project.files[0];
    this.#notice = notice;
    this.#gateway = gateway;
    const actions = el(
      "div",
      { id: "file-actions" },
      iconButton("add", "New file", () => this.createFile()),
      this.#versionsMenu,
      this.#renameButton,
      this.#removeButton,
    );
    const keys = el(
      "span",
      { id: "editor-keys" },
      el("span", { class: "more-keys" }, "Ctrl+Space completes · "),
      "Esc, then Tab leaves",
      el("span", { class: "last-words" }, " the editor"),
    );
    this.#expandButton.id = "all-problems";
    this.#expandButton.setAttribute("aria-expanded", "false");
    this.#footer.append(keys, this.#expandButton);
    this.element = el(
      "div",
      { id: "workspace", role: "region", "aria-label": "Code" },
      el("div", { class: "pane-head" }, this.#tabs, actions),
      el("div", { id: "file", role: "tabpanel", "aria-label": "Open file" }, this.#host, this.#binary),
      this.#checks,
    );
    parent.append(this.element);
    this.#assistant = new Assistant(gateway, this.element, (found) => {
      if (this.#failed === this.revision && !found?.some(isError)) return;
      if (found) this.#checked = this.revision;
      if (found || this.#checked !== this.revision) this.#showDiagnostics(found);
      clearTimeout(this.#announcementTimer);
      if (found)
        this.#announcementTimer = setTimeout(() => this.#announceErrors(found), ANNOUNCEMENT_DELAY_MS);
    });
    this.#editor = createEditor(this.#host, {
      changed: () => this.changed(),
      clickLine: (detail) => this.dispatchEvent(new CustomEvent("line-click", { detail })),
      complete: (file, position, explicit) =>
        this.#assistant.complete(this.project, file, position, explicit),
    });
    gateway.addEventListener("token", () => this.check());
    this.#tabs.addEventListener("keydown", (event) => this.#moveBetweenTabs(event));
    new ResizeObserver(() => this.#revealTab()).observe(this.#tabs);
    this.#showProject();
  }

  get restricted() {
    return this.#gateway.restricted;
  }

  /** Whether the compiler has found errors in the project as it is now. */
  get hasErrors() {
    return this.#checked === this.revision && [...this.#diagnostics.values()].flat().some(isError);
  }

  /** The files that have a tab. */
  get #visible() {
    return this.project.files.filter(isVisible);
  }

  /** @param {Project} project */
  load(project) {
    this.project = project;
    this.#showProject();
    this.changed();
  }

  changed() {
    this.revision += 1;
    clearTimeout(this.#announcementTimer);
    clearTimeout(this.#renameTimer);
    this.#renameTimer = setTimeout(() => this.updateNames(), RENAME_DELAY_MS);
    this.check();
    this.dispatchEvent(new Event("change"));
  }

  check() {
    this.#assistant.schedule(this.project);
  }

  /** @param {number} release */
  useJava(release) {
    this.project.java = String(release);
    this.changed();
  }

  offerVersions() {
    this.#versionsMenu.hidden = !this.project.deleted?.length;
  }

  updateNames() {
    if (followClassNames(this.project.files)) this.#show(this.#file);
  }

  focus() {
    this.#editor.focus();
  }

  /** Put the cursor at a position; without a column, at the start of the line's code.
   * @type {(file: ProjectFile, line: number, column?: number) => void} */
  goTo(file, line, column) {
    if (!this.#visible.includes(file)) return;
    const indent = file.text.slice(offsetOf(file.text, { line, column: 1 })).search(/[^ \t]|$/);
    this.#show(file);
    this.#editor.select({ line, column: column ?? indent + 1 });
    this.focus();
  }

  /** Show the line of a trace's step. The cursor and the focus stay where they are.
   * @param {MarkedLine | null} marked */
  markLine(marked) {
    if (marked && marked.file !== this.#file) this.#show(marked.file);
    this.#editor.markLine(marked);
  }

  /** Show the diagnostics of a run, unless the project has changed since, or live ones say as much.
   * @type {(diagnostics: EditorDiagnostic[], revision: number) => void} */
  showCompiled(diagnostics, revision) {
    if (revision !== this.revision) return;
    clearTimeout(this.#announcementTimer);
    this.#announced = identifyErrors(diagnostics); // the run's result names them
    const live = this.#checked === revision ? [...this.#diagnostics.values()].flat() : [];
    if (diagnostics.some(isError)) this.#failed = revision;
    if (this.#failed === revision ? live.some(isError) : live.length) return;
    this.#checked = revision;
    this.#showDiagnostics(
      diagnostics.map((found) => {
        const text = findSource(this.project.files, found.file)?.text ?? "";
        return found.end_column ? found : { ...found, column: columnFromJavac(text, found) };
      }),
    );
  }

  async createFile(proposal = "") {
    const { files } = this.project;
    const name = await ask(this.element, {
      title: "New file",
      text: "A class such as Dog.java, a JUnit test such as DogTest.java, or data such as names.txt.",
      label: "Name",
      value: proposal,
      confirm: "Create",
      check: (value) =>
        files.length < FILES_MAX
          ? checkName(withExtension(value), files)
          : `A project has at most ${FILES_MAX} files.`,
    });
    if (name === null) return;
    const file = { name: withExtension(name), text: templateFor(withExtension(name), this.#file) };
    files.push(file);
    const lines = file.text.split("\n");
    this.goTo(file, lines.findLastIndex((line) => line.startsWith(" ")) + 1);
    this.changed();
  }

  async #rename() {
    const file = this.#file;
    const others = this.project.files.filter((other) => other !== file);
    const name = await ask(this.element, {
      title: "Rename file",
      text: "Its class is renamed too.",
      label: "Name",
      value: file.name,
      confirm: "Rename",
      check: (value) =>
        isSource({ name: withExtension(value) }) === isSource(file)
          ? checkName(withExtension(value), others)
          : `The name must ${isSource(file) ? "" : "not "}end in .java.`,
    });
    if (name === null) return;
    const old = stemOf(file.name);
    file.name = withExtension(name);
    if (isSource(file) && fileNameFor(file.text, "") === `${old}.java`) {
      const insert = stemOf(file.name);
      this.#editor.edit(
        findIdentifier(file.text, old).map((from) => ({ from, to: from + old.length, insert })),
      );
    }
    this.#show(file);
    this.changed();
  }

  #remove() {
    const { project } = this;
    const file = this.#file;
    const index = project.files.indexOf(file);
    const tab = this.#visible.indexOf(file);
    project.files.splice(index, 1);
    const [version] = keepVersions(project, [file]);
    this.#show(this.#visible[Math.max(0, tab - 1)]);
    this.focus();
    this.changed();
    this.#notice.show(`${file.name} was deleted.`, { action: ["Undo", () => this.#restore(version, index)] });
  }

  /** A file that has its name meanwhile becomes a version in turn.
   * @param {FileVersion} version */
  #restore(version, index = this.project.files.length) {
    const { files, deleted = [] } = this.project;
    if (!deleted.includes(version)) return;
    const { time: _time, ...file } = version;
    const other = files.find(({ name }) => name === file.name);
    if (other ? other.access : files.length >= FILES_MAX) {
      const cause = other ? "a locked file has its name" : `a project has at most ${FILES_MAX} files`;
      this.#notice.show(`${file.name} can't be restored: ${cause}.`, { error: true });
      return;
    }
    deleted.splice(deleted.indexOf(version), 1);
    if (other) keepVersions(this.project, files.splice(files.indexOf(other), 1, file));
    else files.splice(index, 0, file);
    this.#show(file);
    this.focus();
    this.changed();
    if (other) this.#notice.show(`The other ${file.name} is under Versions now.`);
    else this.#notice.clear();
  }

  #showProject() {
    const { files, active } = this.project;
    const file = files.find(({ name }) => name === active) ?? this.#visible[0];
    followClassNames(files);
    this.#show(file);
    this.#showDiagnostics(null);
  }

  /** @param {ProjectFile} file */
  #show(file) {
    this.#file = file;
    this.project.active = file.name;
    this.#host.hidden = file.base64 !== undefined;
    this.#binary.hidden = !this.#host.hidden;
    if (this.#host.hidden) {
      const bytes = bytesOf(file);
      this.#binary.replaceChildren(
        el("p", {}, `${file.name} is a binary file of ${formatSize(bytes.length)}. Your program can use it.`),
        button({}, () => download(baseName(file.name), bytes), icon("download"), "Download"),
      );
    } else this.#editor.show(file);
    this.#drawTabs();
    this.#revealTab();
    this.dispatchEvent(new Event("select"));
  }

  #revealTab() {
    const tab = this.#tabs.querySelector("[aria-selected=true]");
    if (tab instanceof HTMLElement)
      this.#tabs.scrollLeft = tab.offsetLeft - (this.#tabs.clientWidth - tab.offsetWidth) / 2;
  }

  /** Return a file's name, with its folder if another file has that name too.
   * @param {ProjectFile} file */
  #labelOf(file) {
    const name = baseName(file.name);
    const path = `/${name}`;
    const shared = this.project.files.some(
      (other) => other !== file && (other.name === name || other.name.endsWith(path)),
    );
    return shared ? file.name : name;
  }

  #drawTabs() {
    const files = this.#visible;
    const focused = this.#tabs.matches(":focus-within");
    const tabs = files.map((file) => {
      const selected = file === this.#file;
      const errors = this.#diagnostics.get(file)?.filter(isError).length;
      const badge = errors
        ? [el("span", { class: "badge" }, String(errors), el("span", { class: "hidden" }, " errors"))]
        : [];
      const attributes = {
        role: "tab",
        title: file.access ? `${file.name} (read-only)` : file.name,
        "aria-selected": String(selected),
        tabindex: selected ? 0 : -1,
      };
      const lock = file.access ? [icon("lock"), el("span", { class: "hidden" }, " (read-only)")] : [];
      return button(attributes, () => this.#show(file), this.#labelOf(file), ...lock, ...badge);
    });
    this.#tabs.replaceChildren(...tabs);
    if (focused) tabs[files.indexOf(this.#file)].focus();
    const locked = Boolean(this.#file.access);
    this.offerVersions();
    this.#renameButton.disabled = locked;
    this.#removeButton.disabled = locked || files.length === 1;
    this.element.classList.toggle("single", !locked && files.length === 1);
  }

  /** @param {KeyboardEvent} event */
  #moveBetweenTabs(event) {
    const files = this.#visible;
    const index = files.indexOf(this.#file);
    const next = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: -1 }[event.key];
    if (next === undefined) return;
    event.preventDefault();
    this.#show(files[(next + files.length) % files.length]);
  }

  /** @param {EditorDiagnostic[] | null} diagnostics null if they are unknown */
  #showDiagnostics(diagnostics) {
    const { files } = this.project;
    const located = (diagnostics ?? []).flatMap((found) => {
      const file = found.line > 0 && findSource(files, found.file);
      return file ? [{ file, found }] : [];
    });
    this.#diagnostics = new Map();
    for (const { file, found } of located)
      this.#diagnostics.set(file, [...(this.#diagnostics.get(file) ?? []), found]);
    for (const file of this.#visible.filter(isSource)) {
      const found = this.#diagnostics.get(file) ?? [];
      this.#editor.mark(file, file.access ? found.map((one) => ({ ...one, imports: [] })) : found);
    }
    const problems = located
      .toSorted((one, other) => Number(isError(other.found)) - Number(isError(one.found)))
      .slice(0, PROBLEMS_SHOWN)
      .map(({ file, found }) => this.#drawProblem(file, found));
    redraw(this.#problems, ...problems);
    const errors = diagnostics?.filter(isError).length ?? 0;
    const warnings = located.filter(({ found }) => found.severity !== "error").length;
    const counts = [errors && count(errors, "error"), warnings && count(warnings, "warning")].filter(Boolean);
    this.#summary.textContent = diagnostics ? counts.join(", ") || "No problems" : "";
    this.#summary.className = errors ? "bad" : warnings ? "warn" : "good";
    this.#footer.classList.remove("obstacle");
    if (!diagnostics) this.#showObstacle();
    this.#drawTabs();
  }

  /** @param {EditorDiagnostic[]} diagnostics */
  #announceErrors(diagnostics) {
    const identity = identifyErrors(diagnostics);
    if (identity === this.#announced) return;
    this.#announced = identity;
    const errors = diagnostics.filter(isError);
    const [first] = errors;
    const place = first?.line > 0 ? `${baseName(first.file)}:${first.line}: ` : "";
    const detail = first
      ? `${count(errors.length, "error")}. ${place}${shortenMessage(first.message)}.`
      : "No errors.";
    announce(this.element, detail);
  }

  #showObstacle() {
    const obstacle = this.#assistant.findObstacle(this.project);
    if (!obstacle) return;
    this.#summary.className = "muted";
    // An embedded playground shows the footer only for what the user does not expect.
    this.#footer.classList.toggle("obstacle", obstacle !== "jars");
    const askToken = () => this.#gateway.askToken(this.element, "This server requires a token.");
    if (obstacle === "jars") this.#summary.append("With jars, errors show only after Run");
    else if (obstacle === "unavailable")
      this.#summary.append("Live checks are unavailable: errors show after Run");
    else
      this.#summary.append(
        "Live errors need a token. ",
        button({ class: "link" }, askToken, "Enter a token"),
      );
  }

  /** @type {(file: ProjectFile, diagnostic: EditorDiagnostic) => HTMLElement} */
  #drawProblem(file, { line, column, severity, message, imports = [], java }) {
    const fixes = imports.slice(0, file.access ? 0 : 2).map((name) =>
      button(
        { class: "fix" },
        () => {
          this.goTo(file, line, column);
          this.#editor.edit(addImport(file.text, name));
        },
        `Import ${name}`,
      ),
    );
    if (java && !this.restricted) fixes.push(drawJavaButton(java, () => this.useJava(java)));
    const text = shortenMessage(message);
    const place = el("span", { class: "place" }, `${this.#labelOf(file)}:${line}`);
    const link = isVisible(file)
      ? button({ class: "plain" }, () => this.goTo(file, line, column), place, " ", text)
      : el("span", { class: "plain" }, place, " (hidden file) ", text);
    return el("li", { class: severity === "error" ? "error" : "warning", title: text }, link, ...fixes);
  }
}
