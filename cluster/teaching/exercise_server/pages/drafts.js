// A student's projects for one exercise, and their copy in the browser. Whatever was stored, they have the
// exercise's current locked files.

import { digest } from "./digest.js";
import { BLANK } from "./examples.js";
import { migrateOrigin } from "./exercise-migrations.js";
import { packageOf } from "./java-text.js";
import { baseName, isSource, parseProject } from "./project.js";
import { SavedProjects } from "./saved.js";

/** The parts of the students' page that work with a draft. `stored` is null if it could not be read.
 * @typedef {{gateway: import("./student.js").StudentGateway, playground: import("./playground.js").Playground, drafts: Drafts, stored: StoredDraft | null}} DraftParts */

/** @param {{name: string, text: string}} file */
const identify = ({ name, text }) => `${packageOf(text)}/${baseName(name)}`;

/** Return the texts of the student's own files, by their names.
 * @param {Project} project */
export const readOwnFiles = ({ files }) =>
  Object.fromEntries(files.filter(({ access }) => !access).map(({ name, text }) => [name, text]));

/** Return a text that is equal for projects with the same own files, arguments and input.
 * @param {Project} project */
export function computeRevision(project) {
  const files = Object.entries(readOwnFiles(project)).sort(([one], [other]) => (one < other ? -1 : 1));
  return digest(JSON.stringify([files, project.args, project.stdin]));
}

export class Drafts extends SavedProjects {
  /** Whether the browser has stored the current project. */
  isStored = false;
  /** The origin of the project in the editor. It is stored in one record with that project, as each tab has its own.
   * @type {DraftOrigin} */
  origin;
  #locked;
  #starter;
  #version;
  #link;
  #latestAttempt;

  /**
   * @param {{owner: string, practice: boolean}} link
   * @param {StudentView} view
   */
  constructor(link, { files, version, attempts }) {
    super(`:exercise:${link.owner}`);
    this.#link = link;
    this.#version = version;
    this.#latestAttempt = attempts.at(-1)?.number ?? 0;
    const texts = files.flatMap(({ name, text, locked }) => (text === null ? [] : [{ name, text, locked }]));
    this.#locked = texts.filter(({ locked }) => locked).map((file) => ({ ...file, access: "readonly" }));
    this.#starter = texts.filter(({ locked }) => !locked).map(({ name, text }) => ({ name, text }));
    this.original = this.complete({
      files: this.#starter.some(isSource) ? this.#starter : [...BLANK.files, ...this.#starter],
    });
    this.origin = {
      base: "",
      sent: [],
      attempt: this.#latestAttempt,
      version,
      starter: this.#digestStarter(),
    };
  }

  /** Return a project of the student's own files, and the locked ones.
   * @type {(project: Partial<Omit<Project, "files">> & {files: {name: string, text: string, access?: string}[]}) => Project} */
  complete(project) {
    const taken = new Set(this.#locked.map(({ name }) => name));
    const own = project.files.filter(({ name, access }) => !access && !taken.has(name));
    const active = project.active ?? own.find(isSource)?.name;
    const files = [...own, ...this.#locked];
    return parseProject({ ...project, active, files: files.length ? files : BLANK.files });
  }

  /** Return the project of an attempt. The editor takes no binary files.
   * @param {Attempt} attempt */
  fromAttempt({ submission }) {
    const files = Object.entries(submission?.files ?? {}).map(([name, text]) => ({ name, text }));
    // A project folder may have its copies of locked sources under other paths.
    const locked = new Set(this.#locked.filter(isSource).map(identify));
    return this.complete({ files: files.filter((file) => !locked.has(identify(file))) });
  }

  /** Return a sentence that says which files of an attempt `fromAttempt` leaves out; empty if there are none.
   * @param {Attempt} attempt */
  describeLeftOut(attempt) {
    const kept = new Set(this.fromAttempt(attempt).files.map(({ text }) => text.replaceAll("\r\n", "\n")));
    const changed = Object.entries(attempt.submission?.files ?? {})
      .filter(([, text]) => !kept.has(text.replaceAll("\r\n", "\n")))
      .map(([name]) => name);
    const binary = Object.keys(attempt.submission?.files_base64 ?? {});
    return [
      binary.length ? ` Files that are not UTF-8 were left out: ${binary.join(", ")}.` : "",
      changed.length ? ` This page does not use your version of ${changed.join(", ")}.` : "",
    ].join("");
  }

  /** @param {Draft} draft */
  fromDraft({ files, args, stdin }) {
    return this.complete({
      files: Object.entries(files).map(([name, text]) => ({ name, text })),
      args,
      stdin,
    });
  }

  load() {
    const project = super.load();
    if (!project) return null;
    this.isStored = true;
    const origin = migrateOrigin(JSON.parse(this.record ?? "{}"), this.#link.owner, this.#digestStarter());
    // After a restore, the numbers of lost attempts are used again.
    this.origin = { ...origin, attempt: Math.min(origin.attempt, this.#latestAttempt) };
    return this.complete(project);
  }

  /** Return whether the playground needs no warning: only a practice draft depends on the browser alone.
   * @param {Project} project */
  save(project) {
    const record = { ...project, origin: this.origin };
    this.isStored = super.save(record);
    return this.isStored || !this.#link.practice;
  }

  /** @param {Project} current */
  replaced(current) {
    return super.replaced(current).map((project) => ({ ...this.complete(project), time: project.time }));
  }

  /** List the starter files that a later version has added or changed, and that a project has in another form.
   * A file is `safe` to take if the student has not edited, renamed or deleted its previous form.
   * @param {Project} project */
  listStarterChanges(project) {
    const { version, starter: known } = this.origin;
    if (version >= this.#version) return []; // a tab from before a new version must not undo it
    return this.#starter.flatMap((file) => {
      const own = project.files.find(({ name }) => name === file.name);
      const [before, now] = [known[file.name], digestFile(file)];
      const present = own && digestFile(own);
      return before === now || present === now ? [] : [{ file, safe: present === before }];
    });
  }

  /** Record that a project has got this starter file, so that later edits of it raise no question.
   * @param {{name: string, text: string}} file */
  acceptStarterFile(file) {
    this.origin.starter = { ...this.origin.starter, [file.name]: digestFile(file) };
  }

  /** Record that the student has taken or declined all changes of the starter files. */
  acceptStarter() {
    if (this.origin.version < this.#version)
      Object.assign(this.origin, { version: this.#version, starter: this.#digestStarter() });
  }

  #digestStarter() {
    return Object.fromEntries(this.#starter.map((file) => [file.name, digestFile(file)]));
  }
}

/** The editor changes the line endings of a file.
 * @param {{text: string}} file */
function digestFile({ text }) {
  return digest(text.replace(/\r\n?/g, "\n"));
}
