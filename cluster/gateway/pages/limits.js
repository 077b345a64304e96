// Offers a higher limit to a program that has reached one, if the gateway allows that.

import { button } from "./dom.js";
import { formatSize } from "./text.js";

/** The limits that can be raised, by a run's verdict and detail.
 * @type {Record<string, "wall_s" | "cpu_s" | "memory_bytes" | "output_bytes">} */
const LIMITS = {
  "time_limit wall": "wall_s",
  "time_limit cpu": "cpu_s",
  "memory_limit heap": "memory_bytes",
  "output_limit stdout": "output_bytes",
  "output_limit stderr": "output_bytes",
};

/** The raised limits of each project. They last until it is replaced, or the page is closed. */
export class RaisedLimits {
  #gateway;
  /** @type {WeakMap<Project, Record<string, number>>} */
  #raised = new WeakMap();

  /** @param {import("./gateway.js").Gateway} gateway */
  constructor(gateway) {
    this.#gateway = gateway;
  }

  /** Return the request's field `limits`, if it needs one.
   * @param {Project} project */
  fieldFor(project) {
    const limits = this.#raised.get(project);
    return limits ? { limits } : {};
  }

  /** Return a button that raises the limit which ended a run to its maximum; null if there is none to raise.
   * @type {(run: RunResult, project: Project, rerun: () => void) => Promise<HTMLElement | null>} */
  async drawOffer({ verdict, detail }, project, rerun) {
    const name = LIMITS[`${verdict} ${detail}`];
    if (!name || this.#gateway.restricted) return null;
    /** @type {Runtimes | null} */
    const runtimes = await this.#gateway.json("v1/runtimes").catch(() => null);
    const raised = this.#raised.get(project);
    const maximum = runtimes?.limits_max?.[name];
    if (!maximum || maximum <= (raised?.[name] ?? runtimes.limits[name])) return null;
    const raise = () => {
      this.#raised.set(project, { ...raised, [name]: maximum });
      rerun();
    };
    const amount = name.endsWith("_s") ? `${maximum} s` : formatSize(maximum);
    return button({ class: "fix" }, raise, `Run again with up to ${amount}`);
  }
}
