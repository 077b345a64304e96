// Requests with the credential of a teacher's link or of a course's link. It is sent only as a token.

import { Gateway, problemOf } from "./gateway.js";
import { GatewayError } from "./student.js";
import { readResponse } from "./wording.js";

const TIMEOUT_MS = 60_000;

export class LinkGateway extends Gateway {
  #credential;

  /**
   * @param {URL} url
   * @param {string} credential
   */
  constructor(url, credential) {
    super(url);
    this.#credential = credential;
  }

  get token() {
    return this.#credential;
  }

  /** Send a request once. Throws `GatewayError`.
   * @type {(method: string, path: string, body?: object) => Promise<any>} */
  async call(method, path, body) {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await this.fetch(path, { method, body, signal }).catch(() => {
      throw new GatewayError({ status: 0, detail: "the server can't be reached" });
    });
    if (!response.ok) throw new GatewayError(await problemOf(response));
    return readResponse(response);
  }
}

/** Return the path of a route below an exercise, for one course or for all.
 * @type {(place: Place, route?: string) => string} */
export const exercisePath = ({ exercise, course }, route = "") =>
  `v1/exercises/${exercise}${route && `/${route}`}${course ? `?course=${course}` : ""}`;
