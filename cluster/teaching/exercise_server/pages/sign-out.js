// Signing out. A page can't delete the browser's history, whose entries have links. So a sign-out leaves a random
// mark for the person, and each entry remembers the mark that it has begun with. Opening a link makes a new entry.

import { confirm } from "./dialogs.js";
import { digest } from "./digest.js";
import { $, button, el, icon } from "./dom.js";
import { closeStorage, read, write } from "./storage.js";

/**
 * @typedef {object} Person
 * @property {string} name never names another person
 * @property {() => string[]} [listNames] all names of the person, if other pages have other ones
 * @property {() => Promise<string>} save saves what it can, and returns a warning about the rest
 * @property {(keepsUnsent: boolean) => void} forget removes what the browser has kept
 */

export const SIGNED_OUT = "You are signed out";
export const AFTER_SIGN_OUT =
  "To go on, open your link again. On a shared computer, also clear the browser's history, which may list that link.";

/** @param {string} name */
const nameMark = (name) => `javacluster:signed-out:${digest(name)}`;

export const isSignedOut = () => Boolean(history.state?.signedOut);

/** Load the page again without its link, which also ends its programs and requests. */
function leave() {
  closeStorage();
  document.body.style.display = "none";
  window.addEventListener("beforeunload", (event) => event.stopImmediatePropagation(), true);
  history.replaceState({ signedOut: true }, "", location.pathname);
  location.reload();
}

/** @param {Person} person */
async function signOut(person) {
  const warning = await person.save();
  if (warning && !(await confirm(document.body, "Sign out and lose work?", warning, "Sign out anyway")))
    return;
  const names = person.listNames?.() ?? [person.name];
  person.forget(false);
  for (const name of names) write("localStorage", nameMark(name), String(Math.random()));
  leave();
}

/** Add the button to the header. Return false if the person has signed out since this entry of the history began.
 * @param {Person} person */
export function beginSession(person) {
  const readMark = () => read("localStorage", nameMark(person.name)) ?? "";
  const session = history.state?.session ?? readMark();
  const check = () => {
    if (["", session].includes(readMark())) return true;
    person.forget(true); // nobody was asked about the work of this tab
    leave();
    return false;
  };
  if (!check()) return false;
  history.replaceState({ ...history.state, session }, "");
  for (const name of ["storage", "pageshow"]) window.addEventListener(name, check);
  let isBusy = false;
  const click = async () => {
    if (isBusy) return;
    isBusy = true;
    label.textContent = "Signing out…";
    await signOut(person).finally(() => {
      isBusy = false;
      label.textContent = "Sign out";
    });
  };
  const label = el("span", {}, "Sign out");
  $("theme").after(
    button({ id: "sign-out", class: "plain", title: "Sign out" }, click, icon("leave"), label),
  );
  return true;
}
