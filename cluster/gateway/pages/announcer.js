// Tells screen readers what the page shows elsewhere. Any part dispatches `announce` with a text as its detail.

import { el, sleep } from "./dom.js";

/** A message stays for at least this time, and the region is empty for this time before a repetition. */
const GAP_MS = 200;
/** Afterwards, someone who reads through the page does not meet an outdated message. */
const KEPT_MS = 20_000;

/** @param {HTMLElement} parent the playground's element, whose children may be replaced or hidden */
export function addAnnouncer(parent) {
  const region = el("div", { id: "announcer", class: "hidden", role: "status" });
  /** @type {string[]} */
  const waiting = [];
  let last = "";
  let timer = 0;
  /** @type {Promise<unknown>} */
  let turn = Promise.resolve();
  const speak = async () => {
    const text = waiting.splice(0).join(" ");
    clearTimeout(timer);
    if (text === region.textContent.trim()) {
      region.replaceChildren();
      await sleep(GAP_MS);
    }
    // Orca skips a text that equals the last one, even after the region was empty.
    last = text === last ? `${text}\u00a0` : text;
    region.textContent = last;
    timer = setTimeout(() => region.replaceChildren(), KEPT_MS);
    await sleep(GAP_MS);
  };
  parent.addEventListener("announce", (event) => {
    if (waiting.push(/** @type {CustomEvent<string>} */ (event).detail) === 1) turn = turn.then(speak);
  });
  parent.before(region);
}
