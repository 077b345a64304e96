// The browser's storage, which may be full, or forbidden in a frame.

/** @typedef {"localStorage" | "sessionStorage"} Store */

let isClosed = false;

/** Ignore all further writes of this page, whose timers and requests may still try to save something. */
export function closeStorage() {
  isClosed = true;
}

/** List the keys that begin with a text.
 * @type {(store: Store, prefix: string) => string[]} */
export function findKeys(store, prefix) {
  try {
    return Object.keys(window[store]).filter((key) => key.startsWith(prefix));
  } catch {
    return [];
  }
}

/** @type {(store: Store, key: string) => string | null} */
export function read(store, key) {
  try {
    return window[store].getItem(key);
  } catch {
    return null;
  }
}

/** Store a text, or remove the key; return whether that succeeded.
 * @type {(store: Store, key: string, text: string | null) => boolean} */
export function write(store, key, text) {
  if (isClosed) return false;
  try {
    if (text === null) window[store].removeItem(key);
    else window[store].setItem(key, text);
    return true;
  } catch {
    return false;
  }
}

/** Give an item another key. It keeps the old one if it can't be stored.
 * @type {(store: Store, from: string, to: string) => void} */
export function move(store, from, to) {
  const text = read(store, from);
  if (text === null || !write(store, from, null)) return; // first, as there may be room for only one copy
  if (!write(store, to, text)) write(store, from, text);
}
