// The shadow root of a playground. It keeps the styles of a page and of the playground apart, and only there
// can CodeMirror add its styles under a Content Security Policy without `unsafe-inline`.

import { el } from "./dom.js";

/** The playgrounds of a page share their sheets.
 * @type {Map<string, CSSStyleSheet>} */
const parsedSheets = new Map();

/** Add a style sheet to the shadow root that has this element, unless it is there.
 * @type {(element: Element, name: string) => Promise<unknown>} */
export async function loadStyles(element, name) {
  const root = /** @type {ShadowRoot} */ (element.getRootNode());
  const bundled = import.meta.sheets?.[name];
  return bundled ? adoptSheet(root, bundled) : linkSheet(root, name);
}

/** @type {(root: ShadowRoot, text: string) => void} */
function adoptSheet(root, text) {
  let sheet = parsedSheets.get(text);
  if (!sheet) {
    sheet = new CSSStyleSheet();
    sheet.replaceSync(text);
    parsedSheets.set(text, sheet);
  }
  if (!root.adoptedStyleSheets.includes(sheet)) root.adoptedStyleSheets = [...root.adoptedStyleSheets, sheet];
}

/** @type {(root: ShadowRoot, name: string) => Promise<unknown>} */
function linkSheet(root, name) {
  const { href } = new URL(name, import.meta.url);
  const link =
    [...root.querySelectorAll("link")].find((each) => each.href === href) ??
    root.appendChild(el("link", { rel: "stylesheet", href }));
  if (link.sheet) return Promise.resolve();
  return new Promise((resolve, reject) => {
    link.addEventListener("load", resolve);
    link.addEventListener("error", () => {
      link.remove();
      reject(new Error(`${name} can't be loaded`));
    });
  });
}

/** Load the styles and the editor; until then the host shows its own content.
 * @type {(host: HTMLElement, layout: "page" | "embedded", styles?: string[]) => Promise<{parent: HTMLElement, plain: boolean, createEditor: (parent: HTMLElement, hooks: EditorHooks) => Editor}>} */
export async function mount(host, layout, styles = []) {
  const slot = el("slot");
  host.attachShadow({ mode: "open" }).append(slot);
  const loaded = ["theme.css", "playground.css", "editor.css", ...styles].map((name) =>
    loadStyles(slot, name),
  );
  const [editor] = await Promise.all([import("./code-editor.js").catch(() => null), ...loaded]);
  const { createEditor } = editor ?? (await import("./text-editor.js"));
  const parent = el("div", { id: "playground", class: `${layout}${editor ? "" : " plain-editor"}` });
  slot.replaceWith(parent);
  return { parent, plain: !editor, createEditor };
}
