// A terminal's screen: the last rows of the output, which a cursor can still change. No DOM.

/** @typedef {import("./ansi.js").Style} Style */
/** @typedef {{text: string, style: Style}} Run */

/** The cursor reaches this many rows, or fewer if they are long. */
const ROWS = 100;
const CELLS = 32_768;
/** An escape sequence moves the cursor up to this column. */
const COLUMNS = 256;
/** A longer line is broken. */
const ROW_SIZE = 8192;
const TAB_SIZE = 8;
/** @type {Style} */
const BLANK = { classes: "stdout", color: "", background: "" };

/** @type {(value: number, highest: number) => number} */
const clamp = (value, highest) => Math.max(0, Math.min(highest, value));

class Row {
  /** A tab stays one for copying, followed by empty cells, until the row is changed.
   * @type {string[]} */
  characters = [];
  /** @type {Style[]} */
  styles = [];
  /** Whether the next row continues this one. */
  broken = false;
  #hasTabs = false;

  get size() {
    return this.characters.length;
  }

  /** @type {(column: number, character: string, style: Style) => void} */
  put(column, character, style) {
    if (column < this.size) this.#expandTabs();
    while (this.size < column) this.put(this.size, " ", BLANK);
    this.characters[column] = character;
    this.styles[column] = style;
    this.#hasTabs ||= character === "\t";
  }

  /** @type {(from: number, to: number) => void} */
  erase(from, to) {
    if (from >= this.size) return;
    this.#expandTabs();
    if (to >= this.size) {
      this.characters.length = from;
      this.styles.length = from;
      return;
    }
    this.characters.fill(" ", from, to);
    this.styles.fill(BLANK, from, to);
  }

  /** Return the text in runs of one style.
   * @param {boolean} finished whether another row follows */
  listRuns(finished) {
    /** @type {Run[]} */
    const runs = [];
    let start = 0;
    for (let end = 1; end <= this.size; end += 1) {
      if (this.styles[end] === this.styles[start]) continue;
      runs.push({ text: this.characters.slice(start, end).join(""), style: this.styles[start] });
      start = end;
    }
    if (!finished || this.broken) return runs;
    if (!runs.length) runs.push({ text: "", style: BLANK });
    runs[runs.length - 1].text += "\n";
    return runs;
  }

  #expandTabs() {
    if (this.#hasTabs) this.characters = this.characters.map((one) => (one && one !== "\t" ? one : " "));
    this.#hasTabs = false;
  }
}

export class Screen {
  #rows = [new Row()];
  #row = 0;
  #column = 0;
  #saved = { row: 0, column: 0 };
  #history;

  /** @param {{add: (line: Run[]) => void, clear: () => void}} history has the rows that leave at the top */
  constructor(history) {
    this.#history = history;
  }

  get empty() {
    return this.#rows.length === 1 && !this.#rows[0].size;
  }

  /** Return the rows. All but the last one are finished lines. */
  listLines() {
    const last = Math.max(
      this.#row,
      this.#rows.findLastIndex(({ size }) => size > 0),
    );
    return this.#rows.slice(0, last + 1).map((row, index) => row.listRuns(index < last));
  }

  clear() {
    this.#rows = [new Row()];
    this.#moveTo(0, 0);
    this.#history.clear();
  }

  /** Move the cursor to the start of an empty row below all text. */
  moveBelow() {
    const last = this.#rows.findLastIndex(({ size }) => size > 0);
    this.#column = 0;
    if (this.#row > last) return;
    this.#row = last;
    this.#feedLine();
  }

  /** @type {(text: string, style: Style) => void} */
  write(text, style) {
    for (const character of text) {
      if (character === "\n") this.#feedLine();
      else if (character === "\r") this.#column = 0;
      else if (character === "\b") this.#column = Math.max(0, this.#column - 1);
      else if (character === "\t") this.#tabulate(style);
      // BlueJ's terminal clears at a form feed, and its textbooks rely on that.
      else if (character === "\f") this.clear();
      else if (character !== "\x07") this.#put(character, style);
    }
  }

  /** Perform a control sequence, named by its final character. Unknown ones do nothing.
   * @type {(command: string, parameters: number[]) => void} */
  control(command, [first = 0, second = 0]) {
    const count = first || 1;
    const row = this.#row;
    const column = this.#column;
    if (command === "A") this.#moveTo(row - count, column);
    else if (command === "B") this.#moveTo(row + count, column);
    else if (command === "C") this.#moveTo(row, column + count);
    else if (command === "D") this.#moveTo(row, column - count);
    else if (command === "E") this.#moveTo(row + count, 0);
    else if (command === "F") this.#moveTo(row - count, 0);
    else if (command === "G") this.#moveTo(row, count - 1);
    else if (command === "d") this.#moveTo(count - 1, column);
    else if (command === "H" || command === "f") this.#moveTo(count - 1, second - 1);
    else if (command === "s") this.#saved = { row, column };
    else if (command === "u") this.#moveTo(this.#saved.row, this.#saved.column);
    else if (command === "X") this.#rows[row].erase(column, column + count);
    else if (command === "K") this.#eraseInRow(first);
    else if (command === "J") this.#eraseInScreen(first);
  }

  /** @param {number} mode 0 from the cursor, 1 up to the cursor, 2 all */
  #eraseInRow(mode) {
    this.#rows[this.#row].erase(mode ? 0 : this.#column, mode === 1 ? this.#column + 1 : Infinity);
  }

  /** @param {number} mode as for a row, or 3 for the history */
  #eraseInScreen(mode) {
    if (mode === 3) this.#history.clear();
    else if (mode === 2 || (mode === 0 && this.#row === 0 && this.#column === 0)) this.clear();
    else {
      this.#eraseInRow(mode);
      if (mode === 0) this.#rows.length = this.#row + 1;
      else for (const row of this.#rows.slice(0, this.#row)) row.erase(0, Infinity);
    }
  }

  /** @type {(row: number, column: number) => void} */
  #moveTo(row, column) {
    this.#row = clamp(row, ROWS - 1);
    this.#column = clamp(column, Math.max(COLUMNS - 1, this.#column));
    while (this.#rows.length <= this.#row) this.#rows.push(new Row());
  }

  /** @type {(character: string, style: Style) => void} */
  #put(character, style) {
    if (this.#column >= ROW_SIZE) {
      this.#rows[this.#row].broken = true;
      this.#feedLine();
    }
    this.#rows[this.#row].put(this.#column, character, style);
    this.#column += 1;
  }

  /** A tab moves over text without erasing it.
   * @param {Style} style */
  #tabulate(style) {
    if (this.#column < this.#rows[this.#row].size) {
      this.#column += TAB_SIZE - (this.#column % TAB_SIZE);
      return;
    }
    this.#put("\t", style);
    while (this.#column % TAB_SIZE) this.#put("", style);
  }

  #feedLine() {
    this.#row += 1;
    this.#column = 0;
    if (this.#row < this.#rows.length) return;
    this.#rows.push(new Row());
    let cells = this.#rows.reduce((sum, { size }) => sum + size, 0);
    while (this.#rows.length > ROWS || cells > CELLS) {
      const top = /** @type {Row} */ (this.#rows.shift());
      cells -= top.size;
      this.#row -= 1;
      this.#history.add(top.listRuns(true));
    }
  }
}
