// The button with which a framed page opens in a browser tab of its own.

import { $, button, el, icon } from "./dom.js";

export const IS_FRAMED = window.parent !== window;

/** @param {string} address */
export const openTab = (address) => window.open(address, "_blank", "noopener");

/** @type {(label?: string, open?: () => unknown) => void} */
export function offerOwnTab(label = "Open in a new tab", open = () => openTab(location.href)) {
  if (!IS_FRAMED) return;
  $("theme").before(button({ id: "own-tab", class: "plain" }, open, icon("tab"), el("span", {}, label)));
}
