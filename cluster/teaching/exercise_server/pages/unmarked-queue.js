// Finds the next student who waits for marks, without loading the whole class for each step.
//
// The table tells who was unmarked when it was loaded. Other markers work too, so the gateway is asked about the
// next of these students. Each request asks about twice as many as the one before, until one is still unmarked.

import { exercisePath, STUDENTS_PER_REQUEST } from "./requests.js";

/** Return the students who follow `current`, and then those before.
 * @type {(students: Student[], current?: number) => Student[]} */
function rotate(students, current) {
  const start = students.findIndex(({ number }) => number === current) + 1;
  return [...students.slice(start), ...students.slice(0, start)].filter(({ number }) => number !== current);
}

export class UnmarkedQueue {
  #gateway;
  #place;
  #table;
  #load;
  /** The rows of the table that have been marked since it was loaded.
   * @type {WeakSet<Student>} */
  #marked = new WeakSet();

  /**
   * @param {TeacherGateway} gateway
   * @param {Place} place
   * @param {{listed: Student[]}} table
   * @param {() => Promise<void>} load brings the whole table up to date
   */
  constructor(gateway, place, table, load) {
    this.#gateway = gateway;
    this.#place = place;
    this.#table = table;
    this.#load = load;
  }

  /** Return the number of the next unmarked student in the table's order, other than `current`.
   * @type {(current?: number) => Promise<number | undefined>} */
  async findNext(current) {
    const { listed } = this.#table;
    const waiting = rotate(listed, current).filter((row) => row.unmarked && !this.#marked.has(row));
    let asked = listed.filter(({ number }) => number === current);
    for (let size = 2; waiting.length; size = Math.min(2 * size, STUDENTS_PER_REQUEST)) {
      const batch = waiting.splice(0, size - asked.length);
      const unmarked = await this.#check([...asked, ...batch]);
      const next = batch.find(({ number }) => unmarked.has(number));
      if (next) return next.number;
      asked = [];
    }
    await this.#load(); // students may have submitted since
    this.#marked = new WeakSet();
    return rotate(this.#table.listed, current).find(({ unmarked }) => unmarked)?.number;
  }

  /** Return the numbers of those students who are still unmarked, and remember the others.
   * @param {Student[]} rows */
  async #check(rows) {
    /** @type {{students: Student[]}} */
    const { students } = await this.#gateway.call("GET", exercisePath(this.#place, "students", "", rows));
    const unmarked = new Set(students.filter((each) => each.unmarked).map(({ number }) => number));
    for (const row of rows) if (!unmarked.has(row.number)) this.#marked.add(row);
    return unmarked;
  }
}
