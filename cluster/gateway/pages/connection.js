// One run of a program: over a WebSocket, or over HTTP where that is not available.

import { referToOriginals } from "./copies.js";
import { readEvents } from "./events.js";
import { problemOf } from "./gateway.js";
import { toBase64 } from "./text.js";

const MESSAGE_BYTES = 32 * 1024;
/** For this long, a run that the server has no capacity for is sent again. */
const PATIENCE_MS = 120_000;
const BACKOFF_MS = 1000;
const BACKOFF_MAX_MS = 8000;

/** Return the milliseconds that a server without capacity asks to wait; null after any other end.
 * @param {RunEnd} end */
function readRetryAfter(end) {
  if (end.type !== "error") return null;
  const { status, verdict } = end.problem;
  // The gateway's own limits have no verdict. A proxy whose gateway is down names no time.
  const lacksCapacity = verdict
    ? ["overloaded", "queue_timeout"].includes(verdict)
    : [429, 503].includes(status) && Boolean(end.retry_after_s);
  return lacksCapacity ? 1000 * (end.retry_after_s || 1) : null;
}

/** @typedef {{seed?: number, trace?: {typed_input?: boolean}}} ReplayFields */

/** @type {(request: ReplayFields) => object} */
const omitReplay = (request) => ({
  ...request,
  seed: undefined,
  trace: request.trace && { ...request.trace, typed_input: undefined },
});

/** @typedef {ReplayFields & {stdin?: string, display?: string}} RunFields */

export class Connection {
  #gateway;
  #listener;
  #abort = new AbortController();
  /** @type {WebSocket | null} */
  #socket = null;
  #sent = 0;
  /** Whether the program has begun to run. */
  started = false;
  stopped = false;

  /**
   * @param {import("./gateway.js").Gateway} gateway
   * @param {(event: RunEvent) => void} listener
   */
  constructor(gateway, listener) {
    this.#gateway = gateway;
    this.#listener = listener;
  }

  /** Whether the program can get input now. */
  get interactive() {
    return this.#socket?.readyState === WebSocket.OPEN;
  }

  /** Run a program. Rejects if it is cancelled or the connection is lost.
   * @type {(request: RunFields) => Promise<RunEnd>} */
  run(request) {
    return this.#awaitTurn(() => this.#tryRun(request));
  }

  /** Run a program without typed input.
   * @type {(body: object) => Promise<RunEnd>} */
  post(body) {
    return this.#awaitTurn(() => this.#tryPost(body));
  }

  /** Repeat a request while the server lacks capacity. A program that has begun is never repeated.
   * @type {(send: () => Promise<RunEnd>) => Promise<RunEnd>} */
  async #awaitTurn(send) {
    const deadline = performance.now() + PATIENCE_MS;
    for (let backoff = BACKOFF_MS; ; backoff = Math.min(2 * backoff, BACKOFF_MAX_MS)) {
      const end = await send();
      const retryAfter = readRetryAfter(end);
      const remaining = deadline - performance.now();
      if (retryAfter === null || retryAfter > remaining || this.started || this.stopped) return end;
      this.#listener({ type: "waiting_for_capacity" });
      // With jitter, so that a class does not come back all at once.
      const delay = Math.max(retryAfter, backoff) * (1 + Math.random() / 2);
      await this.#sleep(Math.min(delay, remaining));
    }
  }

  /** Rejects if the run is cancelled.
   * @param {number} milliseconds */
  #sleep(milliseconds) {
    const { signal } = this.#abort;
    return new Promise((resolve, reject) => {
      setTimeout(resolve, milliseconds);
      signal.addEventListener("abort", () => reject(signal.reason));
    });
  }

  /** @type {(request: RunFields) => Promise<RunEnd>} */
  async #tryRun(request) {
    const withFiles = { ...request, return_files: true };
    const end = await this.#connect(withFiles);
    if (end && this.stopped) return end;
    if (end) return this.#mayLackReplays(request, end) ? this.#tryRun(omitReplay(request)) : end;
    this.#socket = null;
    this.#listener({ type: "input_unavailable" });
    return this.#tryPost(withFiles);
  }

  /** @type {(body: object) => Promise<RunEnd>} */
  async #tryPost(body) {
    const end = await this.#fetch(body);
    return this.#mayLackReplays(body, end) ? this.#tryPost(omitReplay(body)) : end;
  }

  /** @type {(request: object) => object} */
  #encode(request) {
    const adapted = this.#gateway.adapt(request);
    return this.#gateway.restricted ? adapted : (referToOriginals(adapted) ?? adapted);
  }

  /** Some JDKs can't take a seed or `typed_input`. The program then runs without, and Step says if its run differs.
   * @type {(request: ReplayFields, end: RunEnd) => boolean} */
  #mayLackReplays({ seed, trace }, end) {
    const isRefused = end.type === "error" && end.problem.verdict === "internal_error";
    return (seed !== undefined || Boolean(trace?.typed_input)) && isRefused && !this.started;
  }

  /** @type {(body: object) => Promise<RunEnd>} */
  async #fetch(body) {
    const response = await this.#gateway.fetch(`${this.#gateway.api}run`, {
      body: this.#encode(body),
      accept: "text/event-stream",
      signal: this.#abort.signal,
    });
    if (!response.ok || !response.body) {
      return {
        type: "error",
        problem: await problemOf(response),
        retry_after_s: Number(response.headers.get("Retry-After")),
      };
    }
    if (response.headers.get("Content-Type")?.startsWith("application/json")) {
      /** @type {ProgramResult} */
      const result = await response.json(); // a student's run has no events
      for (const stream of /** @type {const} */ (["stdout", "stderr"]))
        this.#listener({ type: "output", stream, text: result.runs.at(0)?.[stream] ?? "" });
      return { type: "result", result };
    }
    for await (const event of readEvents(response.body)) {
      if (event.type === "verdict") return { ...event, type: event.result ? "result" : "error" };
      if (event.type === "compiled") this.started = true;
      this.#listener(event);
    }
    throw new Error("the stream ended without a result");
  }

  /** @param {string} text */
  write(text) {
    const bytes = new TextEncoder().encode(text);
    this.#sent += bytes.length;
    for (let at = 0; at < bytes.length; at += MESSAGE_BYTES) {
      this.#send({ type: "input", base64: toBase64(bytes.subarray(at, at + MESSAGE_BYTES)) });
    }
  }

  endInput() {
    this.#send({ type: "end_input" });
  }

  /** @param {WindowEvent[]} events */
  sendWindowEvents(events) {
    this.#send({ type: "window_events", events });
  }

  /** @param {number} number */
  acknowledgeFrame(number) {
    this.#send({ type: "frame_ack", number });
  }

  /** End the program, and await its result if it can have one. A second call no longer waits. */
  stop() {
    if (this.started && this.interactive && !this.stopped) this.#send({ type: "stop" });
    else this.cancel();
    this.stopped = true;
  }

  /** The gateway cancels the program of a client that disconnects. */
  cancel() {
    this.stopped = true;
    this.#abort.abort();
  }

  /** @param {object} message */
  #send(message) {
    if (this.interactive) this.#socket?.send(JSON.stringify(message));
  }

  /** Resolves to null if the handshake fails, as behind a proxy that does not forward WebSockets.
   * @type {(request: RunFields) => Promise<RunEnd | null>} */
  #connect(request) {
    this.#abort.signal.throwIfAborted();
    const { api, url, token } = this.#gateway;
    const socket = new WebSocket(new URL(`${api}connect`, url).href.replace(/^http/, "ws"));
    let opened = false;
    this.#socket = socket;
    return new Promise((resolve, reject) => {
      this.#abort.signal.addEventListener("abort", () => {
        reject(this.#abort.signal.reason);
        socket.close();
      });
      socket.onopen = () => {
        opened = true;
        this.#listener({ type: "connected" });
        this.#send({
          type: "start",
          request: this.#encode(request),
          ...(token && { token }),
          ...(request.display === "windows" && { live_windows: true }),
        });
        if (request.stdin) this.endInput();
      };
      socket.onclose = () => (opened ? reject(new Error("the connection was lost")) : resolve(null));
      socket.onmessage = ({ data }) => {
        /** @type {RunEvent | RunEnd} */
        const event = JSON.parse(data);
        if (event.type === "result" || event.type === "error") return resolve(event);
        if (event.type === "compiled") this.started = true;
        if (event.type === "restarted") {
          this.#sent = 0;
          if (request.stdin) this.endInput();
        }
        const outdated = event.type === "waiting" && event.input_bytes < this.#sent;
        if (!outdated) this.#listener(event);
      };
    });
  }
}
