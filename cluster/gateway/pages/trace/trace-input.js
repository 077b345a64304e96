// The standard input at a step: the part that the program has read, and the part that waits.

import { el } from "./dom.js";

const BYTES_SHOWN = 40;
const LINE_FEED = 10;

/** @param {Uint8Array} bytes */
const formatInput = (bytes) => new TextDecoder().decode(bytes).replace(/\r?\n/g, "↵");

/** Return the end of the line that is being read: a terminal has echoed all of it.
 * @type {(input: Uint8Array, read: number) => number} */
export const findEchoEnd = (input, read) => read && (input.indexOf(LINE_FEED, read - 1) + 1 || input.length);

/** @type {(input: Uint8Array, read: number) => (Node | string)[]} */
export function drawInput(input, read) {
  const start = Math.max(0, read - BYTES_SHOWN);
  const end = read + BYTES_SHOWN;
  const done = (start ? "…" : "") + formatInput(input.subarray(start, read));
  const rest = formatInput(input.subarray(read, end)) + (end < input.length ? "…" : "");
  return ["Input read ", el("code", { class: "read" }, done), " unread ", el("code", {}, rest)];
}
