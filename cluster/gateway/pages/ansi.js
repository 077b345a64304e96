// ANSI escape sequences in a stream of text: colours and styles are applied here, the rest by the screen.
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: escape sequences consist of them

/** @typedef {{classes: string, color: string, background: string}} Style */

const SEQUENCE =
  /\x1b(?:\[([0-?]{0,64})[ -/]?([@-~])|\][^\x07\x1b\n]{0,256}(?:\x07|\x1b\\)|[ -/][0-~]|[0-Z\\^-~])/g;
const UNFINISHED = /\x1b(?:\[[0-?]{0,64}[ -/]?|\][^\x07\x1b\n]{0,256}\x1b?|[ -/])?$/;
/** @type {Record<number, string>} */
const FLAGS = { 1: "bold", 2: "faint", 3: "italic", 4: "underline", 7: "inverse", 9: "strike" };
/** @type {Record<number, number[]>} */
const RESETS = { 22: [1, 2], 23: [3], 24: [4], 27: [7], 29: [9] };
/** The older sequences that save and restore the cursor.
 * @type {Record<string, string>} */
const CURSOR_MEMORY = { "\x1b7": "s", "\x1b8": "u" };

/** Return a colour of the 256. The first 16 depend on the theme, so that they stay readable.
 * @type {(index: number, use: "ansi" | "ansi-back") => string} */
function paletteColor(index, use) {
  if (index < 16) return `var(--${use}-${index % 8})`;
  if (index >= 232) return `rgb(${`${8 + 10 * (index - 232)} `.repeat(3)})`;
  const levels = [36, 6, 1].map((unit) => Math.floor((index - 16) / unit) % 6);
  return `rgb(${levels.map((level) => level && 55 + 40 * level).join(" ")})`;
}

export class AnsiParser {
  #rest = "";
  /** @type {Set<number>} */
  #flags = new Set();
  /** @type {Style} */
  #style;
  #kind;

  /** @param {string} kind the CSS class of all text */
  constructor(kind) {
    this.#kind = kind;
    this.#style = { classes: kind, color: "", background: "" };
  }

  /** Parse the next piece of the stream, which may end inside a sequence.
   * @type {(piece: string, screen: import("./screen.js").Screen) => void} */
  feed(piece, screen) {
    const all = this.#rest + piece;
    this.#rest = all.slice(-300).match(UNFINISHED)?.[0] ?? "";
    const text = all.slice(0, all.length - this.#rest.length);
    let at = 0;
    for (const found of text.matchAll(SEQUENCE)) {
      if (found.index > at) screen.write(text.slice(at, found.index), this.#style);
      at = found.index + found[0].length;
      const [sequence, parameters = "", command] = found;
      const numbers = parameters.split(";").map(Number);
      if (command === "m") this.#select(numbers);
      else if (sequence === "\x1bc") screen.clear();
      else if (sequence in CURSOR_MEMORY) screen.control(CURSOR_MEMORY[sequence], []);
      else if (command && numbers.every(Number.isInteger)) screen.control(command, numbers);
    }
    if (at < text.length) screen.write(text.slice(at), this.#style);
  }

  /** @param {number[]} codes */
  #select(codes) {
    let { color, background } = this.#style;
    /** @param {"ansi" | "ansi-back"} use */
    const extended = (use) =>
      codes.shift() === 5
        ? paletteColor((codes.shift() || 0) % 256, use)
        : `rgb(${codes.splice(0, 3).join(" ")})`;
    for (let code = codes.shift(); code !== undefined; code = codes.shift()) {
      const [tens, units] = [Math.floor(code / 10), code % 10];
      if (code === 0) this.#flags.clear();
      if (code === 0 || code === 39) color = "";
      if (code === 0 || code === 49) background = "";
      if (code in FLAGS) this.#flags.add(code);
      for (const flag of RESETS[code] ?? []) this.#flags.delete(flag);
      if (code === 38) color = extended("ansi");
      if (code === 48) background = extended("ansi-back");
      if (units < 8 && (tens === 3 || tens === 9)) color = paletteColor(units, "ansi");
      if (units < 8 && (tens === 4 || tens === 10)) background = paletteColor(units, "ansi-back");
    }
    this.#style = {
      classes: [this.#kind, ...[...this.#flags].map((flag) => FLAGS[flag])].join(" "),
      color,
      background,
    };
  }
}
