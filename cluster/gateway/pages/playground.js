// A playground: a workspace and a runner, with their toolbar and the saved project.

import { Notice } from "./dialogs.js";
import { button, el, icon, VERBATIM } from "./dom.js";
import { contentOf, hasOnlyTests, isTest, stemOf } from "./project.js";
import { Runner } from "./runner.js";
import { SavedProjects } from "./saved.js";
import { splitter } from "./splitter.js";
import { messageOf } from "./text.js";
import { labelVersion } from "./versions.js";
import { Workspace } from "./workspace.js";

const SAVE_DELAY_MS = 300;
const NOT_STORED = "The browser can't store this project: it will be lost when you close the page.";
const NOT_KEPT = "You can restore it only until you leave the page.";

export class Playground {
  notice = new Notice();
  toolbar = el("div", { id: "toolbar" });
  #saved;
  /** Keeps what `replace` displaces. A list of projects needs none, as each project stays in the list. */
  #versions;
  #originals;
  #notStored;
  #saveTimer = 0;
  /** Whether the browser has taken the last version of the project. */
  #isStored = true;
  /** The text of the last announcement; it is in the page while the notice shows it.
   * @type {Element | null} */
  #announced = null;
  #runButton = button({ id: "run", class: "primary" }, () =>
    this.runner.running ? this.runner.stop() : this.#run(),
  );
  #stepButton = button(
    { id: "step", title: "Step through the program, and see its variables and objects" },
    () => this.#step(),
    icon("steps"),
    "Step",
  );
  testButton = button(
    { id: "test", title: "Run the JUnit tests (Ctrl+Shift+Enter)" },
    () => this.#test(),
    icon("test"),
    "Test",
  );
  #args = el("input", { id: "args", type: "text", ...VERBATIM, placeholder: 'one "two words" three' });
  #stdin = el("textarea", {
    id: "stdin",
    rows: 3,
    spellcheck: "false",
    placeholder: "Leave this empty to type while the program runs.",
  });
  #prepared = el("span", { class: "muted" });

  /**
   * @param {object} parts
   * @param {HTMLElement} parts.parent
   * @param {import("./gateway.js").Gateway} parts.gateway
   * @param {SavedProjects | import("./project-list.js").ProjectList} parts.saved
   * @param {Project[]} parts.originals projects that are not the user's work; a first visit gets the first one
   * @param {(parent: HTMLElement, hooks: EditorHooks) => Editor} parts.createEditor
   * @param {string} [parts.notStored] the warning that the browser can't store the project
   */
  constructor({ parent, gateway, saved, originals, createEditor, notStored = NOT_STORED }) {
    this.element = parent;
    this.gateway = gateway;
    this.#saved = saved;
    this.#versions = saved instanceof SavedProjects ? saved : null;
    this.#notStored = notStored;
    this.testButton.hidden = !gateway.runsTests;
    this.#originals = new Set(originals.map(contentOf));
    const panes = el("div", { id: "panes" });
    // Exercises have no traces, which could reveal their tests. The diagram needs the bundled libraries.
    const traces = !gateway.restricted && !parent.classList.contains("plain-editor");
    this.toolbar.append(this.#runButton, ...(traces ? [this.#stepButton] : []), this.testButton);
    parent.append(this.toolbar, panes, this.notice.element); // above the editor, a notice would move it
    const project = saved.load() ?? structuredClone(originals[0]);
    this.workspace = new Workspace({ parent: panes, project, gateway, notice: this.notice, createEditor });
    this.runner = new Runner(gateway, this.workspace, traces, (files, mark) => this.#addFiles(files, mark));
    this.runner.element.append(
      el(
        "details",
        { id: "prepared" },
        el("summary", {}, "Arguments and input ", this.#prepared),
        el("label", {}, "Arguments", this.#args),
        el("label", {}, "Prepared input", this.#stdin),
      ),
    );
    panes.append(splitter(panes), this.runner.element);
    this.#listen();
    this.#showInputs();
    this.#showState();
  }

  get project() {
    return this.workspace.project;
  }

  /** Whether the project has work of the user. */
  get modified() {
    return this.hasWork(this.project);
  }

  /** @param {Project} project */
  hasWork(project) {
    return (
      !this.#originals.has(contentOf(project)) &&
      project.files.some((file) => file.base64 ?? file.text.trim())
    );
  }

  /** List a menu's items for the projects that `replace` has displaced, the newest first.
   * @returns {[string, () => void][]} */
  listReplaced() {
    return (this.#versions?.replaced(this.project) ?? [])
      .toReversed()
      .map((version) => [labelVersion("replaced code", version.time), () => this.#restore(version)]);
  }

  /** Show a notice about the user's last action. The next edit or run removes it, unless it is made
   * `lasting` because work may be lost.
   * @type {(text: string, options?: Parameters<Notice["show"]>[1] & {warning?: boolean}) => void} */
  announce(text, options = {}) {
    this.notice.show(text, options);
    if (options.warning && !options.error) this.notice.element.className = "warning";
    this.#announced = this.notice.element.firstElementChild;
  }

  #clearAnnouncement() {
    if (this.#announced?.isConnected && !this.#announced.matches(".lasting")) this.notice.clear();
  }

  /** Show another project, and keep the user's for `listReplaced`.
   * @type {(project: Project, text?: string) => void} */
  replace(project, text = "") {
    const previous = this.project;
    const keep = this.modified && contentOf(project) !== contentOf(this.project);
    this.#keepOtherTab();
    const isKept =
      !keep || this.#versions?.setReplaced([...this.#versions.replaced(this.project), this.project]);
    this.show(structuredClone(project));
    const message = [text || (keep && "Your project was replaced."), !isKept && NOT_KEPT].filter(Boolean);
    if (!message.length) return;
    this.announce(message.join(" "), {
      error: !isKept,
      action: keep ? ["Undo", () => this.#restore(previous)] : undefined,
    });
    if (!isKept) this.#announced?.classList.add("lasting");
  }

  /** Show a replaced project again. The current one is kept in its turn.
   * @param {Project} version */
  #restore({ time: _time, ...version }) {
    if (!this.#versions) return;
    const other = this.#versions.findConflict()?.other;
    const displaced = other ? [other, this.project] : [this.project];
    const rest = this.#versions
      .replaced(this.project)
      .filter((each) => contentOf(each) !== contentOf(version));
    this.#versions.setReplaced([...rest, ...displaced.filter((project) => this.hasWork(project))]);
    this.show(structuredClone(version));
  }

  /** Put a project into the editor, and save it.
   * @param {Project} project */
  show(project) {
    this.notice.clear();
    this.runner.reset();
    this.follow(project);
  }

  /** Show a later state of the project. A program goes on running, as after an edit in this browser tab.
   * @param {Project} project */
  follow(project) {
    this.workspace.load(project);
    this.#showInputs();
    this.#isStored = true;
    this.#store();
  }

  /** @type {(...added: Parameters<FileAdder>) => Promise<void>} */
  async #addFiles(files, mark) {
    try {
      const { addWrittenFiles } = await import("./written-files.js");
      addWrittenFiles(this, files, mark);
    } catch (error) {
      this.announce(`Nothing was added: ${messageOf(error)}.`, { error: true });
      this.notice.element.scrollIntoView({ block: "nearest" });
    }
  }

  #listen() {
    const scheduleSave = () => {
      this.#saveTimer ||= setTimeout(() => this.save(), SAVE_DELAY_MS);
    };
    this.workspace.addEventListener("change", scheduleSave);
    this.workspace.addEventListener("change", () => this.#clearAnnouncement());
    // Looking at the files of an outdated tab must not bring back its version.
    this.workspace.addEventListener("select", () => this.#versions?.findConflict() || scheduleSave());
    // `pagehide` alone is too late for a reload, whose page may read the database before the write arrives.
    for (const name of ["beforeunload", "pagehide", "visibilitychange"])
      window.addEventListener(name, () => this.#saveTimer && this.save());
    this.runner.addEventListener("state", () => {
      if (this.runner.running) this.#clearAnnouncement();
      this.#showState();
    });
    for (const field of [this.#args, this.#stdin]) {
      field.addEventListener("input", () => {
        Object.assign(this.project, { args: this.#args.value, stdin: this.#stdin.value });
        this.#showInputs();
        this.workspace.dispatchEvent(new Event("change"));
      });
    }
    this.element.addEventListener("keydown", (event) => this.handleShortcut(event));
  }

  /** @param {KeyboardEvent} event */
  handleShortcut(event) {
    if (!(event.ctrlKey || event.metaKey)) return;
    if (event.key.toLowerCase() === "s" && !event.altKey && !event.shiftKey) {
      event.preventDefault(); // the browser would save the page's HTML
      this.save();
      this.workspace.dispatchEvent(new Event("save"));
    }
    if (event.key !== "Enter" || event.repeat) return;
    event.preventDefault();
    if (event.shiftKey && this.gateway.runsTests) this.#test();
    else this.#run();
  }

  /** Browser tabs share one stored project. Another tab's work becomes a replaced project, in exchange for
   * this tab's previous version, which that tab has kept likewise. */
  #keepOtherTab() {
    const { other, own } = this.#versions?.findConflict() ?? {};
    if (!this.#versions || !other || !this.hasWork(other)) return;
    const outdated = own && contentOf(own);
    const rest = this.#versions.replaced(other).filter((project) => contentOf(project) !== outdated);
    this.#versions.setReplaced([...rest, other]);
  }

  /** Store the project in the browser now. */
  save() {
    this.#keepOtherTab();
    return this.#store();
  }

  async #store() {
    clearTimeout(this.#saveTimer);
    this.#saveTimer = 0;
    const isStored = await this.#saved.save(this.project);
    this.workspace.offerVersions();
    if (!isStored && this.#isStored) {
      // The warning joins an announcement, whose button may be the only way back.
      if (!this.#announced?.isConnected) this.announce("");
      this.#announced?.append(` ${this.#notStored}`);
      this.#announced?.classList.add("lasting");
      this.notice.element.className = "error";
    }
    this.#isStored = isStored;
  }

  #run() {
    this.runner.start(hasOnlyTests(this.project) && this.gateway.runsTests ? "test" : "run");
  }

  #step() {
    if (!hasOnlyTests(this.project)) this.runner.start("trace");
    else this.announce("This project has no main method. Press Test, and then Step beside a test's result.");
  }

  #test() {
    if (this.project.files.some(isTest)) {
      this.runner.start("test");
      return;
    }
    const name = this.project.active.endsWith(".java")
      ? `${stemOf(this.project.active)}Test.java`
      : "MainTest.java";
    this.announce("This project has no JUnit tests yet.", {
      action: ["Add a test", () => this.workspace.createFile(name)],
    });
  }

  #showInputs() {
    const { args, stdin } = this.project;
    if (this.#args.value !== args) this.#args.value = args;
    if (this.#stdin.value !== stdin) this.#stdin.value = stdin;
    const used = [args && "arguments", stdin && "prepared input"].filter(Boolean);
    this.#prepared.textContent = used.length ? `(${used.join(" and ")} set)` : "";
  }

  #showState() {
    const { running } = this.runner;
    this.#runButton.replaceChildren(icon(running ? "stop" : "run"), running ? "Stop" : "Run");
    this.#runButton.title = running ? "Stop the program" : "Run the program (Ctrl+Enter)";
    this.#runButton.classList.toggle("running", running);
  }
}
