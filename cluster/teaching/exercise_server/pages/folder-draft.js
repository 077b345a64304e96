// An assignment's folder while it is edited. The gateway says what each file is for, and changes assignment.yml.

import { convertData } from "./disk.js";
import { createDraftKey, FolderSaver, fetchSaved } from "./folder-saver.js";
import { formatSize, keepBytes } from "./text.js";

/** @typedef {"statement" | "solution" | "starter" | "rows" | "junit" | "other"} Part */
/** @typedef {ProjectFile & {part: Part}} FolderFile */
/** The exercise that a draft corrects. `revision` names the version from which the editing began.
 * @typedef {{id: string, name: string, revision: string}} Origin */
/**
 * @typedef {object} DraftState
 * @property {Origin | null} origin
 * @property {string} folderName
 * @property {FolderFile[]} files
 * @property {FolderFile[]} [deleted] those that the teacher can restore
 * @property {string} settingsFile
 * @property {Record<string, any>} values the keys of assignment.yml
 * @property {Record<string, unknown>} changes those that are not in the file's text yet
 * @property {string | null} parsed the text from which `values` come
 * @property {Record<string, string | null>} [partNames] the new names of the parts that the fields have renamed, by
 *   their published names; null for a removed part
 * @property {string[]} [earlierClasses] those of the solution before the edits that the other files have yet to follow
 * @property {string | null} heading the statement's first one; null before the first preview
 */

/** The key of the screen that begins an exercise. */
export const NEW = "new";

const CASE = "input/output";

/** @type {Record<string, Part>} */
const PARTS = {
  solution: "solution",
  student: "starter",
  provided: "starter",
  fallback: "starter",
  undecided: "starter",
  test: "junit",
};

/** A statement's first line, if it is the heading of the whole text. */
const HEADING = /^(\s*)(?:#[ \t].*|.+\r?\n=+[ \t]*$)/m;

/** Characters of a deleted file that a draft keeps. A larger or binary one has come from the teacher's disk. */
const DELETED_MAX = 100_000;

const resetSettings = () => ({ values: {}, changes: {}, parsed: null });

/** Return a file of the disk with its exact bytes.
 * @type {(name: string, content?: Blob) => Promise<ProjectFile>} */
export async function readFile(name, content = new Blob()) {
  return keepBytes(name, new Uint8Array(await content.arrayBuffer()));
}

/** Return a folder as the gateway takes it.
 * @type {(name: string, files: ProjectFile[]) => {name: string, files: object, files_base64: object}} */
export function encodeFolder(name, files) {
  const sorted = files.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  const texts = sorted.flatMap((file) => (file.base64 === undefined ? [[file.name, file.text]] : []));
  const others = sorted.flatMap((file) => (file.base64 === undefined ? [] : [[file.name, file.base64]]));
  return { name, files: Object.fromEntries(texts), files_base64: Object.fromEntries(others) };
}

/** @type {(folder: Omit<OpenedFolder["folder"], "name">) => ProjectFile[]} */
export const decodeFolder = ({ files = {}, files_base64: others = {} }) => [
  ...Object.entries(files).map(([name, text]) => ({ name, text })),
  ...Object.entries(others).map(([name, base64]) => ({ name, text: "", base64 })),
];

/** Only its own methods change `state`. Dispatches `change` after each edit, and after each try to save. */
export class FolderDraft extends EventTarget {
  /** Counts the edits. */
  edits = 0;
  /** The files from the disk that were last read as Windows-1252.
   * @type {string[]} */
  converted = [];
  #gateway;
  /** @type {Promise<unknown>} */
  #settling = Promise.resolve();

  /**
   * @param {TeacherGateway} gateway
   * @param {DraftState} state
   * @param {{key: string, revision: string}} [stored] where the gateway keeps it
   */
  constructor(gateway, state, stored = { key: state.origin?.id ?? createDraftKey(), revision: "" }) {
    super();
    this.#gateway = gateway;
    this.state = state;
    /** Whether it has work that is not published. */
    this.isUnfinished = Boolean(stored.revision);
    const read = () => ({
      title: [...(this.title || state.folderName).replace(/\p{Cc}|\p{Cs}/gu, " ")].slice(0, 100).join(""),
      content: JSON.stringify(state),
    });
    this.saver = new FolderSaver(gateway, stored, read, () => this.dispatchEvent(new Event("change")));
  }

  /** @type {(gateway: TeacherGateway, opened: OpenedFolder, origin: Origin | null) => FolderDraft} */
  static open(gateway, { folder, settings_file, statement_file, roles }, origin) {
    /** @type {FolderFile[]} */
    const files = decodeFolder(folder).map((file) => ({
      ...file,
      part: file.name === statement_file && !("base64" in file) ? "statement" : "other",
    }));
    const settingsFile = settings_file || "assignment.yml";
    const state = { origin, folderName: folder.name, files, settingsFile };
    const draft = new FolderDraft(gateway, { ...state, ...resetSettings(), heading: null });
    draft.assignRoles(roles);
    return draft;
  }

  /** @type {(gateway: TeacherGateway, key: string) => Promise<FolderDraft>} */
  static async restore(gateway, key) {
    const { revision, content } = await fetchSaved(gateway, key);
    return new FolderDraft(gateway, JSON.parse(content), { key, revision });
  }

  get key() {
    return this.saver.key;
  }

  get markdown() {
    return this.list("statement")[0]?.text ?? "";
  }

  set markdown(text) {
    this.write(this.list("statement")[0]?.name ?? "README.md", text, "statement");
  }

  get title() {
    return String(this.state.values.title ?? "");
  }

  /** The folder as the gateway takes it. Call `settle` first. */
  get folder() {
    return encodeFolder(this.state.folderName, this.state.files);
  }

  /** @param {string} name */
  find(name) {
    return this.state.files.find((file) => file.name === name);
  }

  /** @param {Part} part */
  list(part) {
    return this.state.files.filter((file) => file.part === part);
  }

  /** Return a setting that is one name or a list of names.
   * @type {(key: string) => string[]} */
  listNames(key) {
    return [this.state.values[key] ?? []].flat().map(String);
  }

  /** Sort the files into the parts of the screen. Only the inputs of the top folder are rows.
   * @param {OpenedFolder["roles"]} roles */
  assignRoles(roles) {
    const byPath = new Map(roles.map(({ path, role }) => [path, role]));
    /** @param {string} name */
    const isText = (name) => this.find(name)?.base64 === undefined;
    // A file such as 1.ans may be the output of 1.in, whose row would claim that the solution's output counts.
    const hasOtherNames = roles.some(({ path, role }) => role === CASE && !/\.(?:in|out)$/.test(path));
    /** @param {string} stem */
    const isRow = (stem) =>
      byPath.has(`${stem}.in`) &&
      (byPath.has(`${stem}.out`) || !hasOtherNames) &&
      isText(`${stem}.in`) &&
      isText(`${stem}.out`);
    for (const file of this.state.files) {
      const role = byPath.get(file.name);
      const stem = /^([^/]+)\.(?:in|out)$/.exec(file.name)?.[1];
      if (role && file.part === "other")
        file.part = role === CASE && stem && isRow(stem) ? "rows" : (PARTS[role] ?? "other");
    }
  }

  /** Sort Java files that have no role, as in a folder that lacked its solution. If that fails, Check says why. */
  async findRoles() {
    if (!this.list("other").some(({ name }) => name.endsWith(".java"))) return;
    const opened = await this.#gateway
      .call("POST", "v1/authoring/folders", { folder: this.folder })
      .catch(() => null);
    this.assignRoles(opened?.roles ?? []);
  }

  /** Set the text of a file; null removes the file.
   * @type {(name: string, text: string | null, part: Part) => void} */
  write(name, text, part) {
    const file = this.find(name);
    if (text === null) this.state.files = this.state.files.filter((other) => other !== file);
    else if (file) file.text = text;
    else this.state.files.push({ name, text, part });
    this.changed();
  }

  /** Replace some files by others, which may be in another part.
   * @type {(old: FolderFile[], added: FolderFile[]) => void} */
  replace(old, added) {
    if (JSON.stringify(added) === JSON.stringify(old)) return;
    const removed = new Set(old);
    this.state.files = [...this.state.files.filter((file) => !removed.has(file)), ...added];
    this.changed();
  }

  /** @type {(part: Part, files: ProjectFile[]) => void} */
  setDeleted(part, files) {
    const kept = files.filter(({ text, base64 }) => !base64 && text.length <= DELETED_MAX);
    const others = this.state.deleted?.filter((file) => file.part !== part) ?? [];
    this.state.deleted = [...others, ...kept.map((file) => ({ ...file, part }))];
  }

  /** Add files of the disk to the top folder.
   * @type {(files: File[], bytesMax: number) => Promise<void>} */
  async add(files, bytesMax) {
    const taken = files.find(({ name }) => this.find(name));
    if (taken) throw new Error(`there already is a file ${taken.name}. Delete or rename it first`);
    if (files.reduce((sum, { size }) => sum + size, 0) > bytesMax)
      throw new Error(`an exercise from this page has at most ${formatSize(bytesMax)}`);
    for (const file of files) this.state.files.push({ ...(await readFile(file.name, file)), part: "other" });
    this.convert(this.state.files.slice(-files.length));
    this.changed();
  }

  /** Make tables and texts from the disk readable for Java.
   * @param {FolderFile[]} old */
  convert(old) {
    const { files, converted } = convertData(old, this.state.files);
    this.converted = converted;
    this.replace(
      old,
      files.map((file, at) => ({ ...file, part: old[at].part })),
    );
  }

  /** Set a key of assignment.yml; null removes the key.
   * @type {(key: string, value: unknown) => void} */
  set(key, value) {
    if (JSON.stringify(value) === JSON.stringify(this.state.values[key] ?? null)) return;
    this.state.values[key] = this.state.changes[key] = value;
    this.changed();
  }

  /** The renames and removals of marked parts, without those that an edit of assignment.yml's text has outdated. */
  get partNames() {
    const parts = Object.keys(this.state.values.manual ?? {});
    const entries = Object.entries(this.state.partNames ?? {});
    const isTaken = new Set(entries.map(([, name]) => name));
    return Object.fromEntries(
      entries.filter(([old, name]) =>
        name === null ? !parts.includes(old) || isTaken.has(old) : parts.includes(name),
      ),
    );
  }

  /** Swapping two names may leave assignment.yml as it was, so this is an edit of its own.
   * @param {Record<string, string | null>} names */
  setPartNames(names) {
    if (JSON.stringify(names) === JSON.stringify(this.state.partNames ?? {})) return;
    this.state.partNames = names;
    this.changed();
  }

  /** @param {string[]} [classes] */
  setEarlierClasses(classes) {
    this.state.earlierClasses = classes;
  }

  /** Set the title. A heading that has been the title follows it, or students would see both.
   * @param {string} title */
  setTitle(title) {
    const { markdown, state } = this;
    const match = HEADING.exec(markdown);
    if (title && match?.index === 0 && [state.heading, ""].includes(this.title)) {
      state.heading = title;
      const escaped = title.replace(/[\\`*_<[&#$~]/g, "\\$&");
      this.markdown = `${match[1]}# ${escaped}${markdown.slice(match[0].length)}`;
    }
    this.set("title", title || null);
  }

  /** Let the title follow the statement's first heading, unless the teacher has chosen another title.
   * @param {string} heading */
  followHeading(heading) {
    // Merely opening a published exercise changes nothing.
    const previous = this.state.heading ?? (this.isUnfinished ? "" : heading);
    if (!heading) return;
    this.state.heading = heading;
    if (heading !== previous && [previous, ""].includes(this.title)) this.set("title", heading);
  }

  /** Bring the text of assignment.yml and its values into agreement. Throws `GatewayError`. */
  settle() {
    const settled = this.#settling.then(() => this.#exchangeSettings());
    this.#settling = settled.catch(() => {});
    return settled;
  }

  /** Write answers to doubts into assignment.yml. Throws `GatewayError`.
   * @param {Answer[]} answers */
  async answer(answers) {
    await this.settle();
    const { settingsFile } = this.state;
    const body = { text: this.find(settingsFile)?.text ?? "", answers };
    /** @type {SettingsText} */
    const { text } = await this.#gateway.call("POST", "v1/authoring/settings", body);
    this.write(settingsFile, text, "other");
  }

  /** Drop the changes that a valid text has refused. Otherwise they wait until the text is repaired. */
  dropRefusedChanges() {
    const { settingsFile, parsed } = this.state;
    if ((this.find(settingsFile)?.text ?? "") === parsed) Object.assign(this.state, resetSettings());
  }

  async #exchangeSettings() {
    const { state } = this;
    const readText = () => this.find(state.settingsFile)?.text ?? "";
    while (readText() !== state.parsed || Object.keys(state.changes).length) {
      const text = readText();
      // An edited text is read by itself first, so that `parsed` tells whether a refusal is the text's fault.
      const changes = text === state.parsed ? { ...state.changes } : {};
      if (this.find(state.settingsFile)?.base64 !== undefined) {
        if (!Object.keys(state.changes).length) return;
        Object.assign(state, resetSettings());
        throw new Error(`${state.settingsFile} is not UTF-8, so the page can't change it. Save it as UTF-8`);
      }
      /** @type {SettingsText} */
      const result = await this.#gateway.call("POST", "v1/authoring/settings", { text, changes });
      if (readText() !== text) continue;
      for (const key of Object.keys(changes))
        if (state.changes[key] === changes[key]) delete state.changes[key];
      const { title } = this;
      state.values = { ...result.values, ...state.changes };
      if (this.isUnfinished && this.title !== title) this.#keep(); // the start page shows the saved title
      state.parsed = result.text;
      if (result.text !== text) this.write(state.settingsFile, result.text, "other");
    }
  }

  /** @param {Origin | null} origin */
  setOrigin(origin) {
    this.state.origin = origin;
    if (this.isUnfinished || !origin) this.#keep();
  }

  changed() {
    this.edits += 1;
    this.#keep();
  }

  #keep() {
    this.isUnfinished = true;
    this.saver.schedule();
    this.dispatchEvent(new Event("change"));
  }

  /** Go on from the version that the draft has become. If the gateway keeps the draft, the start page lists it.
   * @param {Origin} origin */
  async finish(origin) {
    this.isUnfinished = false;
    this.state.origin = origin;
    this.state.partNames = {};
    await this.saver.remove(origin.id).catch(() => {});
    this.dispatchEvent(new Event("change"));
  }
}
