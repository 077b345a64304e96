// Share links. The project is in the URL's fragment, which browsers send to no server.

import { parseProject } from "./project.js";
import { formatSize, fromBase64, toBase64 } from "./text.js";

export const PREFIX = "#p=";
const SHARED_MAX = 2 ** 20;
const TOO_LARGE = `a link holds at most ${formatSize(SHARED_MAX)}`;

/** @type {(stream: CompressionStream | DecompressionStream, content: BlobPart) => Promise<Uint8Array>} */
async function transform(stream, content) {
  const reader = new Blob([content]).stream().pipeThrough(stream).getReader();
  const parts = [];
  let size = 0;
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    size += part.value.length;
    if (size > SHARED_MAX) throw new Error(TOO_LARGE);
    parts.push(part.value);
  }
  return new Uint8Array(await new Blob(parts).arrayBuffer());
}

/** Validate the step of a link.
 * @type {(value: any) => TraceChoice} */
function parseStep({ test, last, seed, typed, bookmark: { position, line, view } }) {
  if (![position, line].every(Number.isSafeInteger)) throw new Error("a step has a position and a line");
  const { strings, boxed, tables } = view;
  const choice = {
    ...(test && { test: String(test) }),
    ...(Number.isSafeInteger(seed) && { seed }),
    last: Boolean(last),
    typed: String(typed ?? ""),
  };
  const chosen = { strings: Boolean(strings), boxed: Boolean(boxed), tables: Boolean(tables) };
  return { ...choice, bookmark: { position, line, view: chosen } };
}

/** @type {(project: Project, step?: TraceChoice | null) => Promise<string>} */
export async function toFragment(project, step) {
  const json = new TextEncoder().encode(
    JSON.stringify({ ...project, deleted: undefined, ...(step && { step }) }),
  );
  if (json.length > SHARED_MAX) throw new Error(TOO_LARGE);
  const base64 = toBase64(await transform(new CompressionStream("deflate-raw"), json));
  return PREFIX + base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** @param {string} fragment */
export async function fromFragment(fragment) {
  const [encoded] = fragment.slice(PREFIX.length).split(/[^\w=-]/); // a sentence's punctuation may follow
  const packed = fromBase64(encoded.replaceAll("-", "+").replaceAll("_", "/"));
  const json = await transform(new DecompressionStream("deflate-raw"), packed);
  const value = JSON.parse(new TextDecoder().decode(json));
  return { project: parseProject(value), step: value.step ? parseStep(value.step) : null };
}
