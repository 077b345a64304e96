// A project: its files, its stored forms, and the requests that run it.

import {
  fileNameFor,
  findIdentifier,
  hasEntryPoint,
  hasMain,
  hasTests,
  importsJUnit,
  packageOf,
  publicTypes,
} from "./java-text.js";
import { inModule, isForTests, isIn, isLibrary, isStrayJar, makeLayout, onClassPath } from "./layout.js";
import { migrateProject } from "./migrations.js";
import { formatSize, fromBase64, offsetOf } from "./text.js";

export const FILES_MAX = 500;
export const BYTES_MAX = 8 * 2 ** 20;
const LARGEST_SHOWN = 3;
const RESOURCES = /^src\/(?:main|test)\/resources\//;

/** @param {{name: string}} file */
export const isSource = (file) => file.name.endsWith(".java");
/** @param {string} name */
export const baseName = (name) => name.slice(name.lastIndexOf("/") + 1);
/** @param {string} name */
export const stemOf = (name) => baseName(name).replace(/\.java$/, "");
/** @param {ProjectFile} file */
export const isTest = (file) => isSource(file) && hasTests(file.text);
/** @param {ProjectFile} file */
export const isVisible = (file) => file.access !== "hidden";

/** @param {ProjectFile} file */
export const bytesOf = (file) =>
  file.base64 === undefined ? new TextEncoder().encode(file.text) : fromBase64(file.base64);

/** @typedef {{name: string, size: number}} Sized */

/** @type {(files: ProjectFile[]) => Sized[]} */
export const measureFiles = (files) => files.map((file) => ({ name: file.name, size: bytesOf(file).length }));

/** @param {Sized[]} files */
export function describeLargest(files) {
  const largest = [...files].sort((first, second) => second.size - first.size).slice(0, LARGEST_SHOWN);
  return `The largest files: ${largest.map(({ name, size }) => `${name} (${formatSize(size)})`).join(", ")}`;
}

/** @type {(value: any) => ProjectFile} */
const parseFile = ({ name, text, base64, access }) => ({
  ...(base64 === undefined
    ? { name: String(name), text: isSource({ name }) ? String(text).replace(/\r\n?/g, "\n") : String(text) }
    : { name: String(name), text: "", base64: String(base64) }),
  ...(["readonly", "hidden"].includes(access) && { access }),
});

/** @type {(value: any) => FileVersion} */
const parseVersion = (value) => ({ ...parseFile(value), time: Number(value.time) || 0 });

/** Validate a stored or shared project.
 * @type {(value: any) => Project} */
export function parseProject(value) {
  /** @type {any[]} */
  const listed = migrateProject(value).files;
  if (!listed.length || listed.length > FILES_MAX) throw new Error(`a project has 1 to ${FILES_MAX} files`);
  const files = listed.map(parseFile);
  if (new Set(files.map((file) => file.name)).size < files.length)
    throw new Error("two files have the same name");
  const visible = files.filter(isVisible);
  if (!visible.length) throw new Error("all files are hidden");
  return {
    files,
    active: (visible.find((file) => file.name === value.active) ?? findStart(visible)).name,
    args: String(value.args ?? ""),
    stdin: String(value.stdin ?? ""),
    java: String(value.java ?? "").match(/^[0-9]{1,3}$/)?.[0] ?? "",
    ...(value.layout && { layout: makeLayout(value.layout) }),
    ...(value.deleted && { deleted: value.deleted.map(parseVersion) }),
  };
}

/** @param {ProjectFile[]} files */
const findStart = (files) =>
  files.find((file) => isSource(file) && hasMain(file.text)) ?? files.find(isSource) ?? files[0];

/** @param {{name?: string, project: Project}} entry */
export const nameProject = ({ name, project }) => name || stemOf(findStart(project.files).name);

/** Return a text that is equal for projects with the same content.
 * @param {Project} project */
export const contentOf = ({ files, args, stdin }) => JSON.stringify([files, args, stdin]);

/** Return why a file can't have this name; empty if it can.
 * @type {(name: string, others: ProjectFile[]) => string} */
export function checkName(name, others) {
  const other = others.find((file) => file.name === name);
  if (other) return `The project already has a ${isVisible(other) ? "" : "hidden "}file with this name.`;
  if (name.length > 255 || name.split("/").some((part) => /^\.*$|[\\:\p{Cc}]/u.test(part))) {
    return "Use a name such as Dog.java, shapes/Circle.java or names.txt.";
  }
  const valid =
    !isSource({ name }) || /^(?:[\p{L}_$][\p{L}\p{M}\p{N}_$]*|(?:module|package)-info)$/u.test(stemOf(name));
  return valid ? "" : "A Java file is named after its class: letters and digits, without spaces.";
}

/** Rename each source after its public class, as javac requires; return whether a name changed.
 * @param {ProjectFile[]} files */
export function followClassNames(files) {
  let renamed = false;
  for (const file of files.filter(isSource)) {
    const types = publicTypes(file.text);
    const name = file.name.replace(/[^/]*$/, () => `${types[0]}.java`);
    if (types.length !== 1 || files.some((other) => other.name === name)) continue;
    file.name = name;
    renamed = true;
  }
  return renamed;
}

/** Return the first text of a new file.
 * @type {(name: string, sibling: ProjectFile) => string} */
export function templateFor(name, sibling) {
  if (!isSource({ name })) return "";
  const folder = name.slice(0, -baseName(name).length - 1);
  const inPackage =
    !name.includes("/") || sibling.name === `${folder}/${baseName(sibling.name)}`
      ? packageOf(sibling.text)
      : folder.replace(/^src(?:\/(?:main|test)\/java)?(?:\/|$)/, "").replaceAll("/", ".");
  const head = inPackage ? `package ${inPackage};\n\n` : "";
  if (!/Tests?$/.test(stemOf(name))) return `${head}public class ${stemOf(name)} {\n    \n}\n`;
  return `${head}import static org.junit.jupiter.api.Assertions.*;

import org.junit.jupiter.api.Test;

class ${stemOf(name)} {
    @Test
    void addsNumbers() {
        assertEquals(4, 2 + 2);
    }
}
`;
}

/** Return the project's only source if it has several public classes: only the field `source` allows that.
 * @param {ProjectFile[]} files */
export function namelessSource(files) {
  const sources = files.filter(isSource);
  return sources.length === 1 && publicTypes(sources[0].text).length > 1 ? sources[0] : null;
}

/** Return the field `java`. Bare statements can only be in a program without `main`.
 * @type {(project: Project, allowsStatements?: boolean) => object} */
export function javaField({ java, files }, allowsStatements = true) {
  const statements = allowsStatements && !files.some((file) => isSource(file) && hasEntryPoint(file.text));
  const fields = { ...(java && { version: Number(java) }), ...(statements && { statements }) };
  return java || statements ? { java: fields } : {};
}

/** List the other names by which a program finds a data file: in its module, and on the class path.
 * @type {(name: string, layout?: Layout) => string[]} */
function listAliases(name, layout) {
  const aliases = layout
    ? [inModule(layout, name), onClassPath(layout, name) ?? name]
    : [name.replace(RESOURCES, "")];
  return aliases.filter((alias) => alias !== name);
}

/** Return whether a file is a test, or a utility or resource of the tests.
 * @type {(file: ProjectFile, layout?: Layout) => boolean} */
function isOnlyForTests(file, layout) {
  if (!layout) return isTest(file);
  if (isForTests(layout, file.name)) return true;
  const inMain = file.name.includes("src/main/") && isIn(file.name, layout.mainRoots);
  return isTest(file) || (isSource(file) && !inMain && importsJUnit(file.text));
}

/** @type {(files: ProjectFile[], layout?: Layout) => object} */
function fileFields(files, layout) {
  const nameless = namelessSource(files);
  const named = files.filter((file) => file !== nameless);
  const jars = named.filter(
    ({ name, base64 }) =>
      name.endsWith(".jar") &&
      (layout ? isLibrary(layout, name) || isStrayJar(layout, name) : base64 !== undefined),
  );
  // The working directory is also the root of the class path. The tests' resources come last, and so win.
  const resources = named
    .filter((file) => !isSource(file) && !jars.includes(file))
    .sort((one, other) => Number(isOnlyForTests(one, layout)) - Number(isOnlyForTests(other, layout)))
    .flatMap((file) => listAliases(file.name, layout).map((name) => ({ ...file, name })));
  /** @param {ProjectFile[]} some */
  const byName = (some) =>
    Object.fromEntries(
      some.map(({ name, text, base64 }) => [name, base64 === undefined ? text : { base64 }]),
    );
  const others = [...resources, ...named.filter((file) => !jars.includes(file))];
  return {
    ...(nameless && { source: nameless.text }),
    ...(others.length > 0 && { files: byName(others) }),
    ...(jars.length > 0 && { jars: byName(jars) }),
  };
}

/** Split arguments at spaces outside of quotes.
 * @param {string} text */
function splitArguments(text) {
  const words = text.match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"));
}

/** Return the class that a file is named after, or else its first one. A compact source has the file's name.
 * @param {ProjectFile} file */
function mainClassOf({ name, text }) {
  const declared = findIdentifier(text, stemOf(name)).length ? name : fileNameFor(text, name);
  return [packageOf(text), stemOf(declared)].filter(Boolean).join(".");
}

/** Return whether a project has tests, and no program to start.
 * @param {Project} project */
export const hasOnlyTests = ({ files }) =>
  files.some(isTest) &&
  !files.some(
    (file) => isSource(file) && (hasMain(file.text) || findIdentifier(file.text, "run", "\\s*\\(").length),
  );

/** Return the request for Run. It omits the tests, so that an unfinished one does not block the program.
 * @param {Project} project */
export function runRequest(project) {
  const { layout, active } = project;
  const program = project.files.filter(
    (file) => !isOnlyForTests(file, layout) || (!layout && hasMain(file.text)),
  );
  // A main method among the tests of a folder may need their utilities.
  const starts = project.files.filter((file) => isSource(file) && hasMain(file.text));
  const start =
    starts.find((file) => file.name === active) ?? starts.find((file) => program.includes(file)) ?? starts[0];
  const files = (start ? program.includes(start) : program.some(isSource)) ? program : project.files;
  const mains = starts.filter((file) => files.includes(file));
  const chosen = mains.length > 1 && mains.find((file) => file.name === active);
  return {
    ...fileFields(files, layout),
    ...javaField(project),
    ...(chosen && { main_class: mainClassOf(chosen) }),
    ...(project.stdin && { stdin: project.stdin }),
    args: splitArguments(project.args),
  };
}

/** @param {Project} project */
export const testRequest = (project) => ({
  ...fileFields(project.files, project.layout),
  ...javaField(project, false),
  unit_tests: true,
});

/** Find the source that the compiler or a stack frame names. A frame has the class and no folder.
 * @type {(files: ProjectFile[], name: string, className?: string) => ProjectFile | undefined} */
export function findSource(files, name, className) {
  const nameless = namelessSource(files);
  const candidates = nameless ? [nameless] : files.filter((file) => baseName(file.name) === baseName(name));
  if (className === undefined) return candidates.find((file) => file.name === name) ?? candidates[0];
  return candidates.find((file) => packageOf(file.text) === className.replace(/\.?[^.]*$/, ""));
}

/** Find `Main.java:3` in a line of a stack trace or of the compiler's messages.
 * @type {(files: ProjectFile[], text: string) => {file: ProjectFile, line: number, from: number, to: number} | null} */
export function findReference(files, text) {
  const frame = text.match(/^(\s*(?:at )?(?:\S*\/)?([^\s/(]+)\.[^\s.(]+\()(([^\s():]+\.java):(\d+))\)/);
  const message = text.match(/^()()(([^\s():]+\.java):(\d+)):/);
  const [, before, className, place, name, line] = frame ?? message ?? [];
  const file = place && findSource(files, name, frame ? className : undefined);
  if (!file || !isVisible(file)) return null;
  return { file, line: Number(line), from: before.length, to: before.length + place.length };
}

/** Find the line at which a test failed, or else its declaration.
 * @type {(files: ProjectFile[], test: ShownTest) => {file: ProjectFile, line: number} | null} */
export function findTest(files, test) {
  const outer = test.class.replace(/^.*\./, "").split("$")[0];
  const file =
    findSource(files, `${outer}.java`, test.class) ??
    files.find((one) => isTest(one) && findIdentifier(one.text, outer, "[^;(){]*\\{").length);
  if (!file || !isVisible(file)) return null;
  const frames = test.trace.split("\n").filter((line) => line.length < 1000);
  const failure = frames.map((line) => findReference(files, line)).find((found) => found?.file === file);
  const [offset = 0] = findIdentifier(file.text, test.name.split("(")[0], "\\s*\\([^;{]*\\{");
  return failure ?? { file, line: file.text.slice(0, offset).split("\n").length };
}

/** Convert a column of javac, in which a tab advances to a multiple of 8.
 * @type {(text: string, position: Position) => number} */
export function columnFromJavac(text, { line, column }) {
  const start = offsetOf(text, { line, column: 1 });
  let index = 0;
  for (let width = 0; width < column - 1; index += 1)
    width += text[start + index] === "\t" ? 8 - (width % 8) : 1;
  return index + 1;
}
