// DOM helpers. Strings always become text nodes, never markup.

/** @typedef {Record<string, string | number | boolean>} Attributes */

/**
 * @template {Element} T
 * @param {T} element
 * @param {Attributes} attributes
 * @param {(Node | string)[]} children
 */
function fill(element, attributes, children) {
  for (const [key, value] of Object.entries(attributes)) {
    if (value !== false) element.setAttribute(key, value === true ? "" : String(value));
  }
  element.append(...children);
  return element;
}

/**
 * @template {keyof HTMLElementTagNameMap} K
 * @param {K} name
 * @param {Attributes} attributes
 * @param {(Node | string)[]} children
 */
export const el = (name, attributes = {}, ...children) =>
  fill(document.createElement(name), attributes, children);

/** @type {(name: string, attributes?: Attributes, ...children: (Node | string)[]) => SVGElement} */
export const svg = (name, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, children);

/** @param {string} id */
export const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/** The attributes of a field for code or names, which the browser must not correct. */
export const VERBATIM = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };

/** The attribute of a button that people click several times in a row, such as Next. */
export const REPEATS = { "data-repeats": true };

/** A double click counts once. Its second click would open a second dialog, or hit what has come under the pointer.
 * @type {(attributes: Attributes, action: () => unknown, ...children: (Node | string)[]) => HTMLButtonElement} */
export function button(attributes, action, ...children) {
  const element = el("button", { type: "button", ...attributes }, ...children);
  element.addEventListener("click", ({ detail }) => (detail < 2 || "repeats" in element.dataset) && action());
  return element;
}

/** Replace a container's content. If one of its buttons had the focus, the button in its place gets it.
 * @type {(container: HTMLElement, ...content: (Node | string)[]) => void} */
export function redraw(container, ...content) {
  const index = [...container.querySelectorAll("button")].findIndex((one) => one.matches(":focus"));
  container.replaceChildren(...content);
  container.querySelectorAll("button")[index]?.focus();
}

/** @param {number} milliseconds */
export const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

/** Tell screen readers of a text, through the announcer of the element's playground.
 * @type {(element: Element, detail: string) => unknown} */
export const announce = (element, detail) =>
  element.dispatchEvent(new CustomEvent("announce", { detail, bubbles: true }));

/** Wait until no button of a container is pressed. A redraw during a click would drop that click.
 * @param {HTMLElement} container */
export async function awaitRelease(container) {
  while (container.querySelector("button:active")) await sleep(50);
}

const ICONS = {
  run: "M5 3v10l8-5z",
  stop: "M4 4h8v8H4z",
  test: "M6 2h4M6.7 2v4.3L3 13.5h10L9.3 6.3V2M4.8 10h6.4",
  add: "M8 3v10M3 8h10",
  rename: "M2.5 13.5l.7-3.2L11 2.5 13.5 5l-7.8 7.8zM9.5 4l2.5 2.5",
  remove: "M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.7 9h6.6l.7-9",
  close: "M4 4l8 8M12 4l-8 8",
  check: "M3 8.5l3.3 3.3L13 4.5",
  skip: "M4 8h8",
  lock: "M3.5 7.5h9v6h-9zM5.5 7.5V5a2.5 2.5 0 015 0v2.5",
  down: "M4.5 6.5L8 10l3.5-3.5",
  back: "M9.5 4.5L6 8l3.5 3.5",
  forward: "M6.5 4.5L10 8l-3.5 3.5",
  first: "M11.5 4.5L8 8l3.5 3.5M4.5 4.5v7",
  last: "M4.5 4.5L8 8l-3.5 3.5M11.5 4.5v7",
  over: "M2.5 9a5.6 5.6 0 0110.5-1.5M13.5 4v4h-4M7.5 12h1",
  steps: "M2 13h4V9h4V5h4",
  console: "M3 4.5L6.5 8 3 11.5M8.5 12H13",
  enlarge: "M2.5 6V2.5H6M10 2.5h3.5V6M13.5 10v3.5H10M6 13.5H2.5V10",
  tab: "M9.5 2.5h4v4M13.5 2.5l-6 6M11.5 9.5v4h-9v-9h4",
  leave: "M6.5 2.5h-4v11h4M6.5 8h7M10.5 5l3 3-3 3",
  download: "M8 2.5v8M4.5 7L8 10.5 11.5 7M3 13.5h10",
  submit: "M8 10.5v-8M4.5 6L8 2.5 11.5 6M3 13.5h10",
  share: "M6.5 9.5l3-3M7 4.5l1-1a3.18 3.18 0 014.5 4.5l-1 1M9 11.5l-1 1A3.18 3.18 0 013.5 8l1-1",
};

/** @param {keyof typeof ICONS} name */
export const icon = (name) =>
  svg(
    "svg",
    { class: `icon ${name}`, viewBox: "0 0 16 16", "aria-hidden": "true" },
    svg("path", { d: ICONS[name] }),
  );

/** @type {(name: keyof typeof ICONS, label: string, action: () => unknown) => HTMLButtonElement} */
export const iconButton = (name, label, action) =>
  button({ class: "plain square", "aria-label": label, title: label }, action, icon(name));

/** Offer bytes as a download. The media type keeps a browser from rendering them.
 * @type {(name: string, content: BlobPart) => void} */
export function download(name, content) {
  const href = URL.createObjectURL(new Blob([content], { type: "application/octet-stream" }));
  el("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
