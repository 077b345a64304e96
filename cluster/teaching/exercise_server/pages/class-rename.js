// Lets a draft follow its solution's class. If a teacher pastes `Largest` over the template's `Sum`, the starter
// code, the tests and the settings get the name `Largest` too.

import { codeOf, findIdentifier, publicTypes } from "./java-text.js";
import { baseName, isSource } from "./project.js";

/** @typedef {import("./folder-draft.js").FolderDraft} FolderDraft */

const DECLARATION = /\b(?:class|interface|enum|record)\s/g;

/** The settings whose texts are Java: names of classes, or calls. */
const CODE_KEYS = ["calls", "main_class", "call"];
/** The settings whose texts are neither code nor paths. */
const TEXT_KEYS = ["title", "name", "args", "stdin", "expected", "prompts", "message"];

/** @param {string} text */
const listTopLevelTypes = (text) => publicTypes(codeOf(text).replace(DECLARATION, "public $&"));

/** Return the class that a source is about: the public class, else the class with `main`, else the first.
 * @param {string} text */
function findChiefClass(text) {
  const types = listTopLevelTypes(text);
  const beforeMain = /^[\s\S]*?\bvoid\s+main\s*\(/.exec(codeOf(text))?.[0] ?? "";
  return publicTypes(text)[0] ?? listTopLevelTypes(beforeMain).at(-1) ?? types[0];
}

/** List the chief class of each file of the solution.
 * @param {FolderDraft} draft */
export const listSolutionClasses = (draft) =>
  draft
    .list("solution")
    .filter(isSource)
    .flatMap(({ text }) => findChiefClass(text) ?? []);

/** @type {(files: ProjectFile[], name: string) => boolean} */
const declares = (files, name) => files.some(({ text }) => listTopLevelTypes(text).includes(name));

/** @type {(code: string, old: string, name: string) => string} */
const renameInCode = (code, old, name) =>
  findIdentifier(code, old).reduceRight(
    (text, at) => text.slice(0, at) + name + text.slice(at + old.length),
    code,
  );

/** Return a setting's value with `change` applied to each text. `change` also gets the nearest key with a meaning.
 * @type {(value: unknown, key: string, change: (text: string, key: string) => string) => unknown} */
function mapTexts(value, key, change) {
  if (typeof value === "string") return change(value, key);
  if (Array.isArray(value)) return value.map((each) => mapTexts(each, key, change));
  if (!value || typeof value !== "object") return value;
  // Below `main_class`, the keys are names of tests.
  const entries = Object.entries(value).map(([inner, each]) => [
    inner,
    mapTexts(each, CODE_KEYS.includes(key) ? key : inner, change),
  ]);
  return Object.fromEntries(entries);
}

/** If exactly one class of the solution has got another name, use that name everywhere.
 * Return the old and the new name if that has changed the draft.
 * @type {(draft: FolderDraft, earlierClasses: string[]) => [string, string] | null} */
export function followSolution(draft, earlierClasses) {
  const classes = listSolutionClasses(draft);
  const gone = earlierClasses.filter((each) => !classes.includes(each));
  const added = classes.filter((each) => !earlierClasses.includes(each));
  if (gone.length !== 1 || added.length !== 1) return null;
  const [old, name] = [gone[0], added[0]];
  const solution = draft.list("solution").filter(isSource);
  const others = [...draft.list("starter"), ...draft.list("junit")].filter(isSource);
  // If both classes exist, the teacher has not renamed one to the other.
  if (declares(solution, old) || (declares(others, old) && declares(others, name))) return null;

  const edits = draft.edits;
  /** @param {string} path */
  const renamePath = (path) =>
    baseName(path) === `${old}.java` ? `${path.slice(0, -baseName(path).length)}${name}.java` : path;
  for (const file of [...solution, ...others]) {
    const path = draft.find(renamePath(file.name)) ? file.name : renamePath(file.name);
    // The pasted file is as the teacher wants it, even if it uses the old name for something else.
    const text =
      solution.includes(file) && declares([file], name) ? file.text : renameInCode(file.text, old, name);
    draft.replace([file], [{ ...file, name: path, text }]);
  }
  /** @type {(text: string, key: string) => string} */
  const renameInSetting = (text, key) => {
    if (CODE_KEYS.includes(key)) return renameInCode(text, old, name);
    return TEXT_KEYS.includes(key) ? text : renamePath(text);
  };
  for (const [key, value] of Object.entries(draft.state.values))
    draft.set(key, mapTexts(value, key, renameInSetting));
  return draft.edits === edits ? null : [old, name];
}
