// Substitutes for large sound files. No sound is played, so a game needs only files that it can open.

import { BYTES_MAX } from "./project.js";

const SOUND = /\.(?:wav|aif[fc]?|au|snd|mp3|ogg|flac|m4a)$/i;
/** Smaller files are effects, whose duration a game may depend on. */
const LARGE_BYTES = 256 * 1024;
const SAMPLE_RATE = 22_050;
const MP3_FRAME_BYTES = 417;
const MP3_FRAMES = 39;

/** Return a second of 16-bit mono. Java Sound recognises a format by the content, not by the name. */
function buildWav() {
  const size = 2 * SAMPLE_RATE;
  /** @type {(value: number, length: number) => number[]} */
  const number = (value, length) => Array.from({ length }, (_, index) => (value >> (8 * index)) & 0xff);
  /** @param {string} text */
  const tag = (text) => [...new TextEncoder().encode(text)];
  const [pcm, channels, frameBytes, bits] = [1, 1, 2, 16].map((value) => number(value, 2));
  const format = [pcm, channels, number(SAMPLE_RATE, 4), number(size, 4), frameBytes, bits].flat();
  const chunks = [tag("WAVEfmt "), number(format.length, 4), format, tag("data"), number(size, 4)].flat();
  const header = [tag("RIFF"), number(chunks.length + size, 4), chunks].flat();
  const bytes = new Uint8Array(header.length + size);
  bytes.set(header);
  return bytes;
}

/** Return a second of empty frames (128 kbit/s, 44.1 kHz), for the libraries that read only MP3. */
function buildMp3() {
  const bytes = new Uint8Array(MP3_FRAMES * MP3_FRAME_BYTES);
  for (let at = 0; at < bytes.length; at += MP3_FRAME_BYTES) bytes.set([0xff, 0xfb, 0x90, 0x00], at);
  return bytes;
}

/** @type {import("./disk.js").Substitute} */
export function silence({ name, size }) {
  if (size <= LARGE_BYTES || !SOUND.test(name)) return null;
  return /\.mp3$/i.test(name) ? buildMp3() : buildWav();
}

/** Return whether files fit into a project with silence. Those that are open already keep their sound.
 * @type {(files: import("./project.js").Sized[], open: import("./project.js").Sized[]) => boolean} */
export function fitsWithSilence(files, open) {
  const sizes = files.map((file) => {
    const isOpen = open.some(({ name, size }) => name === file.name && size === file.size);
    return isOpen ? file.size : (silence(file)?.length ?? file.size);
  });
  return sizes.reduce((sum, size) => sum + size, 0) <= BYTES_MAX;
}
