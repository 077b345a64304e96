// What the students' and the teacher's page share: their root, and a state in place of the content.

import { addAnnouncer } from "./announcer.js";
import { drawSizeMenu } from "./code-size.js";
import { $ } from "./dom.js";
import { drawState } from "./grades.js";
import { setUpLinkPage } from "./header.js";
import { mount } from "./mount.js";

/** @param {string[]} styles those that only this page has */
export async function mountLinkPage(...styles) {
  setUpLinkPage();
  const sheets = ["exercise.css", "statement.css", "drafts.css", ...styles];
  const { parent: root, createEditor } = await mount($("host"), "page", sheets);
  addAnnouncer(root);
  $("theme").before(drawSizeMenu(root));
  $("skip").addEventListener("click", (event) => event.preventDefault()); // the fragment is the session
  /** @type {(title: string, text: string, kind: string, ...more: HTMLElement[]) => void} */
  const showState = (title, text, kind, ...more) => {
    const state = drawState(title, text, kind, ...more);
    state.setAttribute("role", "status");
    root.classList.remove("exercise");
    root.replaceChildren(state);
  };
  return { root, createEditor, showState };
}
