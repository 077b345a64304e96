// Requests to a gateway. A token is kept in a session of the browser, and is sent to this gateway only.

import { ask } from "./dialogs.js";
import { sleep } from "./dom.js";
import { endSession, openSession, readCredential } from "./sessions.js";
import { read, write } from "./storage.js";

/** The gateway that served this script, with its path prefix. */
export const OWN_URL = new URL("..", import.meta.url);

/** The first diagnostics start a compiler, which takes long on a busy host. */
const TIMEOUT_MS = 20_000;
const PREPARATION_POLL_MS = 4000;

/** Return the token in what a user has entered, which may be a whole link that ends in `#TOKEN`.
 * @param {string} text */
export const extractToken = (text) => text.replace(/^https?:\/\/[^#]*#/i, "");

export class Gateway extends EventTarget {
  /** The beginning of the paths that run and check programs. */
  api = "v1/";
  /** Whether the user is a student of an exercise, who has no say in the token, the JDK and the tests. */
  restricted = false;
  /** Whether the user may run JUnit tests. */
  runsTests = true;
  /** Whether programs get jars that are not among the project's files. */
  addsJars = false;
  #key;
  #unsaved = "";

  /** @param {URL} url */
  constructor(url) {
    super();
    this.url = new URL(url.pathname.replace(/\/?$/, "/"), url);
    this.#key = `javacluster:token-session:${this.url}`;
  }

  /** The ID of the token's session. A tab keeps its token, and a tab without one gets the token entered last. */
  get session() {
    const own = read("sessionStorage", this.#key) ?? "";
    if (readCredential(own)) return own;
    const latest = read("localStorage", this.#key) ?? "";
    if (!readCredential(latest)) return "";
    write("sessionStorage", this.#key, latest);
    return latest;
  }

  get token() {
    return this.#unsaved || readCredential(this.session);
  }

  /** Ask the user for a token, and return whether one was entered.
   * @type {(parent: ParentNode, text: string) => Promise<boolean>} */
  async askToken(parent, text) {
    const token = await ask(parent, {
      title: "Access token",
      text: `${text} Your teacher or the cluster's operator has one. It is kept until you close the browser.`,
      label: "Token",
      type: "password",
      confirm: "Use token",
      check: (value) => (/^[!-~]*$/.test(value) ? "" : "A token has no spaces and only ASCII characters."),
    });
    if (token === null) return false;
    this.useToken(extractToken(token));
    return token !== "";
  }

  /** Keep a token, and dispatch `token`. An empty one ends the session of the present token, in all tabs.
   * @param {string} token */
  useToken(token) {
    if (token) {
      const session = openSession(token, "teacher");
      write("sessionStorage", this.#key, session);
      write("localStorage", this.#key, session);
      this.#unsaved = session ? "" : token;
    } else {
      endSession(this.session);
      this.#unsaved = "";
    }
    this.dispatchEvent(new Event("token"));
  }

  /** While `isWaiting`, pass on a sentence about the JDK that programs wait for; an empty one ends it.
   * @type {(isWaiting: () => boolean, show: (text: string) => void) => Promise<void>} */
  async explainWait(isWaiting, show) {
    let shown = "";
    do {
      await sleep(PREPARATION_POLL_MS);
      if (!isWaiting()) return;
      // Without a credential, which may be a student's.
      const signal = AbortSignal.timeout(TIMEOUT_MS);
      const runtimes = await fetch(new URL("v1/runtimes", this.url), { signal })
        .then((response) => response.json())
        .catch(() => null);
      const [preparation] = runtimes?.preparations ?? [];
      const text = preparation ? `Please wait: ${preparation}. That can take a minute or more.` : "";
      if (text !== shown && isWaiting()) show(text);
      shown = text;
    } while (shown); // a server that is only busy gets one question
  }

  /** Return a request for a program in the form that `api` takes.
   * @type {(request: object) => object} */
  adapt(request) {
    return request;
  }

  /** GET a path, or POST `body` as JSON, unless `method` names another one.
   * @type {(path: string, options?: {method?: string, body?: object, accept?: string, headers?: object, signal?: AbortSignal, keepalive?: boolean}) => Promise<Response>} */
  fetch(
    path,
    {
      body,
      method = body ? "POST" : "GET",
      accept = "application/json",
      headers: more,
      signal = AbortSignal.timeout(TIMEOUT_MS),
      keepalive = false,
    } = {},
  ) {
    const headers = {
      ...more,
      Accept: accept,
      ...(body && { "Content-Type": "application/json" }),
      ...(this.token && { Authorization: `Bearer ${this.token}` }),
    };
    return fetch(new URL(path, this.url), {
      method,
      headers,
      body: JSON.stringify(body),
      signal,
      keepalive,
    });
  }

  /** @param {string} path */
  async json(path, timeout = TIMEOUT_MS) {
    const response = await this.fetch(path, { signal: AbortSignal.timeout(timeout) });
    if (!response.ok) throw new Error(`${path}: ${response.status}`);
    return response.json();
  }
}

/** Read an error response, which may be that of a proxy.
 * @type {(response: Response) => Promise<Problem>} */
export async function problemOf(response) {
  const { status } = response;
  const fallback = {
    status,
    title: `Error ${status}`,
    detail: `The server responded with status ${status}.`,
  };
  return { ...fallback, ...(await response.json().catch(() => ({}))) };
}
