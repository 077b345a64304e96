// Typesets a statement's formulas. Without the bundle, they stay TeX.

import { el } from "./dom.js";
import { renderToString } from "./katex.js";

const STYLES = new URL("katex.css", import.meta.url).href;

/** Commands that GitHub's MathJax knows, and KaTeX does not. */
const MACROS = { "\\mbox": "\\text{#1}" };

/** Without `trust`, no formula loads or links anything. With `globalGroup`, definitions hold for later ones. */
const OPTIONS = { trust: false, globalGroup: true, strict: false, maxSize: 50, errorColor: "var(--bad)" };

/** @type {(parent: ParentNode) => Promise<unknown>} */
const loadStyles = (parent) =>
  new Promise((resolve) => {
    const link = el("link", { rel: "stylesheet", href: STYLES });
    link.onload = link.onerror = resolve;
    parent.append(link);
  });

/** The page's policy forbids the attribute `style`, but lets a script set the same properties.
 * @param {string} html */
function parseStyled(html) {
  const { body } = new DOMParser().parseFromString(html.replaceAll(' style="', ' data-style="'), "text/html");
  for (const element of /** @type {NodeListOf<HTMLElement>} */ (body.querySelectorAll("[data-style]")))
    element.style.cssText = element.dataset.style ?? "";
  return body.childNodes;
}

/** @type {(article: HTMLElement, formulas: Iterable<Element>) => Promise<void>} */
export async function typeset(article, formulas) {
  // Browsers ignore the fonts of a shadow root, so the document needs the style sheet too.
  await Promise.all([loadStyles(document.head), loadStyles(article)]);
  const options = { ...OPTIONS, macros: { ...MACROS } };
  for (const formula of formulas) {
    try {
      const displayMode = formula.classList.contains("display");
      formula.replaceChildren(
        ...parseStyled(renderToString(formula.textContent, { ...options, displayMode })),
      );
    } catch (error) {
      formula.classList.add("invalid");
      formula.setAttribute("title", String(error));
    }
  }
}
