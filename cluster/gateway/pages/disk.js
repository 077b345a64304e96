// Files on the user's disk: opening files, folders and zip archives, and downloading a project.

import { download } from "./dom.js";
import { selectFiles } from "./layout.js";
import { PROJECT_FILE, readLayout } from "./layout-readers.js";
import {
  BYTES_MAX,
  baseName,
  bytesOf,
  checkName,
  describeLargest,
  FILES_MAX,
  isSource,
  stemOf,
} from "./project.js";
import { decodeText, formatSize, keepBytes, listNames } from "./text.js";

/** @typedef {{name: string, file: Blob}} Chosen */
/** @typedef {{sizes: Map<string, number>, read: (names: string[]) => Promise<Map<string, Uint8Array>>}} Listing */
/** Returns the content to open in place of a file's, or null.
 * @typedef {(file: import("./project.js").Sized) => Uint8Array | null} Substitute */
/**
 * @typedef {object} Opened
 * @property {ProjectFile[]} files
 * @property {Layout} [layout] of a folder or an archive
 * @property {number | null} release the Java release that the project declares
 * @property {string[]} skipped
 * @property {string[]} substituted
 * @property {string[]} converted the files that were read as Windows-1252
 * @property {string[]} malformed the project files that were ignored
 */

const ARCHIVE_MAX = 64 * 2 ** 20;
const ENTRIES_MAX = 20_000;
const TOO_LARGE = `a project has at most ${FILES_MAX} files and ${formatSize(BYTES_MAX)}`;
const HIDDEN = /(?:^|\/)(?:\.[^./]|__MACOSX\/|node_modules\/)/;
const CLUTTER = /(?:^|\/)(?:Thumbs\.db|desktop\.ini|gradle\/wrapper\/.*)$/;
/** The hidden files that describe a project; they are read, but not opened. */
const IDE_FILE = /^(?:[^/]+\/)?(?:\.classpath|\.idea\/(?:misc\.xml|[^/]+\.iml))$/;
const TEXT_DATA = /\.(?:csv|tsv|txt)$/i;
const OTHER_ENCODING = /ISO[-_]?8859|(?:windows-|cp)125\d|latin-?1|UTF[-_]16/i;

export class SizeError extends Error {
  /** @param {import("./project.js").Sized[]} files */
  constructor(files) {
    super(`${TOO_LARGE}. ${describeLargest(files)}`);
    this.files = files;
  }
}

/** @param {import("./project.js").Sized[]} files */
export function checkSize(files) {
  if (files.reduce((sum, { size }) => sum + size, 0) > BYTES_MAX) throw new SizeError(files);
  if (files.length > FILES_MAX) throw new Error(`${TOO_LARGE}, and this one has ${files.length} files`);
}

/** @type {(name: string, bytes: Uint8Array, converted: string[]) => ProjectFile} */
export function decodeFile(name, bytes, converted) {
  const wrong = checkName(name, []);
  if (wrong) throw new Error(`${name} has an invalid name. ${wrong.slice(0, -1)}`);
  if (!isSource({ name })) return keepBytes(name, bytes);
  const decoded = decodeText(bytes);
  if (decoded.converted) converted.push(name);
  return { name, text: decoded.text };
}

/** Convert tables and texts to UTF-8, which Java reads by default, unless a source names another encoding.
 * @type {(added: ProjectFile[], present: ProjectFile[]) => Pick<Opened, "files" | "converted">} */
export function convertData(added, present) {
  /** @type {string[]} */
  const converted = [];
  const sources = [...added, ...present].filter(isSource);
  if (sources.some(({ text, base64 = "" }) => OTHER_ENCODING.test(text || atob(base64))))
    return { files: added, converted };
  const files = added.map((file) => {
    // Excel starts UTF-8 with a byte order mark, which a Scanner would take for a part of the first value.
    if (TEXT_DATA.test(file.name) && file.text.startsWith("\ufeff"))
      return { ...file, text: file.text.slice(1) };
    const decoded = file.base64 && TEXT_DATA.test(file.name) && decodeText(bytesOf(file));
    if (!decoded || decoded.text.includes("\0")) return file;
    if (decoded.converted) converted.push(file.name);
    return { name: file.name, text: decoded.text };
  });
  return { files, converted };
}

/** @param {string[]} names of files that were read as Windows-1252 */
export function describeConverted(names) {
  if (!names.length) return "";
  const verbs = names.length > 1 ? "are not UTF-8, and were" : "is not UTF-8, and was";
  return `${listNames(names.map(baseName))} ${verbs} read as Windows-1252. Check letters such as é and ü.`;
}

/** Return an archive entry's path. Without the UTF-8 flag, which macOS omits, each character is a byte.
 * @param {string} name */
function decodePath(name) {
  const path = name.replaceAll("\\", "/");
  if (/[\u0100-\uffff]/.test(path)) return path;
  const decoded = new TextDecoder().decode(Uint8Array.from(path, (character) => character.charCodeAt(0)));
  return decoded.includes("\ufffd") ? path : decoded;
}

/** @type {(archive: Blob) => Promise<Listing>} */
async function listArchive(archive) {
  if (archive.size > ARCHIVE_MAX)
    throw new Error(`an archive has at most ${formatSize(ARCHIVE_MAX)}. Unpack it, and open the folder`);
  const libraries = await import("./libraries.js").catch(() => null);
  if (!libraries) throw new Error("this gateway can't read zip archives. Unpack it, and open the folder");
  const bytes = new Uint8Array(await archive.arrayBuffer());
  /** @type {Map<string, number>} */
  const sizes = new Map();
  libraries.unzipSync(bytes, {
    filter({ name, size, originalSize }) {
      const path = decodePath(name);
      // An archive may have a name twice, and each entry is unpacked.
      if (!path.endsWith("/")) sizes.set(path, (sizes.get(path) ?? 0) + Math.max(size, originalSize));
      if (sizes.size > ENTRIES_MAX) throw new Error(TOO_LARGE);
      return false;
    },
  });
  /** @param {string[]} names */
  const read = async (names) => {
    const wanted = new Set(names);
    const unpacked = libraries.unzipSync(bytes, { filter: ({ name }) => wanted.has(decodePath(name)) });
    return new Map(Object.entries(unpacked).map(([name, content]) => [decodePath(name), content]));
  };
  return { sizes, read };
}

/** @type {(chosen: Chosen[]) => Listing} */
function listChosen(chosen) {
  /** @param {string[]} names */
  const read = async (names) => {
    const contents = new Map();
    for (const { name, file } of chosen)
      if (names.includes(name)) contents.set(name, new Uint8Array(await file.arrayBuffer()));
    return contents;
  };
  return { sizes: new Map(chosen.map(({ name, file }) => [name, file.size])), read };
}

/** Return the folder that holds all of these paths; empty if there is none, or if it is part of the layout.
 * @param {string[]} paths */
function findRoot(paths) {
  const root = `${paths.at(0)?.split("/")[0]}/`;
  return root !== "src/" && paths.every((path) => path.startsWith(root)) ? root : "";
}

/** @type {(chosen: Chosen[], substitute?: Substitute) => Promise<Opened>} */
export async function openFiles(chosen, substitute) {
  const zipped = chosen.length === 1 && /^[^/]*\.zip$/i.test(chosen[0].name);
  const whole = zipped || chosen.some(({ name }) => name.includes("/"));
  const listing = zipped ? await listArchive(chosen[0].file) : listChosen(chosen);
  const paths = [...listing.sizes.keys()];
  const own = paths.filter((path) => !whole || (!HIDDEN.test(path) && !CLUTTER.test(path)));
  const ideFiles = paths.filter((path) => IDE_FILE.test(path));
  const root = findRoot([...own, ...ideFiles]);
  /** @param {string} path */
  const nameOf = (path) => (path.startsWith(root) ? path.slice(root.length) : path).normalize(); // macOS decomposes accents
  /** @type {string[]} */
  const substituted = [];
  /** @param {string[]} some */
  const read = async (some) => {
    const entries = some.map((path) => {
      const file = { name: nameOf(path), size: listing.sizes.get(path) ?? 0 };
      const bytes = substitute?.(file);
      return { path, bytes, name: file.name, size: bytes?.length ?? file.size };
    });
    checkSize(entries);
    const substitutes = entries.flatMap(({ name, bytes }) => (bytes ? [{ name, bytes }] : []));
    substituted.push(...substitutes.map(({ name }) => name));
    const contents = await listing.read(entries.filter(({ bytes }) => !bytes).map(({ path }) => path));
    return [...substitutes, ...[...contents].map(([path, bytes]) => ({ name: nameOf(path), bytes }))];
  };
  const described = whole ? await read([...ideFiles, ...own.filter((path) => PROJECT_FILE.test(path))]) : [];
  const names = own.map(nameOf);
  const texts = new Map(described.map(({ name, bytes }) => [name, decodeText(bytes).text]));
  const { layout, release, malformed } = readLayout(names, texts);
  const used = new Set(whole ? selectFiles(layout, names) : names);
  if (whole && ![...used].some((name) => isSource({ name }))) throw new Error("there is no .java file in it");
  /** @type {string[]} */
  const converted = [];
  const files = (await read(own.filter((path) => used.has(nameOf(path)))))
    .map(({ name, bytes }) => decodeFile(name, bytes, converted))
    .sort(
      (one, other) => Number(isSource(other)) - Number(isSource(one)) || one.name.localeCompare(other.name),
    );
  // The notice names the first one, so those that a user might miss come first.
  /** @param {string} name */
  const rank = (name) => Number(HIDDEN.test(name) || name.endsWith(".class")) - Number(isSource({ name }));
  const skipped = paths
    .map(nameOf)
    .filter((name) => !used.has(name) && !texts.has(name))
    .sort((one, other) => rank(one) - rank(other));
  return { files, layout: whole ? layout : undefined, release, skipped, substituted, converted, malformed };
}

/** List dropped files, with the contents of dropped folders.
 * @param {DataTransfer} transfer */
export async function listDropped(transfer) {
  const plain = [...transfer.files].map((file) => ({ name: file.name, file }));
  const queue = [...transfer.items].flatMap((item) => item.webkitGetAsEntry() ?? []);
  if (!queue.some((entry) => entry.isDirectory)) return plain;
  /** @type {Chosen[]} */
  const chosen = [];
  for (const entry of queue) {
    if (queue.length > ENTRIES_MAX) throw new Error(TOO_LARGE);
    const name = entry.fullPath.slice(1);
    if (entry.isFile) {
      const source = /** @type {FileSystemFileEntry} */ (entry);
      chosen.push({ name, file: await new Promise((resolve, reject) => source.file(resolve, reject)) });
    } else if (!HIDDEN.test(`${name}/`) || name.endsWith("/.idea")) {
      const reader = /** @type {FileSystemDirectoryEntry} */ (entry).createReader();
      /** @type {() => Promise<FileSystemEntry[]>} */
      const next = () => new Promise((resolve, reject) => reader.readEntries(resolve, reject));
      for (let batch = await next(); batch.length; batch = await next()) queue.push(...batch);
    }
  }
  return chosen;
}

/** Download a single file as it is, and several as a zip archive.
 * @param {Pick<Project, "files">} project */
export async function downloadProject({ files }) {
  const libraries = files.length > 1 && (await import("./libraries.js").catch(() => null));
  if (!libraries) {
    for (const file of files) download(baseName(file.name), bytesOf(file));
    return;
  }
  const folder = stemOf(files.find(isSource)?.name ?? "project");
  const entries = Object.fromEntries(files.map((file) => [`${folder}/${file.name}`, bytesOf(file)]));
  download(`${folder}.zip`, new Uint8Array(libraries.zipSync(entries)));
}
