// Reads what earlier releases left in a browser's storage or in a shared link. Other modules know one format.

import { fileNameFor } from "./java-text.js";
import { findKeys, read } from "./storage.js";

/** Release 0.2.1 stored the projects of the gateway's own page under these keys. */
const FIRST_KEYS = new Map([
  ["javacluster:project", "program"],
  ["javacluster:project:replaced", "replaced"],
]);

/** List the keys under which a value may be stored, the current one first.
 * @param {string} key */
export function listKeys(key) {
  const first = FIRST_KEYS.get(key);
  return first ? [key, first] : [key];
}

/** Return a stored or shared project with `files`. Release 0.2.1 stored one text as `source`.
 * @type {(value: any) => any} */
export function migrateProject(value) {
  if (value.files) return value;
  const text = String(value.source ?? "");
  return { ...value, files: [{ name: fileNameFor(text), text }] };
}

/** Up to release 0.10.0, a student's items had this name, which the gateway could give to another student.
 * @param {string} owner */
export const nameByNumber = (owner) => owner.split(".", 2).join(".");

/** @param {string} owner */
export const nameStarterList = (owner) => `javacluster:starter:${nameByNumber(owner)}`;

/** Return the unpublished exercises that release 0.10.0 stored without an owner, each with its present name.
 * @type {(url: URL) => [string, string][]} */
export function listUnownedItems(url) {
  const prefix = `javacluster:folder:${url}:`;
  return findKeys("sessionStorage", prefix).map((key) => [key, `folder:${key.slice(prefix.length)}`]);
}

/** Release 0.10.0 stored the name of any teacher under this key. */
export const UNOWNED_AUTHOR = "javacluster.author";

/** Return the origin of a stored draft. Release 0.4.0 stored only the names of the starter files that it had seen.
 * @type {(record: {origin?: DraftOrigin}, owner: string, starter: Record<string, string>) => DraftOrigin} */
export function migrateOrigin({ origin }, owner, starter) {
  if (origin) return origin;
  const names = read("localStorage", nameStarterList(owner))?.split("\n");
  const known = Object.entries(starter).filter(([name]) => names?.includes(name) ?? true);
  return { base: "", sent: [], attempt: 0, version: 0, starter: Object.fromEntries(known) };
}
