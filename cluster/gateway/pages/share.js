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

/** @param {Project} project */
export async function toFragment(project) {
  const json = new TextEncoder().encode(JSON.stringify(project));
  if (json.length > SHARED_MAX) throw new Error(TOO_LARGE);
  const base64 = toBase64(await transform(new CompressionStream("deflate-raw"), json));
  return PREFIX + base64.replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/** @param {string} fragment */
export async function fromFragment(fragment) {
  const packed = fromBase64(fragment.slice(PREFIX.length).replaceAll("-", "+").replaceAll("_", "/"));
  const json = await transform(new DecompressionStream("deflate-raw"), packed);
  return parseProject(JSON.parse(new TextDecoder().decode(json)));
}
