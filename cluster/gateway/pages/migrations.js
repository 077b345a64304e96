// Converts what earlier releases left in a browser's storage or in a shared link, so that other modules know only
// the current format. The storage may hold the only copy of a user's code, so it is copied before it is removed.
//
// A project's key holds its current version, and the same key with `:replaced` an array of the versions that an
// example, a link or a folder replaced. The keys of a playground in an iframe have a `place`: `:frame:HASH`.

import { digest } from "./digest.js";
import { fileNameFor } from "./java-text.js";
import { findKeys, move, read, write } from "./storage.js";
import { listNames } from "./text.js";

const PROJECT = "javacluster:project";
/** Up to release 0.10.0, the keys of the page's projects, and of a frame's. The last two are from release 0.2.1. */
const OLD_KEY = /^(?:javacluster:project(:frame:\w+)?(?::replaced)?|program|replaced)$/;

/** Return the projects of `OLD_KEY` as entries, and a function that removes them. They had no dates. Their keys
 * follow from their content, as two tabs may move them at once. Dates 1 ms apart preserve their order.
 * @type {(parse: (value: any) => Project) => {added: ProjectEntry[], forget: () => void}} */
export function listOldProjects(parse) {
  const items = /** @type {const} */ (["sessionStorage", "localStorage"]).flatMap((store) =>
    findKeys(store, "")
      .filter((key) => OLD_KEY.test(key))
      .sort()
      .map((key) => ({ store, key, values: readOldValues(read(store, key), parse) })),
  );
  /** @type {Map<string, ProjectEntry>} */
  const entries = new Map();
  const now = Date.now();
  for (const item of items) {
    for (const { project, missing } of item.values) {
      const place = item.key.match(OLD_KEY)?.[1] ?? "";
      const key = place + digest(JSON.stringify({ ...project, active: "" }));
      const name = missing ? `Without ${listNames(missing)}` : ""; // which the storage had no room for
      const changed = entries.get(key)?.changed ?? now - entries.size;
      entries.set(key, { id: key, key, place, name, changed, isViewed: false, project });
    }
  }
  const forget = () => {
    for (const { store, key, values } of items) if (values.length) write(store, key, null);
    for (const key of findKeys("localStorage", "javacluster:viewed")) write("localStorage", key, null);
  };
  return { added: [...entries.values()], forget };
}

/** List an item's projects, newest first. Another application of the site may use the keys of release 0.2.1.
 * @type {(text: string | null, parse: (value: any) => Project) => {project: Project, missing?: string[]}[]} */
function readOldValues(text, parse) {
  try {
    const values = [JSON.parse(text ?? "")].flat().filter((value) => value.files || "source" in value);
    return values
      .reverse()
      .map((value) => ({ project: parse(value), missing: value.missing?.length && value.missing }));
  } catch {
    return [];
  }
}

/** Up to release 0.10.0, each address of a page had its own version of an embedded project. Gather them
 * under the simplified `address`: one becomes the current version, and the others replaced ones.
 * `ending` identifies the project within the page.
 * @type {(address: string, ending: string, simplify: (address: string) => string) => void} */
export function gatherEmbedded(address, ending, simplify) {
  const key = `${PROJECT}:${address}${ending}`;
  for (const old of findKeys("localStorage", `${PROJECT}:/`)) {
    if (old === key || !old.endsWith(ending)) continue;
    if (simplify(old.slice(PROJECT.length + 1, -ending.length)) !== address) continue;
    if (read("localStorage", key) === null) move("localStorage", old, key);
    else {
      const texts = [read("localStorage", `${key}:replaced`)?.slice(1, -1), read("localStorage", old)];
      if (write("localStorage", `${key}:replaced`, `[${texts.filter(Boolean)}]`))
        write("localStorage", old, null);
    }
  }
}

/** Return a stored or shared project with `files`. Release 0.2.1 stored one text as `source`.
 * @type {(value: any) => any} */
export function migrateProject(value) {
  if (value.files) return value;
  const text = String(value.source ?? "");
  return { ...value, files: [{ name: fileNameFor(text), text }] };
}
