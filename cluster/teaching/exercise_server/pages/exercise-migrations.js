// Converts what the pages of exercises of earlier releases left in a browser's storage, so that other modules know
// only the current format. `migrations.js` does the same for the playground.

import { findKeys, read, write } from "./storage.js";

/** Return the name under which releases up to 0.10.0 stored a student's items: the exercise or course,
 * and the student's number. The gateway could give that number to another student.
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

/** Up to release 0.11.0, each tab had a copy of the token. Remove and return this tab's copy. It must not become a
 * session, because its owner may have signed out in another tab.
 * @param {URL} url */
export function takeOldToken(url) {
  const key = `javacluster:token:${url}`;
  const token = read("sessionStorage", key) ?? "";
  write("sessionStorage", key, null);
  return token;
}

/** Release 0.10.0 stored the name of any teacher under this key. */
export const UNOWNED_AUTHOR = "javacluster.author";

/** Return the origin of a student's draft: the revision and the starter files that it began from. Release 0.4.0
 * stored only the names of the starter files that it had seen, so the revision is empty, which means unknown.
 * @type {(record: {origin?: DraftOrigin}, owner: string, starter: Record<string, string>) => DraftOrigin} */
export function migrateOrigin({ origin }, owner, starter) {
  if (origin) return origin;
  const names = read("localStorage", nameStarterList(owner))?.split("\n");
  const known = Object.entries(starter).filter(([name]) => names?.includes(name) ?? true);
  return { base: "", sent: [], attempt: 0, version: 0, starter: Object.fromEntries(known) };
}
