// Words hints and the gateway's refusals for the page: remedies are buttons, and none is for an operator.

import { button, el } from "./dom.js";
import { baseName, findSource, isVisible } from "./project.js";

/** Hints for a program that javac accepts, but that can't be started. */
const NOT_STARTED = ["wrong_main", "short_main", "several_mains", "no_entry_point"];

/** @type {Record<string, (parameters: Hint["parameters"]) => string>} */
const REMEDIES = {
  newer_java: ({ java, used }) =>
    java ? "" : `This server has no such version: use Java ${used} features only.`,
  several_mains: () => "Or put each in a file of its own, and press Run in the one that you want.",
  other_main: () => "To start another class, give it a file of its own, and press Run there.",
  unchecked_assert: () => "Only tests check assertions here.",
  needs_display: ({ display, mode }) => {
    if (display === "none") return "This server can't show windows.";
    return mode === "trace" ? "Press Run to use them." : "";
  },
  display_unavailable: () => "Tell your teacher or whoever runs this server.",
  library_lacks: () => "If the code is right for another version, add its jar with Project, Open files.",
};

/** @param {string} text */
export const capitalize = (text) =>
  /^[\w/-]+\.\w/.test(text) ? text : text.charAt(0).toUpperCase() + text.slice(1);

/** @param {EditorDiagnostic} diagnostic */
export const isError = ({ severity }) => severity === "error";

/** @param {Hint} hint */
export const preventsStart = ({ code }) => NOT_STARTED.includes(code);

/** @param {Hint} hint */
export const explainsFailure = ({ code }) =>
  !["other_main", "unchecked_assert", "native_widgets", "silent_sound"].includes(code);

/** Show the parts between backticks as code.
 * @param {string} text */
export const drawText = (text) =>
  text.split(/`([^`\n]+)`/).map((part, index) => (index % 2 ? el("code", {}, part) : part));

/** @type {(java: number, action: () => void) => HTMLButtonElement} */
export const drawJavaButton = (java, action) => button({ class: "fix" }, action, `Use Java ${java}`);

/** @type {(view: SourceView, place: {file: ProjectFile, line: number}, label?: string) => HTMLElement} */
export const drawLineLink = (view, { file, line }, label = `${baseName(file.name)}:${line}`) =>
  button({ class: "link" }, () => view.goTo(file, line), label);

/** Draw a hint with a link to its line; `rerun` is called after a button has changed the project.
 * @type {(hint: Hint, workspace: import("./workspace.js").Workspace, rerun: () => void) => HTMLElement} */
export function drawHint({ code, message, parameters, file: name, line }, workspace, rerun) {
  const offered = Object.hasOwn(REMEDIES, code) && !(workspace.restricted && code === "library_lacks");
  const remedy = offered ? REMEDIES[code](parameters) : "";
  const hint = el("span", { class: "hint" }, ...drawText(`${message} ${remedy}`.trim()));
  const file = line > 0 && findSource(workspace.project.files, name);
  if (file && isVisible(file)) hint.prepend(drawLineLink(workspace, { file, line }), " ");
  const java = Number(parameters.java);
  if (java && !workspace.restricted) {
    const switchJava = () => {
      workspace.useJava(java);
      rerun();
    };
    hint.append(" ", drawJavaButton(java, switchJava));
  }
  return hint;
}

/** Return the reasons why a program does not start as errors, for the editor and the list of problems.
 * @type {(hints: Hint[] | undefined, files: ProjectFile[]) => EditorDiagnostic[]} */
export function toDiagnostics(hints, files) {
  return (hints ?? []).filter(preventsStart).map(({ code, message, parameters, file, line }) => {
    const text = findSource(files, file)?.text.split("\n")[line - 1] ?? "";
    const name = /\b(?:main|run)(?=\s*\()/i.exec(text) ?? /\S*(?=\s*$)/.exec(text.slice(0, 1000));
    const column = (name?.index ?? 0) + 1;
    const range = { line, column, end_line: line, end_column: column + (name?.[0].length ?? 0) };
    const quoted = message.replaceAll("`", "'");
    return {
      file,
      ...range,
      severity: "error",
      code,
      message: quoted,
      java: Number(parameters.java) || undefined,
    };
  });
}

/** Return a result's message, without the copy of a hint that is worded for HTTP clients.
 * @param {ProgramResult} result */
export const readMessage = ({ message, library_hint: hint }) =>
  capitalize(hint ? message.replace(` (${hint})`, "") : message);

/** Describe a refusal. The details of a cluster's failure are for its operator, who has the dashboard.
 * @type {(problem: Problem, hasToken: boolean) => string} */
export function describeProblem({ status, detail, verdict, host_fault: hostFault }, hasToken) {
  if (status === 401) {
    const cause = hasToken ? "This server does not know your token." : "This server requires a token.";
    return `${cause} Run the program again to enter ${hasToken ? "another" : "one"}.`;
  }
  if (verdict === "overloaded" || verdict === "queue_timeout") return "The server is busy.";
  if (hostFault === "starved")
    return "The server is too busy to give your program its time. Run it again later.";
  if (status >= 500 && verdict && !["worker_lost", "expired"].includes(verdict))
    return "The server can't run programs right now. If this lasts, tell your teacher or whoever runs it.";
  return capitalize(detail);
}
