// The buttons in the header of the gateway's pages: theme, token, and for a framed page a browser tab of its own.

import { requireBrowser } from "./browser.js";
import { $, button, el, icon } from "./dom.js";
import { read, write } from "./storage.js";

const THEMES = ["auto", "light", "dark"];

function setUpTheme() {
  let index = Math.max(0, THEMES.indexOf(read("localStorage", "theme") ?? ""));
  const show = () => {
    document.documentElement.dataset.theme = $("theme-name").textContent = THEMES[index];
  };
  $("theme").addEventListener("click", () => {
    index = (index + 1) % THEMES.length;
    write("localStorage", "theme", THEMES[index]);
    show();
  });
  show();
}

/** @param {import("./gateway.js").Gateway} gateway */
export function setUpHeader(gateway) {
  const show = () => {
    $("token").hidden = !gateway.token;
  };
  setUpTheme();
  $("token").addEventListener("click", () =>
    gateway.askToken(document.body, "Enter another token, or leave the field empty to remove yours."),
  );
  gateway.addEventListener("token", show);
  window.addEventListener("storage", show); // another tab may sign in or out
  show();
}

export const IS_FRAMED = window.parent !== window;

/** @param {string} address */
export const openTab = (address) => window.open(address, "_blank", "noopener");

/** @type {(label?: string, open?: () => unknown) => void} */
export function offerOwnTab(label = "Open in a new tab", open = () => openTab(location.href)) {
  if (!IS_FRAMED) return;
  $("theme").before(button({ id: "own-tab", class: "plain" }, open, icon("tab"), el("span", {}, label)));
}

/** Set up a page whose fragment is a credential or a session. Another fragment is another person's page. */
export function setUpLinkPage() {
  requireBrowser();
  setUpTheme();
  window.addEventListener("hashchange", () => location.reload());
}
