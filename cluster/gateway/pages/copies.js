// Sends a data file once, although the program finds it at several paths.

/** The gateway's limit for one file. */
const COPIES_MAX = 3;
/** Characters from which a reference is shorter than the content. */
const COPY_MIN = 64;

/** Return a request in which repeated contents have `copy_of`; null if it has none.
 * @type {(request: {files?: Record<string, string | {base64: string}>}) => object | null} */
export function referToOriginals(request) {
  /** @type {Map<string, {name: string, copies: number}>} */
  const originals = new Map();
  const copies = [];
  for (const [name, content] of Object.entries(request.files ?? {})) {
    const key = JSON.stringify(content);
    if (key.length < COPY_MIN || name.endsWith(".java")) continue;
    const original = originals.get(key);
    if (original && original.copies < COPIES_MAX) {
      original.copies += 1;
      copies.push([name, { copy_of: original.name }]);
    } else originals.set(key, { name, copies: 0 });
  }
  return copies.length ? { ...request, files: { ...request.files, ...Object.fromEntries(copies) } } : null;
}
