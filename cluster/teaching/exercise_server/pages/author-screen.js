// The screen that makes or corrects an exercise. It is a view of a folder: the gateway applies all rules.

import { drawRemarks, drawReport, mentionWarnings, summarizeReport } from "./check-report.js";
import { Comparison } from "./comparison.js";
import { confirm, menu, Notice } from "./dialogs.js";
import { describeConverted } from "./disk.js";
import { announce, button, download, el, icon } from "./dom.js";
import { askDoubts } from "./doubts.js";
import { FolderCode } from "./folder-code.js";
import { FolderPoints } from "./folder-points.js";
import { Conflict, FolderPublisher } from "./folder-publisher.js";
import { formatError } from "./grade-notes.js";
import { drawState } from "./grades.js";
import { askAboutParts, omitIfEmpty } from "./part-questions.js";
import { baseName, bytesOf, isSource } from "./project.js";
import { publishFirstVersion, publishNextVersion, showLinks } from "./publication.js";
import { GatewayError, hasStatus } from "./requests.js";
import { drawStatement } from "./statement.js";
import { escapePattern, findEmptyCall, listRows, matches, setNames, TestRows } from "./test-rows.js";
import { count, listNames } from "./text.js";

/** @typedef {import("./folder-draft.js").Part | "points"} Tab */
/** The last check. `edits` is the draft's count when it was sent.
 * @typedef {{kind: "none" | "running"} | {kind: "passed", result: PublishedFolder, edits: number}
 *   | {kind: "failed", error: unknown}} Check */
/** All that the screen shows besides the draft. `tests` are those of the last check that has passed.
 * @typedef {{tab: Tab, side: string, check: Check, tests: CheckReport["tests"]}} View */

const PREVIEW_DELAY_MS = 300;

/** @type {Record<Tab, [string, string]>} */
const TABS = {
  statement: ["Statement", "The task, in Markdown. Its first heading is the title."],
  solution: ["Solution", "Students never see it. It must pass all tests."],
  starter: ["Starter code", "Students begin with it. Check lists the files that they get."],
  rows: ["Inputs and calls", "Of a hidden test, students see only the name and the verdict."],
  junit: ["JUnit tests", "Each method with @Test is a test. Students do not get these files."],
  points: ["Grading", "Points and the time limit. An empty field has its grey value."],
  other: ["Other files", "Data, images, and assignment.yml with all settings."],
};

/** @type {(id: string, label: string) => HTMLElement} */
const drawPane = (id, label) =>
  el("div", { id, class: "view", role: "region", "aria-label": label, tabindex: 0 });

/** @type {(tabs: HTMLElement, name: string) => void} */
function markTab(tabs, name) {
  for (const tab of tabs.querySelectorAll("button"))
    tab.setAttribute("aria-current", String(tab.name === name));
}

/** @param {import("./folder-draft.js").FolderDraft} draft */
function describeSaving({ isUnfinished, saver }) {
  if (!isUnfinished) return "Published";
  if (saver.failure) return `Not saved. ${saver.failure}`;
  if (!saver.isSaved) return "Saving…";
  return saver.isCopy
    ? "Saved as a second draft: the first was changed elsewhere"
    : "Draft saved, not published";
}

/** `#render` derives the screen from the draft and `#view`. Only the editors keep text of their own. */
export class AuthorScreen {
  busy = false;
  #owner;
  #draft;
  #publisher;
  #code;
  #rows;
  #points;
  /** @type {View} */
  #view = { tab: "statement", side: "preview", check: { kind: "none" }, tests: [] };
  /** What was drawn last. Drawing it again would lose the focus, and the chosen answers.
   * @type {{key: string, check?: Check}} */
  #drawn;
  #isWorking = false;
  #isLoaded = false;
  #isDiscarded = false;
  #previewTimer = 0;
  #previewing = Promise.resolve();
  /** @type {{request: string, preview: StatementPreview} | undefined} */
  #rendered;
  /** @type {Comparison | undefined} */
  #comparison;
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
  #toSolution = button({ id: "use-as-solution" }, () => this.#code.useAsSolution(), "Use as the solution");
  #isGiven = el("input", { type: "checkbox" });
  #givenField = el("label", { id: "give-file" }, this.#isGiven, "Give this file to students");
  #sideTabs = el("nav", { class: "parts", "aria-label": "Preview and check" });
  #preview = drawPane("statement-preview", "Preview");
  #report = drawPane("check-report", "Result");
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
    this.#points = new FolderPoints(draft);
    this.#publisher = new FolderPublisher(owner.gateway, draft);
    this.#drawn = { key: draft.key };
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
    for (const tab of /** @type {Tab[]} */ (Object.keys(TABS)))
      this.#tabs.append(button({ name: tab }, () => this.#select(tab), TABS[tab][0]));
    for (const [name, label] of Object.entries({ preview: "Preview", report: "Result of the check" }))
      this.#sideTabs.append(button({ name }, () => this.#update({ side: name }), label));
    const hint = el(
      "div",
      { id: "part-hint" },
      this.#hint,
      this.#toSolution,
      this.#hiddenField,
      this.#givenField,
    );
    const editors = [this.#markdown, this.#rows.element, this.#points.element, this.#code.element];
    const panes = el(
      "div",
      { id: "author" },
      el("div", { id: "author-edit" }, this.#tabs, hint, ...editors),
      el("div", { id: "author-side" }, this.#sideTabs, this.#preview, this.#report),
    );
    this.parts = [toolbar, this.#notice.element, panes];
    this.#connectFields();
    if (draft.converted.length) this.#notice.show(describeConverted(draft.converted));
    const error = errors.join("\n");
    this.#update(error ? { side: "report", check: { kind: "failed", error: new Error(error) } } : {});
  }

  get title() {
    const { origin } = this.#draft.state;
    return origin ? `Edit ${origin.name}` : "New exercise";
  }

  async load() {
    if (!this.#isLoaded) {
      this.#isLoaded = true;
      await this.#settle().catch(this.#showError);
      this.#render();
    }
    const answers = this.#owner.answers.get(this.#draft.state.origin?.id ?? "")?.splice(0);
    if (answers?.length) this.#work(() => this.#answer(answers));
  }

  focus() {
    this.#tabs.querySelector("button")?.focus();
  }

  #connectFields() {
    const draft = this.#draft;
    const schedulePreview = () => {
      clearTimeout(this.#previewTimer);
      const preview = () =>
        this.#drawPreview().catch((error) => this.#preview.prepend(...drawRemarks([formatError(error)])));
      this.#previewTimer = setTimeout(preview, PREVIEW_DELAY_MS);
    };
    draft.addEventListener("change", () => this.#render());
    this.#code.element.addEventListener("file", () => this.#renderGiven());
    this.#isGiven.addEventListener("change", () => this.#give([this.#code.active], this.#isGiven.checked));
    this.#title.addEventListener("input", () => {
      draft.setTitle(this.#title.value.trim());
      schedulePreview();
    });
    // A statement that is not UTF-8 stays as it is.
    this.#markdown.disabled = !draft.list("statement").length && Boolean(draft.find("README.md"));
    this.#markdown.addEventListener("input", () => {
      draft.markdown = this.#markdown.value;
      schedulePreview();
      this.#update({ side: "preview" });
    });
    this.#hiddenTests.addEventListener("input", () => {
      const rows = listRows(draft);
      const ofRows = draft.listNames("hidden").filter((name) => rows.includes(name));
      const entered = this.#hiddenTests.value.split(/,(?![^(]*\))/).map((name) => name.trim());
      setNames(draft, "hidden", [...new Set([...ofRows, ...entered.filter(Boolean)])]);
      if (this.#view.tab === "rows") this.#rows.show();
    });
  }

  /** @param {Partial<View>} changes */
  #update(changes) {
    this.#view = { ...this.#view, ...changes };
    this.#render();
  }

  #render() {
    const draft = this.#draft;
    const { tab, side, check } = this.#view;
    const rows = listRows(draft);
    const hidden = draft.listNames("hidden").filter((name) => !rows.includes(name));
    /** @type {[HTMLInputElement | HTMLTextAreaElement, string][]} */
    const fields = [
      [this.#title, draft.title],
      [this.#markdown, draft.markdown],
      [this.#hiddenTests, hidden.join(", ")],
    ];
    for (const [field, text] of fields)
      if (!field.matches(":focus") && field.value !== text) field.value = text;
    this.#title.placeholder = draft.state.folderName;
    this.#trial.hidden = !draft.state.origin;
    this.#state.textContent = describeSaving(draft);
    this.#state.className = draft.saver.failure || draft.saver.isCopy ? "warn" : "muted";

    markTab(this.#tabs, tab);
    this.#hint.textContent = TABS[tab][1];
    this.#markdown.hidden = tab !== "statement";
    this.#rows.element.hidden = tab !== "rows";
    this.#points.element.hidden = tab !== "points";
    this.#code.element.hidden = ["statement", "rows", "points"].includes(tab);
    this.#code.element.dataset.part = tab;
    this.#hiddenField.hidden = tab !== "junit" && tab !== "rows";
    const hasSources = (tab === "starter" || tab === "other") && draft.list(tab).some(isSource);
    this.#toSolution.hidden = !hasSources;
    this.#renderGiven();

    markTab(this.#sideTabs, side);
    this.#preview.hidden = side !== "preview";
    this.#report.hidden = side !== "report";
    this.#outdated.hidden = check.kind !== "passed" || check.edits === draft.edits;
    if (check !== this.#drawn.check) this.#report.replaceChildren(this.#outdated, ...this.#drawCheck(check));
    // A reload must open this draft, also after it has got another key.
    if (draft.key !== this.#drawn.key && history.state?.edit === this.#drawn.key)
      history.replaceState({ ...history.state, edit: draft.key }, "");
    this.#drawn = { key: draft.key, check };
  }

  /** A pattern of `show` matches a path, a folder above it, or a name. Only YAML can change such a pattern. */
  #renderGiven() {
    const path = this.#code.active;
    const parts = path.split("/");
    const names = [...parts.map((_, at) => parts.slice(0, at + 1).join("/")), baseName(path)];
    const patterns = this.#draft
      .listNames("show")
      .filter((each) => names.some((name) => matches(each, name)));
    const isOffered = this.#view.tab === "other" || (this.#view.tab === "starter" && patterns.length > 0);
    this.#givenField.hidden = !isOffered || ["", this.#draft.state.settingsFile].includes(path);
    this.#isGiven.checked = patterns.length > 0;
    this.#isGiven.disabled = patterns.some((each) => each !== escapePattern(path));
    this.#givenField.title = this.#isGiven.disabled ? `assignment.yml has show: ${patterns.join(", ")}` : "";
  }

  /** @type {(paths: string[], isGiven: boolean) => void} */
  #give(paths, isGiven) {
    const patterns = paths.map(escapePattern);
    const others = this.#draft.listNames("show").filter((each) => !patterns.includes(each));
    setNames(this.#draft, "show", isGiven ? [...others, ...patterns] : others);
    this.#writeSettings().catch(this.#showError);
  }

  /** @param {Check} check */
  #drawCheck(check) {
    if (check.kind === "passed") return drawReport(check.result);
    if (check.kind === "running")
      return [drawState("Checking", "Your solution runs with all tests.", "busy")];
    const text = "Check runs your solution. It shows the expected outputs, and what students get.";
    return [
      check.kind === "failed" ? this.#drawRefusal(check.error) : drawState("Not checked yet", text, ""),
    ];
  }

  /** @param {unknown} error */
  #drawRefusal(error) {
    /** @type {(title: string, ...content: HTMLElement[]) => HTMLElement} */
    const draw = (title, ...content) =>
      el("div", { id: "refusal" }, el("h2", { class: "bad" }, title), ...content);
    if (error instanceof GatewayError && error.doubts.length) {
      const { fields, read } = askDoubts(error.doubts);
      const apply = () => this.#work(() => this.#answer(read()));
      const action = button({ class: "primary" }, apply, "Apply and check again");
      return draw(`Decide ${count(error.doubts.length, "doubt")} before you publish`, ...fields, action);
    }
    const text = el("pre", {}, formatError(error));
    if (!(error instanceof Conflict)) return draw("Not ready to publish", text);
    /** These leave the conflict as it is.
     * @type {(label: string, action: () => Promise<unknown>) => HTMLElement} */
    const drawStep = (label, action) => button({}, () => action().catch(this.#showError), label);
    const actions = el(
      "p",
      { class: "choices" },
      drawStep("Compare", () => this.#compare()),
      drawStep("Download mine", () => this.#download()),
      drawStep("Discard mine…", () => this.#discard()),
      button({}, () => this.#work(() => this.#publish(error.revision)), "Publish mine anyway…"),
    );
    return draw("Somebody else has changed this exercise", text, actions);
  }

  /** @param {unknown} error */
  #showError = (error) => this.#notice.show(formatError(error), { error: true });

  /** @type {(check: Check, announcement?: string) => void} */
  #showCheck(check, announcement) {
    this.#update({ check, side: "report" });
    if (check.kind !== "running") this.#report.scrollIntoView({ block: "nearest" });
    const refusal = [...this.#report.querySelectorAll("#refusal > :is(h2, pre)")];
    announce(this.#report, announcement ?? refusal.map(({ textContent }) => textContent).join(". "));
  }

  /** The fields and the text of assignment.yml must agree before the teacher goes from one to the other.
   * @param {Tab} tab */
  async #select(tab) {
    this.#code.leave();
    this.#notice.clear();
    if ([tab, this.#view.tab].includes("other")) {
      try {
        await this.#draft.settle();
      } catch (error) {
        this.#showError(error);
        if (tab !== "other" || !hasStatus(error, 422)) return;
        this.#draft.dropRefusedChanges(); // the teacher has to edit the text
      }
    }
    if (this.#view.tab === "other" && tab !== "other") await this.#draft.findRoles();
    this.#update({ tab });
    this.#fillEditor();
  }

  /** Give the editor of the open tab the draft's content, after something else has changed that. */
  #fillEditor() {
    const { tab, tests } = this.#view;
    if (tab === "rows") this.#rows.show();
    else if (tab === "points") this.#points.show(tests);
    else if (tab !== "statement") this.#code.show(tab);
    this.#renderGiven();
  }

  /** Each request takes one of the gateway's few readers, so they are sent one at a time. */
  #drawPreview() {
    clearTimeout(this.#previewTimer);
    this.#previewing = this.#previewing.catch(() => {}).then(() => this.#fetchPreview());
    return this.#previewing;
  }

  async #fetchPreview() {
    const draft = this.#draft;
    const body = { markdown: draft.markdown, paths: draft.state.files.map(({ name }) => name) };
    const request = JSON.stringify(body);
    if (request !== this.#rendered?.request) {
      const preview = await this.#owner.gateway.call("POST", "v1/authoring/statements", body);
      this.#rendered = { request, preview };
    }
    const { html, warnings } = this.#rendered.preview;
    if (body.markdown !== draft.markdown || this.#isDiscarded) return;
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

  /** Bring all edits into the folder. The preview compares the heading with the title, and may set the title. */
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
    if (isChanged && this.#view.tab === "other") this.#fillEditor();
  }

  /** Do one task at a time, and show why it has failed.
   * @param {() => Promise<unknown>} task */
  async #work(task) {
    if (this.#isWorking) return;
    this.#isWorking = true;
    this.#notice.clear();
    await task().catch((error) => this.#showCheck({ kind: "failed", error }));
    this.#isWorking = false;
  }

  /** @param {Answer[]} answers */
  async #answer(answers) {
    this.#code.leave();
    if (answers.length) await this.#draft.answer(answers);
    await this.#draft.settle();
    this.#fillEditor();
    await this.#check();
  }

  /**
   * @param {string} [replaced] the revision of another's version that the teacher wants to replace
   * @param {import("./part-questions.js").PartNames} [answers] about marked parts
   */
  async #check(replaced, answers) {
    const draft = this.#draft;
    const emptyCall = findEmptyCall(draft);
    if (emptyCall)
      throw new Error(`the row “${emptyCall}” under Inputs and calls is empty: fill or remove it`);
    this.#showCheck({ kind: "running" }, "Checking.");
    await this.#settle();
    const [edits, origin] = [draft.edits, draft.state.origin];
    const result = await this.#publisher.check(replaced, omitIfEmpty({ ...draft.partNames, ...answers }));
    const { report } = result;
    this.#offerWithheld(report);
    if (origin && !draft.state.origin)
      this.#notice.show(`${origin.name} was deleted. Publish makes a new exercise.`);
    this.#update({ tests: report.tests });
    const summary = `Ready to publish: ${summarizeReport(report)}. ${mentionWarnings(report)}`;
    this.#showCheck({ kind: "passed", result, edits }, summary);
    this.#adoptRoles(report.roles);
  }

  /** Students do not get a class of the starter code that neither the solution nor the other starter code has.
   * @param {CheckReport} report */
  #offerWithheld({ files }) {
    const given = new Set(files.map(({ name }) => baseName(name)));
    const paths = this.#draft
      .list("starter")
      .filter(isSource)
      .map(({ name }) => name)
      .filter((path) => !given.has(baseName(path)));
    const text = `Students do not get ${listNames(paths.map(baseName))} of the starter code.`;
    if (paths.length)
      this.#notice.show(text, { action: ["Give to students", () => this.#give(paths, true)] });
  }

  /** A folder that was no assignment at first gets its roles now.
   * @param {CheckReport["roles"]} roles */
  #adoptRoles(roles) {
    const { tab } = this.#view;
    if (tab === "other") return; // the open file would vanish
    const countFiles = () => (tab === "points" ? 0 : this.#draft.list(tab).length);
    const before = countFiles();
    this.#code.leave();
    this.#draft.assignRoles(roles);
    const showsTests = tab === "points" && !this.#points.element.matches(":focus-within");
    if (showsTests || before !== countFiles()) this.#fillEditor();
  }

  /** Return the result of the last check, if the folder has not changed since. */
  get #checked() {
    const { check } = this.#view;
    return check.kind === "passed" && check.edits === this.#draft.edits ? check.result : null;
  }

  /** @param {string} [replaced] as for `#check`. It holds only for this click, so Cancel leaves the guard on */
  async #publish(replaced) {
    const draft = this.#draft;
    this.#code.leave();
    // Students may have worked since the check of a new version, and its preview has their grades.
    if (draft.state.origin || !this.#checked) await this.#check(replaced);
    const parts = await this.#settleParts(replaced);
    const checked = this.#checked;
    if (!parts || !checked || !this.#report.isConnected) return;
    this.#update({ side: "report" });
    /** A conflict closes the dialog, which would cover its buttons.
     * @param {{name: string}} fields */
    const send = (fields) =>
      this.#publisher.publish({ ...fields, parts: omitIfEmpty(parts) }, replaced).catch((error) => {
        if (error instanceof Conflict) return error;
        throw error;
      });
    const published = await (draft.state.origin
      ? publishNextVersion(this.#owner, checked, send)
      : publishFirstVersion(this.#owner, checked, send, String(draft.state.values.name ?? "")));
    if (published instanceof Conflict) throw published;
    if (!published) return;
    const { exercise, revision } = published;
    await draft.finish({ id: exercise.id, name: exercise.name, revision });
    if (this.#view.tab === "points") this.#fillEditor(); // its rows remember the published names of the parts
    if (this.#report.isConnected) this.#owner.show(draft, this);
    showLinks(this.#owner, exercise, `${exercise.title} is published`);
  }

  /** Return the `parts` of a publication; null if the teacher cancels. Only a dialog confirms a removal.
   * @param {string} [replaced] */
  async #settleParts(replaced) {
    const renamed = Object.entries(this.#draft.partNames).filter(([, name]) => name !== null);
    const unsettled =
      this.#checked?.exercise.changed_parts?.filter(({ new_name }) => new_name === null) ?? [];
    const isAsked = unsettled.length > 0 && this.#report.isConnected;
    const answers = isAsked ? await askAboutParts(this.#owner.page.root, unsettled) : {};
    if (answers && isAsked) await this.#check(replaced, answers); // the preview depends on the answers
    return answers && { ...Object.fromEntries(renamed), ...answers };
  }

  async #compare() {
    await this.#writeSettings();
    const [theirs, mine] = await this.#publisher.fetchBothVersions();
    const legend = "Green lines are only in your version, and red ones only in the published version.";
    this.#comparison ??= new Comparison(this.#owner.page.root, legend);
    this.#comparison.show("your version", theirs, mine);
  }

  #tryPublished() {
    if (this.#draft.isUnfinished)
      this.#notice.show("The trial shows the published version, without your changes.");
    this.#owner.tryExercise(this.#draft.state.origin?.id ?? "");
  }

  /** @returns {[string, () => unknown][]} */
  #listFileActions() {
    const { tab } = this.#view;
    const isRemovable = (tab === "starter" || tab === "junit") && this.#draft.list(tab).length > 0;
    /** @type {[string, () => unknown]} */
    const removal = [`Remove all of “${TABS[tab][0]}”`, () => this.#code.removeAll()];
    return [
      ["Download as a zip file", () => this.#download().catch(this.#showError)],
      ["Add images or data…", () => this.#addFiles()],
      ...(isRemovable ? [removal] : []),
      ["Open other files…", () => this.#discard(true).catch(this.#showError)],
      ["Discard the changes…", () => this.#discard().catch(this.#showError)],
    ];
  }

  #addFiles() {
    const input = el("input", { type: "file", multiple: true });
    const add = async () => {
      this.#code.leave();
      const files = [...(input.files ?? [])];
      await this.#draft.add(files, this.#owner.limits.bytes_max);
      this.#fillEditor();
      await this.#drawPreview();
      const names = files.map(({ name }) => name);
      const text = `Added to the other files: ${names.join(", ")}. ${describeConverted(this.#draft.converted)}`;
      this.#notice.show(text, { action: ["Give to students", () => this.#give(names, true)] });
    };
    input.addEventListener("change", () => add().catch(this.#showError));
    input.click();
  }

  async #download() {
    await this.#writeSettings();
    const { folder } = this.#draft;
    const options = { body: { folder }, accept: "application/zip" };
    const response = await this.#owner.gateway.send("v1/authoring/archives", options);
    download(`${folder.name}.zip`, await response.blob());
  }

  async #discard(opensOther = false) {
    const { root } = this.#owner.page;
    const text = "What you have not published or downloaded will be lost.";
    if (this.#draft.isUnfinished && !(await confirm(root, "Discard the changes?", text, "Discard"))) return;
    this.#code.leave();
    this.#isDiscarded = true; // a late preview would set the title, and so save the draft again
    await this.#owner.discard(this.#draft, opensOther).catch((error) => {
      this.#isDiscarded = false;
      this.#draft.changed(); // its last edits may not be saved
      throw error;
    });
  }
}
