// An exercise's statement. Its HTML is rebuilt from an allowlist, so the page does not rely on the gateway's.

import { download, el } from "./dom.js";
import { messageOf } from "./text.js";

/** @typedef {(id: string) => Promise<Blob>} LoadAttachment */

const TAGS = `p div span blockquote pre br hr a img figure figcaption details summary ul ol li dl dt dd
  table caption thead tbody tfoot tr th td b strong i em u ins s del mark small sub sup code kbd`.split(
  /\s+/,
);
const ATTRIBUTES = `align start type open width height colspan rowspan alt title download lang dir
  data-anchor data-attachment data-type`.split(/\s+/);
const CLASSES = /^(formula( display)?|absent-image|language-java|markdown-alert[\w -]*)$/i;
const CONCURRENT_DOWNLOADS = 4;
/** Code and formulas run from left to right in any sentence, and say nothing about its direction. */
const CODE = "code, pre, kbd, .formula";
/** The items of a list and the cells of a table follow it. */
const BLOCKS = "article, div, p, h2, h3, h4, h5, h6, ul, ol, dl, table, blockquote, details, figure";
const RIGHT_TO_LEFT = /^[\u0590-\u08ff\ufb1d-\ufdff\ufe70-\ufefc\u{10800}-\u{10fff}\u{1e800}-\u{1efff}]/u;

/** @type {(node: Node) => (Node | string)[]} */
function rebuild(node) {
  if (!(node instanceof Element)) return node instanceof Text ? [node.data] : [];
  const children = [...node.childNodes].flatMap(rebuild);
  const level = /^h([1-6])$/.exec(node.localName)?.[1];
  if (!level && !TAGS.includes(node.localName)) return children;
  // The page's own heading is the only one of level 1.
  const name = level ? `h${Math.max(2, Number(level))}` : node.localName;
  const element = el(/** @type {"p"} */ (name), {}, ...children);
  for (const { name: key, value } of node.attributes) {
    if (ATTRIBUTES.includes(key)) element.setAttribute(key, value);
    else if (key === "class" && CLASSES.test(value)) element.className = value.toLowerCase();
    else if (key === "src" && name === "img" && /^data:image\//i.test(value))
      element.setAttribute(key, value);
    else if (key === "href" && /^(?:https?|mailto):/i.test(value))
      Object.assign(element, { href: value, target: "_blank", rel: "noopener noreferrer" });
    else if (key === "href" && value.startsWith("#")) element.dataset.fragment = value.slice(1);
  }
  if (element.matches("pre, table, .display")) element.tabIndex = 0; // they may scroll
  return [element];
}

/** Give each block the direction of most of its words, unless the teacher has set one. `dir="auto"` would go by the
 * first letter, and so reverse a Hebrew sentence that begins with "Java".
 * Returns the number of right-to-left words minus the number of others.
 * @type {(node: Node, isSet?: boolean) => number} */
function setDirections(node, isSet = false) {
  if (!(node instanceof HTMLElement)) {
    const words = node.textContent?.match(/\p{L}[\p{L}\p{M}]*/gu) ?? [];
    return words.reduce((sum, word) => sum + (RIGHT_TO_LEFT.test(word) ? 1 : -1), 0);
  }
  if (node.matches(CODE)) {
    node.dir ||= "ltr";
    return 0;
  }
  const hasDirection = isSet || Boolean(node.dir);
  const balance = [...node.childNodes].reduce((sum, child) => sum + setDirections(child, hasDirection), 0);
  if (balance && !hasDirection && node.matches(BLOCKS)) node.dir = balance > 0 ? "rtl" : "ltr";
  return balance;
}

/** Scroll to a link's target, and let the keyboard and screen readers go on there.
 * @param {HTMLElement} target */
function jumpTo(target) {
  if (!target.hasAttribute("tabindex")) target.tabIndex = -1;
  target.scrollIntoView();
  target.focus({ preventScroll: true });
}

/** Make a link perform an action. It has no address: a fragment would replace the credential.
 * @type {(link: HTMLElement, action: () => unknown) => void} */
function activate(link, action) {
  Object.assign(link, { role: "link", tabIndex: 0 });
  link.addEventListener("click", action);
  link.addEventListener("keydown", ({ key }) => key === "Enter" && action());
}

/** @type {(parent: ParentNode, selector: string) => HTMLElement[]} */
const selectAll = (parent, selector) => /** @type {HTMLElement[]} */ ([...parent.querySelectorAll(selector)]);

/** Connect the links of a table of contents. Headings have the names that GitHub gives them.
 * @param {HTMLElement} article */
function connectFragments(article) {
  /** @type {Map<string, HTMLElement>} */
  const targets = new Map();
  /** @type {Map<string, number>} */
  const counts = new Map();
  const encode = (/** @type {string} */ name) => new URL(`#${name}`, location.href).hash.toLowerCase();
  for (const heading of selectAll(article, "h2, h3, h4, h5, h6")) {
    const words = heading.textContent.trim().toLowerCase();
    const name = words.replace(/[^\p{L}\p{M}\p{N} _-]/gu, "").replaceAll(" ", "-");
    const count = counts.get(name) ?? 0;
    counts.set(name, count + 1);
    targets.set(encode(count ? `${name}-${count}` : name), heading);
  }
  for (const anchor of selectAll(article, "[data-anchor]"))
    targets.set(encode(anchor.dataset.anchor ?? ""), anchor);
  for (const link of selectAll(article, "a[data-fragment]")) {
    const target = targets.get(encode(link.dataset.fragment ?? ""));
    if (target) activate(link, () => jumpTo(target));
  }
}

/** @type {(article: HTMLElement, load: LoadAttachment) => void} */
function connectHandouts(article, load) {
  for (const link of selectAll(article, "a[data-attachment]")) {
    const failure = el("span", { class: "bad", role: "alert" });
    activate(link, async () => {
      failure.remove();
      try {
        download(link.getAttribute("download") ?? "", await load(link.dataset.attachment ?? ""));
      } catch (error) {
        failure.textContent = ` (not downloaded: ${messageOf(error)})`;
        link.after(failure);
      }
    });
  }
}

/** A `blob:` URL would give an SVG the gateway's origin if a student opens it in a tab.
 * @type {(content: Blob, type?: string) => Promise<string>} */
const readDataUrl = (content, type) =>
  new Promise((resolve, reject) => {
    const reader = new FileReader();
    reader.onload = () => resolve(String(reader.result));
    reader.onerror = () => reject(reader.error);
    reader.readAsDataURL(new Blob([content], { type }));
  });

/** Load the images from the top down. Their requests need the credential, which `src` can't send.
 * @type {(article: HTMLElement, load: LoadAttachment) => void} */
function loadImages(article, load) {
  const waiting = selectAll(article, "img[data-attachment]");
  /** @type {Record<string, Promise<string>>} */
  const urls = {};
  const work = async () => {
    for (let image = waiting.shift(); image; image = waiting.shift()) {
      const { attachment = "", type } = image.dataset;
      try {
        urls[attachment] ??= load(attachment).then((content) => readDataUrl(content, type));
        image.setAttribute("src", await urls[attachment]);
      } catch (error) {
        const text = `${image.getAttribute("alt")} (not loaded: ${messageOf(error)})`;
        image.replaceWith(el("span", { class: "absent-image" }, text));
      }
    }
  };
  for (let count = 0; count < CONCURRENT_DOWNLOADS; count += 1) work();
}

/** Colour the code and typeset the formulas. Both stay plain text if the bundles are missing.
 * @param {HTMLElement} article */
async function decorate(article) {
  const [examples, formulas] = [selectAll(article, "code.language-java"), selectAll(article, ".formula")];
  const highlighting = examples.length ? await import("./highlighting.js").catch(() => null) : null;
  for (const code of examples) highlighting?.highlightJava(code);
  if (formulas.length) (await import("./formulas.js").catch(() => null))?.typeset(article, formulas);
}

/** @type {(html: string, title: string, load: LoadAttachment, language?: string) => HTMLElement} */
export function drawStatement(html, title, load, language) {
  // The page's policy forbids the attribute `style`, even in a parsed document.
  const aligned = html.replace(/<(t[hd]) style="text-align:/g, '<$1 align="');
  const { body } = new DOMParser().parseFromString(aligned, "text/html");
  const heading = body.firstElementChild?.localName === "h1" ? [] : [el("h2", {}, title)];
  const article = el("article", { id: "statement" }, ...heading, ...[...body.childNodes].flatMap(rebuild));
  if (article.firstElementChild?.textContent === title) article.firstElementChild.classList.add("page-title");
  if (language) article.lang = language;
  setDirections(article);
  connectFragments(article);
  connectHandouts(article, load);
  loadImages(article, load);
  decorate(article);
  return article;
}
