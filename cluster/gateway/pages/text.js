// Conversions between text, bytes and numbers.

/** @param {number} seconds */
export function formatTime(seconds) {
  if (seconds >= 7200) return `${Math.round(seconds / 3600)} h`;
  if (seconds >= 120) return `${Math.round(seconds / 60)} min`;
  if (seconds >= 0.9995) return `${seconds.toFixed(seconds < 10 ? 2 : 0)} s`;
  return `${(seconds * 1000).toFixed(seconds < 0.00995 ? 1 : 0)} ms`;
}

/** @param {number} bytes */
export function formatSize(bytes) {
  if (bytes < 1024) return count(bytes, "byte");
  return bytes < 2 ** 20 ? `${Math.round(bytes / 1024)} KiB` : `${Number((bytes / 2 ** 20).toFixed(1))} MiB`;
}

/** @type {(number: number, noun: string) => string} */
export const count = (number, noun) => `${number.toLocaleString("en")} ${noun}${number === 1 ? "" : "s"}`;

/** @param {unknown} error */
export const messageOf = (error) => (error instanceof Error ? error.message : String(error));

/** @param {string} base64 */
export function fromBase64(base64) {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index += 1) bytes[index] = text.charCodeAt(index);
  return bytes;
}

/** @param {Uint8Array} bytes */
export function toBase64(bytes) {
  let text = "";
  for (let at = 0; at < bytes.length; at += 8192)
    text += String.fromCharCode(...bytes.subarray(at, at + 8192));
  return btoa(text);
}

/** Decode a text file by its byte-order mark, as the gateway does (cluster/text_files.py).
 * @param {Uint8Array} bytes */
export function decodeText(bytes) {
  const [first, second] = bytes;
  const wide =
    first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : null;
  if (!wide && (first === 0 || second === 0))
    throw new Error("it seems to be UTF-16 without a byte-order mark");
  try {
    return new TextDecoder(wide ?? "utf-8", { fatal: true }).decode(bytes).replace(/\r\n?/g, "\n");
  } catch {
    if (wide) throw new Error("it has the byte-order mark of UTF-16, but other bytes");
    const before = new TextDecoder().decode(bytes).split("\ufffd")[0];
    throw new Error(`line ${before.split(/\r\n|\r|\n/).length} is not UTF-8`);
  }
}

/** Return the offset of a position, or of the nearest one that exists.
 * @type {(text: string, position: Position) => number} */
export function offsetOf(text, { line, column }) {
  let start = 0;
  for (let number = 1; number < line; number += 1) {
    start = text.indexOf("\n", start) + 1;
    if (!start) return text.length;
  }
  const end = text.indexOf("\n", start);
  return Math.min(start + Math.max(0, column - 1), end < 0 ? text.length : end);
}
