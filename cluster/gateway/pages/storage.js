// The browser's storage, which may be full, or forbidden in a frame.

/** @typedef {"localStorage" | "sessionStorage"} Store */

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
  try {
    if (text === null) window[store].removeItem(key);
    else window[store].setItem(key, text);
    return true;
  } catch {
    return false;
  }
}
