// The command with which a student submits from a terminal. In a course's frame, no address bar shows the link.

import { button, el } from "./dom.js";
import { formatDate } from "./grade-notes.js";

/** @type {(credential: string) => HTMLElement} */
export function drawSubmitCommand(credential) {
  const command = `javacluster submit "${location.origin}${location.pathname}#${credential}"`;
  const code = el("code", {}, command);
  const status = el("span", { class: "muted", role: "status" });
  const copy = async () => {
    try {
      await navigator.clipboard.writeText(command);
      status.textContent = "Copied.";
    } catch {
      // Plain HTTP and most frames have no access to the clipboard.
      getSelection()?.selectAllChildren(code);
      status.textContent = document.execCommand("copy") ? "Copied." : "Select the command, and copy it.";
    }
  };
  const [, student, , expires] = credential.split(".").map(Number);
  const notes = [
    student ? "The link is your password: do not share it." : "",
    expires
      ? `It works until ${formatDate(new Date(1000 * expires).toISOString())}; then open the exercise in your course again.`
      : "",
  ];
  return el(
    "details",
    { id: "submit-command" },
    el("summary", {}, "Submit from your IDE or a terminal"),
    el("p", {}, "With javacluster installed, run this in your project's folder:"),
    el("pre", {}, code),
    el("p", {}, button({}, copy, "Copy"), " ", status),
    el("p", { class: "muted" }, notes.join(" ")),
  );
}
