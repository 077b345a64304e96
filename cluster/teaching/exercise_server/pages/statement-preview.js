// The editor's preview of a statement. The gateway renders the Markdown, so the preview is what students get.
// The preview also keeps the exercise's title in step with the statement's first heading.

import { drawRemarks } from "./check-report.js";
import { el } from "./dom.js";
import { formatError } from "./grade-notes.js";
import { bytesOf } from "./project.js";
import { drawStatement } from "./statement.js";

const TYPING_PAUSE_MS = 300;

export class PreviewPane {
  element = el("div", {
    id: "statement-preview",
    class: "view",
    role: "region",
    "aria-label": "Preview",
    tabindex: 0,
  });
  /** While this is set, a late response is ignored. It could set the title, and so save a discarded draft again. */
  isSuspended = false;
  #gateway;
  #draft;
  #timer = 0;
  #lastRefresh = Promise.resolve();
  /** @type {{request: string, response: StatementPreview} | undefined} */
  #cached;

  /**
   * @param {TeacherGateway} gateway
   * @param {import("./folder-draft.js").FolderDraft} draft
   */
  constructor(gateway, draft) {
    this.#gateway = gateway;
    this.#draft = draft;
  }

  /** Refresh the preview when the teacher pauses typing. */
  schedule() {
    clearTimeout(this.#timer);
    const refresh = () =>
      this.refresh().catch((error) => this.element.prepend(...drawRemarks([formatError(error)])));
    this.#timer = setTimeout(refresh, TYPING_PAUSE_MS);
  }

  /** Each request occupies one of the gateway's few reader processes, so it waits for the request before it. */
  refresh() {
    clearTimeout(this.#timer);
    this.#lastRefresh = this.#lastRefresh.catch(() => {}).then(() => this.#fetchAndDraw());
    return this.#lastRefresh;
  }

  async #fetchAndDraw() {
    const draft = this.#draft;
    const body = { markdown: draft.markdown, paths: draft.state.files.map(({ name }) => name) };
    const request = JSON.stringify(body);
    if (request !== this.#cached?.request) {
      const response = await this.#gateway.call("POST", "v1/authoring/statements", body);
      this.#cached = { request, response };
    }
    const { html, warnings } = this.#cached.response;
    if (body.markdown !== draft.markdown || this.isSuspended) return;
    const heading = new DOMParser().parseFromString(html, "text/html").querySelector("h1");
    draft.followHeading(heading?.textContent.trim() ?? "");
    /** @param {string} path */
    const loadAttachment = async (path) => new Blob([bytesOf(draft.find(path) ?? { name: path, text: "" })]);
    const title = draft.title || draft.state.folderName;
    const statement = drawStatement(html, title, loadAttachment, draft.state.values.language);
    this.element.replaceChildren(...drawRemarks(warnings), statement);
  }
}
