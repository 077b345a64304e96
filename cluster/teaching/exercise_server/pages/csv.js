// Tables for spreadsheets. Texts stay text, as in cluster/teaching/class_grading/reports/csv_output.py.

import { menu } from "./dialogs.js";
import { download } from "./dom.js";
import { formatError } from "./grade-notes.js";

/** @typedef {(string | number | null)[][]} Table */

/** The start of a formula, also in full-width forms and after characters that spreadsheets skip. */
const FORMULA = /^[ '"\u00a0]*[=+\-@\t\r\n\uff1d\uff0b\uff0d\uff20]/;

/** Semicolons come with decimal commas. The byte order mark tells Excel that the text is UTF-8.
 * @type {(table: Table, separator: "," | ";") => string} */
export function formatCsv(table, separator) {
  /** @param {Table[0][0]} cell */
  const formatCell = (cell) => {
    if (typeof cell === "number") return separator === ";" ? String(cell).replace(".", ",") : String(cell);
    if (!cell) return "";
    return `"${FORMULA.test(cell) ? "'" : ""}${cell.replaceAll('"', '""')}"`;
  };
  return `\ufeff${table.map((row) => `${row.map(formatCell).join(separator)}\r\n`).join("")}`;
}

/** The gateway defines the columns, so that they are those of the commands.
 * @type {(load: () => Promise<{name: string, table: Table}>, notice: import("./dialogs.js").Notice) => HTMLElement} */
export function exportMenu(load, notice) {
  /** @param {"," | ";"} separator */
  const save = async (separator) => {
    try {
      const { name, table } = await load();
      download(`${name}.csv`, formatCsv(table, separator));
    } catch (error) {
      notice.show(formatError(error), { error: true });
    }
  };
  return menu("Export", () => [
    ["CSV with commas", () => save(",")],
    ["CSV with semicolons", () => save(";")],
  ]);
}
