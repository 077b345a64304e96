// Conversions between text, bytes and numbers.

/** @type {(number: number, digits: number) => string} */
export const formatFixed = (number, digits) =>
  number.toLocaleString([], { minimumFractionDigits: digits, maximumFractionDigits: digits });

/** @param {number} seconds */
export function formatTime(seconds) {
  if (seconds >= 7200) return `${Math.round(seconds / 3600)} h`;
  if (seconds >= 120) return `${Math.round(seconds / 60)} min`;
  if (seconds >= 0.9995) return `${formatFixed(seconds, seconds < 10 ? 2 : 0)} s`;
  return `${formatFixed(seconds * 1000, seconds < 0.00995 ? 1 : 0)} ms`;
}

/** @param {number} bytes */
export function formatSize(bytes) {
  if (bytes < 1024) return count(bytes, "byte");
  if (bytes < 2 ** 20) return `${Math.round(bytes / 1024)} KiB`;
  return `${(bytes / 2 ** 20).toLocaleString([], { maximumFractionDigits: 1, useGrouping: false })} MiB`;
}

/** @type {(number: number, noun: string) => string} */
export const count = (number, noun) => `${number.toLocaleString()} ${noun}${number === 1 ? "" : "s"}`;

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

/** @param {Blob} blob */
export const encodeBlob = async (blob) => toBase64(new Uint8Array(await blob.arrayBuffer()));

/** Return the encoding of bytes that are neither UTF-8 nor marked as UTF-16: zero bytes reveal UTF-16.
 * @param {Uint8Array} bytes */
function guessEncoding(bytes) {
  const head = bytes.subarray(0, 200);
  const [even, odd] = [0, 1].map((side) => head.filter((byte, at) => at % 2 === side && !byte).length);
  if (Math.abs(even - odd) <= Math.floor(head.length / 8)) return "windows-1252";
  return odd > even ? "utf-16le" : "utf-16be";
}

/** Decode a text file as `javacluster grade` does. `converted` tells that it was read as Windows-1252.
 * @param {Uint8Array} bytes */
export function decodeText(bytes) {
  const [first, second] = bytes;
  const wide =
    first === 0xff && second === 0xfe ? "utf-16le" : first === 0xfe && second === 0xff ? "utf-16be" : null;
  let encoding = wide ?? (first === 0 || second === 0 ? guessEncoding(bytes) : "utf-8");
  let text;
  try {
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    encoding = guessEncoding(bytes);
    text = new TextDecoder(encoding).decode(bytes);
  }
  const converted = encoding === "windows-1252";
  // Browsers decode the five unassigned bytes as control characters, which nobody would see.
  if (converted) text = text.replace(/[\x80-\x9f]/g, "\ufffd");
  return { text: text.replace(/\r\n?/g, "\n"), converted };
}

/** Return a file with its exact bytes: as text if they are UTF-8, and otherwise in Base64.
 * @type {(name: string, bytes: Uint8Array) => ProjectFile} */
export function keepBytes(name, bytes) {
  try {
    if (!bytes.includes(0))
      return { name, text: new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes) };
  } catch {
    // Not UTF-8, so it is kept as a binary file.
  }
  return { name, text: "", base64: toBase64(bytes) };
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

const NAMES_SHOWN = 3;

/** @param {string[]} names */
export function listNames(names) {
  const more = names.length > NAMES_SHOWN ? ` and ${names.length - NAMES_SHOWN} more` : "";
  return names.slice(0, NAMES_SHOWN).join(", ") + more;
}
