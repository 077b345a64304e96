// A table of students with search, filters, sorting and pages. Only one page is in the document.

import { button, el, REPEATS } from "./dom.js";

const PAGE_ROWS = 50;
const COLLATOR = new Intl.Collator(undefined, { numeric: true, sensitivity: "base" });

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} name identifies the column
 * @property {(Node | string)[]} [heading] by default the name
 * @property {string} [kind] the class of its cells
 * @property {(row: Row) => number | string} key orders the rows
 * @property {(row: Row) => (Node | string)[]} draw
 */

/**
 * @template Row
 * @typedef {{name: string, accepts: (row: Row) => boolean}} Filter
 */

/** Searches ignore case and accents.
 * @param {string} text */
const fold = (text) => text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();

/** Return the first column of a table. With `open`, the names are buttons.
 * @type {<Row extends {id: string, name: string}>(open?: (row: Row) => void) => Column<Row>} */
export const nameColumn = (open) => ({
  name: "Student",
  key: ({ id, name }) => name || id,
  draw(row) {
    const { id, name } = row;
    const attributes = { class: "person", title: name ? `${name} (${id})` : id };
    const content = [el("b", {}, name || id), name && " ", el("span", { class: "muted" }, name && id)];
    return [open ? button(attributes, () => open(row), ...content) : el("span", attributes, ...content)];
  },
});

/** @template {{id: string, name: string}} Row */
export class StudentTable {
  /** The rows that pass the search and the filter, in order.
   * @type {Row[]} */
  listed = [];
  /** @type {Row[]} */
  #rows = [];
  /** @type {Column<Row>[]} */
  #columns = [];
  /** @type {Filter<Row>[]} */
  #filters = [];
  #order = { name: "", descending: false };
  #page = 0;
  #search = el("input", { type: "search", "aria-label": "Search", placeholder: "Name or ID" });
  #filter = el("select", { "aria-label": "Show" });
  #head = el("tr");
  #body = el("tbody");
  #range = el("span", { class: "muted", role: "status" });
  #previous = button(REPEATS, () => this.#turn(-1), "Previous");
  #next = button(REPEATS, () => this.#turn(1), "Next");
  #empty = el("p", { class: "nothing" });

  constructor() {
    const table = el("table", {}, el("thead", {}, this.#head), this.#body);
    this.element = el(
      "section",
      { id: "students", "aria-label": "Students" },
      el("div", { class: "controls" }, this.#search, this.#filter, this.#range, this.#previous, this.#next),
      el("div", { class: "scroll", role: "group", "aria-label": "Table of students", tabindex: 0 }, table),
      this.#empty,
    );
    this.#search.addEventListener("input", () => this.#list(0));
    this.#filter.addEventListener("change", () => this.#list(0));
    this.#body.addEventListener("keydown", (event) => this.#moveFocus(event));
  }

  /** Replace the content. The search, filter, order, page and focus stay.
   * @type {(rows: Row[], columns: Column<Row>[], filters: Filter<Row>[]) => void} */
  show(rows, columns, filters) {
    const chosen = this.#filter.value;
    this.#rows = rows;
    this.#columns = columns;
    this.#filters = [{ name: "All students", accepts: () => true }, ...filters];
    const options = this.#filters.flatMap(({ name, accepts }, index) => {
      const size = rows.filter(accepts).length;
      if (index && !size && name !== chosen) return [];
      return [el("option", { value: name, selected: name === chosen }, `${name} (${size})`)];
    });
    this.#filter.replaceChildren(...options);
    this.#list(this.#page);
  }

  /** @param {string} name */
  applyFilter(name) {
    this.#filter.value = name;
    this.#search.value = "";
    this.#list(0);
    this.#filter.focus();
  }

  /** Turn to a row's page, and focus the row.
   * @param {(row: Row) => boolean} matches */
  focusRow(matches) {
    const index = this.listed.findIndex(matches);
    if (index < 0) return this.#search.focus();
    this.#page = Math.floor(index / PAGE_ROWS);
    this.#draw();
    this.#focusCell(index % PAGE_ROWS, 0);
  }

  /** @param {number} page */
  #list(page) {
    const words = fold(this.#search.value).split(/\s+/).filter(Boolean);
    const { accepts } = this.#filters.find(({ name }) => name === this.#filter.value) ?? this.#filters[0];
    const { key } = this.#findSorted();
    const sign = this.#order.descending ? -1 : 1;
    /** @type {(one: number | string, other: number | string) => number} */
    const compare = (one, other) =>
      typeof one === "string" ? COLLATOR.compare(one, String(other)) : one - Number(other);
    const first = this.#columns[0].key;
    this.listed = this.#rows
      .filter((row) => accepts(row) && words.every((word) => fold(`${row.name} ${row.id}`).includes(word)))
      .sort((one, other) => sign * compare(key(one), key(other)) || compare(first(one), first(other)));
    this.#page = Math.max(0, Math.min(page, Math.ceil(this.listed.length / PAGE_ROWS) - 1));
    this.#draw();
  }

  #findSorted() {
    return this.#columns.find(({ name }) => name === this.#order.name) ?? this.#columns[0];
  }

  /** @param {number} step */
  #turn(step) {
    this.#list(this.#page + step);
    const [pressed, other] = step > 0 ? [this.#next, this.#previous] : [this.#previous, this.#next];
    if (pressed.disabled) other.focus();
  }

  /** @param {Column<Row>} column */
  #drawHeading(column) {
    const { name, heading = [name], kind = "" } = column;
    const sorted = column === this.#findSorted();
    const sort = () => {
      this.#order = { name, descending: sorted && !this.#order.descending };
      this.#list(0);
    };
    return el(
      "th",
      {
        scope: "col",
        class: kind,
        "aria-sort": sorted && (this.#order.descending ? "descending" : "ascending"),
      },
      button({ class: "plain", title: `Sort by ${name}` }, sort, ...heading),
    );
  }

  #draw() {
    const cell = this.element.querySelector(":is(th, td):focus-within");
    const focused = cell instanceof HTMLTableCellElement && [
      cell.closest("tr")?.rowIndex ?? 0,
      cell.cellIndex,
    ];
    const start = this.#page * PAGE_ROWS;
    const rows = this.listed.slice(start, start + PAGE_ROWS);
    /** @param {Row} row */
    const drawCells = (row) =>
      this.#columns.map(({ kind = "", draw }, index) =>
        el(index ? "td" : "th", { class: kind, scope: !index && "row" }, ...draw(row)),
      );
    this.#head.replaceChildren(...this.#columns.map((column) => this.#drawHeading(column)));
    this.#body.replaceChildren(...rows.map((row) => el("tr", {}, ...drawCells(row))));
    const total = this.listed.length;
    const range = total ? `${start + 1}–${start + rows.length} of ${total.toLocaleString()}` : "";
    if (this.#range.textContent !== range) this.#range.textContent = range;
    this.#previous.hidden = this.#next.hidden = total <= PAGE_ROWS;
    this.#previous.disabled = !start;
    this.#next.disabled = start + PAGE_ROWS >= total;
    this.#empty.hidden = total > 0;
    this.#empty.textContent = this.#rows.length ? "No student matches." : "There are no students yet.";
    this.#setTabStop(this.#body.querySelector("button"));
    if (focused) this.#focusCell(focused[0] - 1, focused[1]);
  }

  /** The table's body is one stop for Tab. Arrow keys move within it.
   * @param {HTMLButtonElement | null} stop */
  #setTabStop(stop) {
    for (const one of this.#body.querySelectorAll("button")) one.tabIndex = one === stop ? 0 : -1;
  }

  /** Row -1 is the head.
   * @type {(row: number, column: number) => void} */
  #focusCell(row, column) {
    const target = (row < 0 ? this.#head : this.#body.rows[row])?.cells[column]?.querySelector("button");
    if (target && row >= 0) this.#setTabStop(target);
    target?.focus();
  }

  /** @param {KeyboardEvent} event */
  #moveFocus(event) {
    const step = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] }[event.key];
    if (!step || event.altKey) return;
    let cell = /** @type {HTMLElement} */ (event.target).closest("th, td");
    if (!(cell instanceof HTMLTableCellElement)) return;
    let [row, column] = [cell.closest("tr")?.sectionRowIndex ?? 0, cell.cellIndex];
    do {
      [row, column] = [row + step[0], column + step[1]];
      cell = this.#body.rows[row]?.cells[column];
    } while (cell && !cell.querySelector("button"));
    if (!cell) return;
    event.preventDefault();
    this.#focusCell(row, column);
  }
}
