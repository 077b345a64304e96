// The buttons in the header of the gateway's pages: theme and token.

import { $ } from "./dom.js";
import { read, write } from "./storage.js";

const THEMES = ["auto", "light", "dark"];

/** @param {import("./gateway.js").Gateway} gateway */
export function setUpHeader(gateway) {
  let index = Math.max(0, THEMES.indexOf(read("localStorage", "theme") ?? ""));
  const show = () => {
    document.documentElement.dataset.theme = $("theme-name").textContent = THEMES[index];
    $("token").hidden = !gateway.token;
  };
  $("theme").addEventListener("click", () => {
    index = (index + 1) % THEMES.length;
    write("localStorage", "theme", THEMES[index]);
    show();
  });
  $("token").addEventListener("click", () =>
    gateway.askToken(document.body, "Enter another token, or leave the field empty to remove yours."),
  );
  gateway.addEventListener("token", show);
  show();
}
