// The first step of an exercise: a template, or a folder or zip file from the teacher's computer.

import { Notice } from "./dialogs.js";
import { button, el } from "./dom.js";
import { encodeFolder, FolderDraft, readFile } from "./folder-draft.js";
import { formatError } from "./grade-notes.js";
import { encodeBlob, formatSize } from "./text.js";

/** A file with its path, or without `file` an empty folder.
 * @typedef {{name: string, file?: File}} Picked */

/** @type {Record<string, string[]>} */
const TEMPLATES = {
  output: [
    "Input and output",
    "Students write a program. It must print the same as your solution.",
    "3 4 5  →  12",
  ],
  calls: [
    "Method calls",
    "Students write methods. They must return the same as yours.",
    'countVowels("banana")',
  ],
  junit: ["JUnit tests", "Students write a class. Your JUnit tests check it.", "assertEquals(1, value())"],
};

/** What `publish --keep-files` leaves out too. */
const OMITTED = /(?:^|\/)(?:\.git|\.venv|node_modules)(?:\/|$)/;

/** @param {AuthoringLimits} limits */
const describeLimits = ({ files_max, bytes_max }) =>
  `at most ${files_max.toLocaleString()} files and ${formatSize(bytes_max)}`;

/** Unlike the playground, keep hidden folders such as .github, and empty ones.
 * @type {(transfer: DataTransfer, limits: AuthoringLimits) => Promise<Picked[]>} */
async function listDropped(transfer, limits) {
  const queue = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!queue.some((entry) => entry.isDirectory))
    return [...transfer.files].map((file) => ({ name: file.name, file }));
  /** @type {Picked[]} */
  const picked = [];
  for (const entry of queue) {
    if (picked.length > limits.files_max) break;
    const name = entry.fullPath.slice(1);
    if (OMITTED.test(name)) continue;
    if (entry.isFile) {
      const source = /** @type {FileSystemFileEntry} */ (entry);
      picked.push({ name, file: await new Promise((resolve, reject) => source.file(resolve, reject)) });
      continue;
    }
    const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
    /** @type {() => Promise<FileSystemEntry[]>} */
    const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
    const length = queue.length;
    for (let batch = await next(); batch.length; batch = await next()) queue.push(...batch);
    if (queue.length === length) picked.push({ name: `${name}/` });
  }
  return picked;
}

/** Return the request that opens these files. Each file is sent as it is on the disk.
 * @type {(all: Picked[], limits: AuthoringLimits) => Promise<object>} */
async function describePicked(all, limits) {
  const picked = all.filter(({ name }) => !OMITTED.test(name));
  if (!picked.some(({ file }) => file)) throw new Error("there is no file in it");
  const size = picked.reduce((sum, { file }) => sum + (file?.size ?? 0), 0);
  if (picked.length > limits.files_max || size > limits.bytes_max)
    throw new Error(`an exercise from this page has ${describeLimits(limits)}`);
  const [first] = picked;
  if (picked.length === 1 && first.file && /^[^/]+\.zip$/i.test(first.name))
    return { archive: await encodeBlob(first.file), name: first.name.slice(0, -".zip".length) };
  const top = first.name.split("/")[0];
  const root = picked.every(({ name }) => name.startsWith(`${top}/`)) ? `${top}/` : "";
  const files = await Promise.all(picked.map(({ name, file }) => readFile(name.slice(root.length), file)));
  return { folder: encodeFolder(root ? top : "exercise", files) };
}

export class FolderChoiceScreen {
  busy = false;
  /** The patterns of `publish --show`, which the folder may not state.
   * @type {readonly string[]} */
  shown = [];
  #owner;
  #origin;
  #isOpening = false;
  #notice = new Notice();
  #heading = el("h2", { tabindex: -1 });

  /**
   * @param {import("./owner.js").Owner} owner
   * @param {import("./folder-draft.js").Origin | null} origin
   * @param {string} reason why an exercise needs other files
   */
  constructor(owner, origin, reason = "") {
    this.#owner = owner;
    this.#origin = origin;
    this.title = origin ? `Edit ${origin.name}` : "New exercise";
    this.#heading.textContent = origin ? "Open the exercise's files" : "How do you want to test?";
    const text =
      reason || "Each template is a small exercise that already works. You can mix the kinds of tests later.";
    const templates = origin ? [] : owner.limits.templates.map((kind) => this.#drawTemplate(kind));
    const content = [
      this.#heading,
      el("p", { class: "muted" }, text),
      el("div", { id: "templates" }, ...templates),
    ];
    const sheet = el("div", { class: "sheet" }, el("div", {}, ...content, this.#drawDropZone()));
    sheet.addEventListener("dragover", (event) => event.preventDefault());
    sheet.addEventListener("drop", (event) => {
      event.preventDefault();
      if (event.dataTransfer) this.#openPicked(listDropped(event.dataTransfer, owner.limits));
    });
    this.parts = [el("div", { id: "toolbar" }, owner.drawBackButton()), this.#notice.element, sheet];
  }

  async load() {}

  focus() {
    this.#heading.focus();
  }

  /** @param {string} kind */
  #drawTemplate(kind) {
    const [name, text, example] = TEMPLATES[kind] ?? [kind, "", ""];
    const open = () => this.#open(async () => ({ template: kind }));
    return button({}, open, el("b", {}, name), el("span", { class: "muted" }, text), el("code", {}, example));
  }

  #drawDropZone() {
    const folder = el("input", { id: "folder-input", type: "file", webkitdirectory: true, hidden: true });
    const archive = el("input", { id: "zip-input", type: "file", accept: ".zip", hidden: true });
    for (const input of [folder, archive])
      input.addEventListener("change", () => {
        const picked = [...(input.files ?? [])].map((file) => ({
          name: file.webkitRelativePath || file.name,
          file,
        }));
        input.value = "";
        this.#openPicked(picked);
      });
    return el(
      "div",
      { id: "drop-zone" },
      el("b", {}, `${this.#origin ? "Drop" : "Or drop"} a folder or a zip file here`),
      el(
        "p",
        { class: "muted" },
        `Your tests and your solution, or a whole project: ${describeLimits(this.#owner.limits)}.`,
      ),
      button({}, () => folder.click(), "Choose a folder"),
      button({}, () => archive.click(), "Choose a zip file"),
      folder,
      archive,
    );
  }

  /** @param {Picked[] | Promise<Picked[]>} picked */
  #openPicked(picked) {
    this.#open(async () => describePicked(await picked, this.#owner.limits));
  }

  /** @param {() => Promise<object>} describe */
  async #open(describe) {
    if (this.#isOpening) return;
    this.#isOpening = true;
    this.#notice.show("Opening the files…");
    const { gateway } = this.#owner;
    try {
      const opened = await gateway.call("POST", "v1/authoring/folders", await describe());
      const draft = FolderDraft.open(gateway, opened, this.#origin);
      const isRead =
        this.shown.length &&
        (await draft.settle().then(
          () => true,
          () => false,
        ));
      if (!this.#heading.isConnected) return;
      if (isRead && !("show" in draft.state.values)) draft.set("show", this.shown);
      draft.convert(draft.list("other"));
      this.#owner.begin(draft, opened.errors);
    } catch (error) {
      this.#notice.show(formatError(error), { error: true });
    } finally {
      this.#isOpening = false;
    }
  }
}
