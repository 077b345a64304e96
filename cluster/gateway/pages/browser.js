// The oldest browsers that can show the pages. `TARGETS` in frontend/bundle.py and each page's HTML name them too.

/** Throw in an older browser, so that the page keeps its sentence about browsers, and does not half work. */
export function requireBrowser() {
  const isRecent =
    "adoptedStyleSheets" in document && // Safari 16.4
    "toSorted" in Array.prototype && // Firefox 115
    CSS.supports("grid-template-columns", "subgrid"); // Chrome 117
  if (!isRecent) throw new Error("this page needs at least Safari 16.4, Firefox 115 or Chrome 117");
}
