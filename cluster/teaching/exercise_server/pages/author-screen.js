// The screen that makes or corrects an exercise. It is a view of a folder: the gateway applies all rules.

import { drawRemarks, drawReport, mentionWarnings, summarizeReport } from "./check-report.js";
import { confirm, menu, Notice } from "./dialogs.js";
import { button, download, el, icon } from "./dom.js";
import { askDoubts } from "./doubts.js";
import { FolderCode } from "./folder-code.js";
import { formatError } from "./grade-notes.js";
import { drawState } from "./grades.js";
import { bytesOf } from "./project.js";
import { publishFirstVersion, publishNextVersion, showLinks } from "./publication.js";
import { drawStatement } from "./statement.js";
import { GatewayError } from "./student.js";
import { listRows, setNames, TestRows } from "./test-rows.js";
import { count } from "./text.js";
import { concernsField, FieldRefusal } from "./token-gateway.js";

/** @typedef {import("./folder-draft.js").Part} Part */

const PREVIEW_DELAY_MS = 300;

/** @type {Record<Part, [string, string]>} */
const PARTS = {
  statement: ["Statement", "The task, in Markdown. Its first heading is the title."],
  solution: ["Solution", "Students never see it. It must pass all tests."],
  starter: ["Starter code", "Students begin with it. Check lists the files that they get."],
  rows: ["Inputs and calls", "Of a hidden test, students see only the name and the verdict."],
  junit: ["JUnit tests", "Each method with @Test is a test. Students do not get these files."],
  other: ["Other files", "assignment.yml sets points, limits and more."],
};

/** @type {(tabs: HTMLElement, name: string) => void} */
function markTab(tabs, name) {
  for (const tab of tabs.querySelectorAll("button"))
    tab.setAttribute("aria-current", String(tab.name === name));
}

export class AuthorScreen {
  busy = false;
  #owner;
  #draft;
  #code;
  #rows;
  /** @type {Part} */
  #part = "statement";
  #isWorking = false;
  #isLoaded = false;
  #previewTimer = 0;
  #previews = 0;
  /** The last successful check, with its request as JSON.
   * @type {{request: string, result: PublishedFolder} | null} */
  #checked = null;
  #notice = new Notice();
  #title = el("input", { id: "exercise-title", type: "text", maxlength: 200, autocomplete: "off" });
  #state = el("span", { id: "draft-state", class: "muted" });
  #trial = button({}, () => this.#tryPublished(), "Try as a student");
  #tabs = el("nav", { class: "parts", "aria-label": "Parts of the exercise" });
  #hint = el("span");
  #markdown = el("textarea", { id: "markdown", "aria-label": "Statement in Markdown", dir: "auto" });
  #hiddenTests = el("input", {
    type: "text",
    autocomplete: "off",
    spellcheck: "false",
    placeholder: "Names, with commas",
  });
  #hiddenField = el("label", { id: "hidden-tests" }, "Hidden tests", this.#hiddenTests);
  #sideTabs = el("nav", { class: "parts", "aria-label": "Preview and check" });
  #preview = el("div", {
    id: "statement-preview",
    class: "view",
    role: "region",
    "aria-label": "Preview",
    tabindex: 0,
  });
  #report = el("div", {
    id: "check-report",
    class: "view",
    role: "region",
    "aria-label": "Result",
    tabindex: 0,
  });
  #outdated = el("p", { class: "remark" }, "You have changed the exercise since this check.");

  /**
   * @param {import("./owner.js").Owner} owner
   * @param {import("./folder-draft.js").FolderDraft} draft
   * @param {string[]} errors why the folder is no assignment yet
   */
  constructor(owner, draft, errors = []) {
    this.#owner = owner;
    this.#draft = draft;
    this.#code = new FolderCode(owner.page, draft, this.#notice);
    this.#rows = new TestRows(draft);
    const toolbar = el(
      "div",
      { id: "toolbar", class: "author" },
      owner.drawBackButton(),
      el("label", {}, "Title", this.#title),
      this.#state,
      el("span", { class: "gap" }),
      menu("Files", () => this.#listFileActions()),
      this.#trial,
      button({}, () => this.#work(() => this.#check()), icon("test"), "Check"),
      button({ class: "primary" }, () => this.#work(() => this.#publish()), icon("submit"), "Publish"),
    );
    for (const part of /** @type {Part[]} */ (Object.keys(PARTS)))
      this.#tabs.append(button({ name: part }, () => this.#select(part), PARTS[part][0]));
    for (const [name, label] of Object.entries({ preview: "Preview", report: "Result of the check" }))
      this.#sideTabs.append(button({ name }, () => this.#showSide(name), label));
    const hint = el("div", { id: "part-hint" }, this.#hint, this.#hiddenField);
    const editors = [this.#markdown, this.#rows.element, this.#code.element];
    const panes = el(
      "div",
      { id: "author" },
      el("div", { id: "author-edit" }, this.#tabs, hint, ...editors),
      el("div", { id: "author-side" }, this.#sideTabs, this.#preview, this.#report),
    );
    this.parts = [toolbar, this.#notice.element, panes];
    this.#connectFields();
    this.#showPart("statement");
    const text = "Check runs your solution. It shows the expected outputs, and what students get.";
    this.#report.append(drawState("Not checked yet", text, ""));
    if (errors.length) this.#showRefusal(errors.join("\n"));
    else this.#showSide("preview");
  }

  get title() {
    const { origin } = this.#draft.state;
    return origin ? `Edit ${origin.name}` : "New exercise";
  }

  async load() {
    if (!this.#isLoaded) {
      this.#isLoaded = true;
      await this.#settle().catch((error) => this.#notice.show(formatError(error), { error: true }));
      this.#showState();
    }
    const answers = this.#owner.answers.get(this.#draft.key)?.splice(0);
    if (answers?.length) this.#work(() => this.#answer(answers));
  }

  focus() {
    this.#tabs.querySelector("button")?.focus();
  }

  #connectFields() {
    const draft = this.#draft;
    draft.addEventListener("change", () => {
      this.#showState();
      if (this.#checked) this.#report.prepend(this.#outdated);
    });
    this.#title.addEventListener("input", () => draft.set("title", this.#title.value.trim() || null));
    this.#markdown.value = draft.list("statement")[0]?.text ?? "";
    // A statement that is not UTF-8 stays as it is.
    this.#markdown.disabled = !draft.list("statement").length && Boolean(draft.find("README.md"));
    this.#markdown.addEventListener("input", () => {
      draft.write(draft.list("statement")[0]?.name ?? "README.md", this.#markdown.value, "statement");
      clearTimeout(this.#previewTimer);
      const preview = () =>
        this.#drawPreview().catch((error) => this.#preview.prepend(...drawRemarks([formatError(error)])));
      this.#previewTimer = setTimeout(preview, PREVIEW_DELAY_MS);
      this.#showSide("preview");
    });
    this.#hiddenTests.addEventListener("input", () => {
      const rows = listRows(draft);
      const ofRows = draft.listNames("hidden").filter((name) => rows.includes(name));
      const entered = this.#hiddenTests.value.split(/,(?![^(]*\))/).map((name) => name.trim());
      setNames(draft, "hidden", [...new Set([...ofRows, ...entered.filter(Boolean)])]);
    });
  }

  #showState() {
    const { isUnfinished, isStored, state, title } = this.#draft;
    if (!this.#title.matches(":focus")) this.#title.value = title;
    this.#title.placeholder = state.folderName;
    this.#trial.hidden = !state.origin;
    const unfinished = isStored ? "Not published; kept in this tab" : "Not published, and lost on a reload";
    this.#state.textContent = isUnfinished ? unfinished : "Published";
    this.#state.className = isUnfinished && !isStored ? "warn" : "muted";
  }

  /** @param {string} text */
  #announce(text) {
    this.#report.dispatchEvent(new CustomEvent("announce", { detail: text, bubbles: true }));
  }

  /** The fields and the text of assignment.yml must agree before the teacher goes from one to the other.
   * @param {Part} part */
  async #select(part) {
    this.#code.leave();
    this.#notice.clear();
    if ([part, this.#part].includes("other")) {
      try {
        await this.#draft.settle();
      } catch (error) {
        this.#notice.show(formatError(error), { error: true });
        if (part !== "other" || !(error instanceof GatewayError) || error.status !== 422) return;
        this.#draft.dropChanges(); // the teacher has to repair the text first
      }
    }
    this.#showPart(part);
    this.#showState();
  }

  /** @param {Part} part */
  #showPart(part) {
    this.#part = part;
    markTab(this.#tabs, part);
    this.#hint.textContent = PARTS[part][1];
    this.#markdown.hidden = part !== "statement";
    this.#rows.element.hidden = part !== "rows";
    this.#code.element.hidden = part === "statement" || part === "rows";
    this.#code.element.dataset.part = part;
    this.#hiddenField.hidden = part !== "junit";
    const rows = listRows(this.#draft);
    const others = this.#draft.listNames("hidden").filter((name) => !rows.includes(name));
    this.#hiddenTests.value = others.join(", ");
    if (part === "rows") this.#rows.show();
    else if (part !== "statement") this.#code.show(part);
  }

  /** @param {string} name */
  #showSide(name) {
    markTab(this.#sideTabs, name);
    this.#preview.hidden = name !== "preview";
    this.#report.hidden = name !== "report";
  }

  async #drawPreview() {
    clearTimeout(this.#previewTimer);
    const request = ++this.#previews;
    const draft = this.#draft;
    const body = { markdown: this.#markdown.value, paths: draft.state.files.map(({ name }) => name) };
    /** @type {StatementPreview} */
    const { html, warnings } = await this.#owner.gateway.call("POST", "v1/authoring/statements", body);
    if (request !== this.#previews) return;
    const heading = new DOMParser().parseFromString(html, "text/html").querySelector("h1");
    draft.followHeading(heading?.textContent.trim() ?? "");
    /** @param {string} path */
    const load = async (path) => new Blob([bytesOf(draft.find(path) ?? { name: path, text: "" })]);
    const statement = drawStatement(
      html,
      draft.title || draft.state.folderName,
      load,
      draft.state.values.language,
    );
    this.#preview.replaceChildren(...drawRemarks(warnings), statement);
  }

  /** Bring all edits into the folder. */
  async #settle() {
    await this.#writeSettings();
    await this.#drawPreview();
    await this.#writeSettings();
  }

  async #writeSettings() {
    this.#code.leave();
    const before = this.#draft.find(this.#draft.state.settingsFile)?.text;
    await this.#draft.settle();
    const isChanged = before !== this.#draft.find(this.#draft.state.settingsFile)?.text;
    if (isChanged && this.#part === "other") this.#code.show("other");
  }

  /** Do one task at a time, and show why it has failed.
   * @param {() => Promise<unknown>} task */
  async #work(task) {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#notice.clear();
    try {
      await task();
    } catch (error) {
      if (concernsField(error, "$.revision")) this.#showConflict(formatError(error));
      else if (error instanceof FieldRefusal && error.doubts.length) this.#showDoubts(error.doubts);
      else this.#showRefusal(formatError(error));
    }
    this.#isWorking = false;
  }

  /** @type {(text: string, title?: string, ...more: HTMLElement[]) => void} */
  #showRefusal(text, title = "Not ready to publish", ...more) {
    this.#checked = null;
    const content = [el("h2", { class: "bad" }, title), text && el("pre", {}, text), ...more];
    this.#report.replaceChildren(el("div", { id: "refusal" }, ...content));
    this.#showSide("report");
    this.#report.scrollIntoView({ block: "nearest" });
    this.#announce(`${title}. ${text}`);
  }

  /** @param {Doubt[]} doubts */
  #showDoubts(doubts) {
    const { fields, read } = askDoubts(doubts);
    const apply = () => this.#work(() => this.#answer(read()));
    const action = button({ class: "primary" }, apply, "Apply and check again");
    this.#showRefusal("", `Decide ${count(doubts.length, "doubt")} before you publish`, ...fields, action);
  }

  /** @param {Answer[]} answers */
  async #answer(answers) {
    this.#code.leave();
    if (answers.length) await this.#draft.answer(answers);
    await this.#draft.settle();
    this.#showPart(this.#part);
    await this.#check();
  }

  /** @param {string} text */
  #showConflict(text) {
    const replace = async () => {
      const { origin } = this.#draft.state;
      /** @type {ExerciseList} */
      const { exercises } = await this.#owner.gateway.call("GET", "v1/exercises");
      const newest = exercises.find(({ name }) => name === origin?.name);
      if (origin) origin.revision = newest ? `${newest.id}.${newest.version}` : "";
      await this.#publish();
    };
    const actions = el(
      "p",
      { class: "choices" },
      button({}, () => this.#work(() => this.#download()), "Download mine"),
      button({}, () => this.#discard(), "Discard mine…"),
      button({}, () => this.#work(replace), "Publish mine anyway…"),
    );
    this.#showRefusal(text, "Somebody else has changed this exercise", actions);
  }

  /** Return the request that would publish the folder. A new exercise gets its name later. */
  #describe() {
    const { origin } = this.#draft.state;
    const name = origin?.name ?? `new exercise ${Math.floor(performance.timeOrigin)}`;
    return { name, revision: origin?.revision ?? "", folder: this.#draft.folder };
  }

  async #check() {
    this.#checked = null;
    this.#report.replaceChildren(drawState("Checking", "Your solution runs with all tests.", "busy"));
    this.#showSide("report");
    this.#announce("Checking.");
    await this.#settle();
    const body = this.#describe();
    /** @type {PublishedFolder} */
    const result = await this.#owner.gateway.call("POST", "v1/authoring/publications", {
      ...body,
      dry_run: true,
    });
    const request = JSON.stringify(body);
    this.#checked = { request, result };
    const isCurrent = request === JSON.stringify(this.#describe());
    this.#report.replaceChildren(isCurrent ? "" : this.#outdated, ...drawReport(result));
    this.#report.scrollIntoView({ block: "nearest" });
    if (this.#part !== "other") this.#adoptRoles(result.report.roles);
    this.#announce(`Ready to publish: ${summarizeReport(result.report)}. ${mentionWarnings(result.report)}`);
    return this.#checked;
  }

  /** A folder that was no assignment at first gets its roles now.
   * @param {CheckReport["roles"]} roles */
  #adoptRoles(roles) {
    const before = this.#draft.list(this.#part).length;
    this.#code.leave();
    this.#draft.assignRoles(roles);
    if (before !== this.#draft.list(this.#part).length) this.#showPart(this.#part);
  }

  async #publish() {
    await this.#settle();
    const draft = this.#draft;
    // Students may have worked since the check of a new version, and its preview has their grades.
    const isChecked = !draft.state.origin && this.#checked?.request === JSON.stringify(this.#describe());
    const { request, result } = (isChecked && this.#checked) || (await this.#check());
    if (!this.#report.isConnected) return;
    if (request !== JSON.stringify(this.#describe()) || Object.keys(draft.state.changes).length) return;
    this.#showSide("report");
    /** @param {object} fields */
    const send = (fields) =>
      this.#owner.gateway.call("POST", "v1/authoring/publications", { ...JSON.parse(request), ...fields });
    const published = await (draft.state.origin ? publishNextVersion : publishFirstVersion)(
      this.#owner,
      result,
      send,
    );
    if (!published) return;
    const { exercise, revision } = published;
    this.#owner.finish(draft, { id: exercise.id, name: exercise.name, revision });
    this.#showState();
    showLinks(this.#owner, exercise, `${exercise.title} is published`);
  }

  #tryPublished() {
    if (this.#draft.isUnfinished)
      this.#notice.show("The trial shows the published version, without your changes.");
    this.#owner.tryExercise(this.#draft.key);
  }

  /** @returns {[string, () => unknown][]} */
  #listFileActions() {
    const isRemovable = ["starter", "junit"].includes(this.#part) && this.#draft.list(this.#part).length > 0;
    /** @type {[string, () => unknown]} */
    const removal = [`Remove all of “${PARTS[this.#part][0]}”`, () => this.#code.removeAll()];
    return [
      ["Download as a zip file", () => this.#work(() => this.#download())],
      ["Add images or data…", () => this.#addFiles()],
      ...(isRemovable ? [removal] : []),
      ["Open other files…", () => this.#discard(true)],
      ["Discard the changes…", () => this.#discard()],
    ];
  }

  #addFiles() {
    const input = el("input", { type: "file", multiple: true });
    const add = async () => {
      this.#code.leave();
      const files = [...(input.files ?? [])];
      await this.#draft.add(files, this.#owner.limits?.bytes_max ?? 0);
      this.#showPart(this.#part);
      await this.#drawPreview();
      this.#notice.show(`Added to the other files: ${files.map(({ name }) => name).join(", ")}.`);
    };
    input.addEventListener("change", () =>
      add().catch((error) => this.#notice.show(formatError(error), { error: true })),
    );
    input.click();
  }

  async #download() {
    await this.#writeSettings();
    const { folder } = this.#draft;
    const response = await this.#owner.gateway.send(
      "POST",
      "v1/authoring/archives",
      { folder },
      "application/zip",
    );
    download(`${folder.name}.zip`, await response.blob());
  }

  async #discard(opensOther = false) {
    const { root } = this.#owner.page;
    const text = "What you have not published or downloaded will be lost.";
    if (this.#draft.isUnfinished && !(await confirm(root, "Discard the changes?", text, "Discard"))) return;
    this.#code.leave();
    clearTimeout(this.#previewTimer);
    this.#previews += 1;
    this.#owner.discard(this.#draft, opensOther);
  }
}
