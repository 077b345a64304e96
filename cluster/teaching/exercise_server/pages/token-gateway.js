// Requests with the token of a tenant, or of the gateway's owner.

import { Gateway, OWN_URL, problemOf } from "./gateway.js";
import { write } from "./storage.js";
import { GatewayError } from "./student.js";
import { readResponse } from "./wording.js";

/** The gateway ends a check after 300 s. */
const TIMEOUT_MS = 330_000;

/** A refusal that names the field of the request that has caused it. */
export class FieldRefusal extends GatewayError {
  /** @param {Problem} problem */
  constructor(problem) {
    super(problem);
    this.path = problem.path ?? "";
    this.doubts = problem.doubts ?? [];
  }
}

/** @type {(error: unknown, path: string) => boolean} */
export const concernsField = (error, path) => error instanceof FieldRefusal && error.path === path;

export class TokenGateway extends Gateway {
  /** The token of this page, for a browser that stores nothing. */
  #entered = "";

  constructor() {
    super(OWN_URL);
  }

  get token() {
    return this.#entered || super.token;
  }

  /** Keep a token until the tab closes, where the playground keeps its token. An empty one is forgotten.
   * @param {string} token */
  useToken(token) {
    this.#entered = token;
    write("sessionStorage", `javacluster:token:${this.url}`, token || null);
  }

  /** Send a request once. Throws `GatewayError`.
   * @type {(method: string, path: string, body?: object, accept?: string) => Promise<Response>} */
  async send(method, path, body, accept) {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const response = await this.fetch(path, { method, body, accept, signal }).catch(() => {
      throw new GatewayError({ status: 0, detail: "the server can't be reached" });
    });
    if (!response.ok) throw new FieldRefusal(await problemOf(response));
    return response;
  }

  /** @type {(method: string, path: string, body?: object) => Promise<any>} */
  async call(method, path, body) {
    return readResponse(await this.send(method, path, body));
  }
}
