// A dialog that shows what other code would change in some files.

import { button, el } from "./dom.js";
import { mount } from "./mount.js";

export class Comparison {
  #title = el("h2", { id: "comparison-title" });
  #files = el("select", { "aria-label": "File" });
  #host = el("div", { class: "code" });
  #dialog = el("dialog", { id: "comparison", "aria-labelledby": "comparison-title" });
  #parent;
  /** @type {Promise<Editor> | undefined} */
  #editor;
  /** @type {ProjectFile[]} */
  #changed = [];

  /**
   * @param {HTMLElement} parent
   * @param {string} legend
   */
  constructor(parent, legend = "Green lines would be added to your code, and red ones removed.") {
    this.#parent = parent;
    const close = button({ class: "primary" }, () => this.#dialog.close(), "Close");
    this.#dialog.append(
      this.#title,
      el("p", { class: "muted" }, legend),
      this.#host,
      el("div", { class: "actions" }, this.#files, close),
    );
    this.#files.addEventListener("change", () => this.#showFile());
    this.#dialog.addEventListener("keydown", (event) => event.stopPropagation());
    this.#dialog.addEventListener("close", () => this.#dialog.remove());
  }

  /** @type {(name: string, own: {files: ProjectFile[]}, other: {files: ProjectFile[]}) => void} */
  show(name, own, other) {
    const [before, after] = [own, other].map(
      ({ files }) => new Map(files.filter(({ access }) => !access).map((file) => [file.name, file.text])),
    );
    const names = [...new Set([...after.keys(), ...before.keys()])];
    const changed = names.filter((one) => before.get(one) !== after.get(one));
    // Drafts may differ only in their arguments or input.
    this.#changed = (changed.length ? changed : names).map((one) => ({
      name: one,
      text: after.get(one) ?? "",
      earlier: before.get(one) ?? "",
      access: "readonly",
    }));
    this.#title.textContent = `Changes in ${name}`;
    this.#files.replaceChildren(...this.#changed.map((file) => el("option", {}, file.name)));
    this.#parent.append(this.#dialog);
    this.#dialog.showModal();
    this.#showFile();
  }

  async #showFile() {
    this.#editor ??= this.#createEditor();
    const editor = await this.#editor;
    const file = this.#changed[this.#files.selectedIndex];
    if (file) editor.show(file);
  }

  /** The editor's styles need its id, so it gets a shadow root of its own. */
  async #createEditor() {
    const { parent, createEditor } = await mount(this.#host, "page");
    const host = el("div", { id: "editor" });
    parent.append(host);
    return createEditor(host, { changed() {}, complete: async () => null });
  }
}
