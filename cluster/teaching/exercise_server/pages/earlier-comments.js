// The comments that markers have written for an exercise, which a marker can use again.
//
// The comments of the whole class are read once. To find those that other markers add, each later step reads the
// next group of students, so that a step costs the same in a class of any size.

import { exercisePath } from "./requests.js";

const GROUP = 50;

export class EarlierComments {
  #gateway;
  #place;
  /** @type {string[]} */
  #texts = [];
  #hasReadAll = false;
  #position = 0;

  /**
   * @param {TeacherGateway} gateway
   * @param {Place} place
   */
  constructor(gateway, place) {
    this.#gateway = gateway;
    this.#place = place;
  }

  /** Put the texts that this marker has just saved first.
   * @param {string[]} texts */
  add(texts) {
    this.#texts = [...new Set([...texts, ...this.#texts])];
  }

  /** Return the texts, with those that have become known by now.
   * @param {Student[]} students the class */
  async update(students) {
    if (this.#position >= students.length) this.#position = 0;
    const group = this.#hasReadAll ? students.slice(this.#position, this.#position + GROUP) : [];
    this.#position += group.length;
    try {
      const { comments } = await this.#gateway.call("GET", exercisePath(this.#place, "comments", "", group));
      this.#texts = [...new Set([...this.#texts, ...comments])];
      this.#hasReadAll = true;
    } catch {
      // A marker can do without the newest comments.
    }
    return this.#texts;
  }
}
