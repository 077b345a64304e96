// The parts of a result that are not console output: unit tests, and the files that the program wrote.

import { button, download, el, icon } from "./dom.js";
import { drawLineLink } from "./hints.js";
import { baseName, findReference, findTest } from "./project.js";
import { formatSize, fromBase64 } from "./text.js";

const RASTER = /^image\/(?:png|jpeg|gif|webp|bmp)$/;
/** @type {Record<string, string>} */
const OMITTED = {
  too_large: "it is too large",
  too_many: "there are too many files",
  too_deep: "its folders are nested too deeply",
  not_regular: "it is not a regular file",
  bad_name: "its name is not allowed",
};

/** @param {ShownTest} test */
export const outcomeOf = ({ verdict }) =>
  verdict === "passed" ? "passed" : ["skipped", "aborted"].includes(verdict) ? "skipped" : "failed";

/** Show a value, and mark the words in which it differs from the other one.
 * @type {(value: string, other: string) => HTMLElement} */
function drawValue(value, other) {
  const [mine, theirs] = [value, other].map((text) => text.match(/[\p{L}\p{N}]+|./gsu) ?? []);
  const shortest = Math.min(mine.length, theirs.length);
  let [start, end] = [0, 0];
  while (start < shortest && mine[start] === theirs[start]) start += 1;
  while (end < shortest - start && mine.at(-1 - end) === theirs.at(-1 - end)) end += 1;
  const [before, middle, after] = [
    mine.slice(0, start),
    mine.slice(start, mine.length - end),
    mine.slice(mine.length - end),
  ].map((part) => part.join(""));
  if (!value) return el("dd", { class: "muted" }, "(empty)");
  return el("dd", {}, before, middle && el("mark", {}, middle.replaceAll("\n", "↵\n")), after);
}

/** @type {(trace: string, workspace: SourceView) => (Node | string)[]} */
export function drawTrace(trace, workspace) {
  return trace.split(/(?<=\n)/).flatMap((line) => {
    const found = line.length < 1000 && findReference(workspace.project.files, line);
    if (!found) return [line];
    const link = drawLineLink(workspace, found, line.slice(found.from, found.to));
    return [line.slice(0, found.from), link, line.slice(found.to)];
  });
}

/** Return the compared values, and the message without them. JUnit 4 has most values only in its message.
 * @param {Pick<ShownTest, "expected" | "actual" | "message">} test */
function findComparison({ expected, actual, message }) {
  const [head, tail, ...more] = message.split(/> but was: ?</);
  const [note, value, ...others] = head.split(/expected: ?</);
  if (value === undefined || !tail?.endsWith(">") || more.length || others.length)
    return { expected, actual, message };
  return {
    expected: expected ?? value,
    actual: actual ?? tail.slice(0, -1),
    message: note.replace(/(?:==>|[,;:]) ?$/, "").trim(),
  };
}

/** @param {Parameters<typeof findComparison>[0]} failure */
function drawFailure(failure) {
  const { expected, actual, message } = findComparison(failure);
  const note = message ? [el("p", {}, message)] : [];
  if (expected === null || actual === null) return note;
  const values = [el("dt", {}, "Expected"), drawValue(expected, actual)];
  return [...note, el("dl", {}, ...values, el("dt", {}, "Actual"), drawValue(actual, expected))];
}

/** The message of `assertAll` is one line: a heading, and each failure after the class of its error.
 * @param {ShownTest} test */
function drawFailures(test) {
  const [heading, ...failures] = test.message.split(
    / (?=(?:[a-z]\w*\.)+[A-Z][\w$]*: )(?:org\.opentest4j\.\w+: )?/,
  );
  if (!/\(\d+ failures?\)$/.test(heading) || !failures.length) return drawFailure(test);
  const items = failures.map((message) =>
    el("li", {}, ...drawFailure({ message, expected: null, actual: null })),
  );
  return [el("p", {}, heading), el("ul", { class: "failures" }, ...items)];
}

/** With `trace`, a test that ran has a button that calls it.
 * @type {(test: ShownTest, workspace: SourceView, trace?: (test: ShownTest) => void) => HTMLElement} */
export function drawTest(test, workspace, trace) {
  const { verdict } = test;
  const outcome = outcomeOf(test);
  const place = findTest(workspace.project.files, test);
  const head = el(
    "div",
    { class: "test-head" },
    icon(outcome === "passed" ? "check" : outcome === "skipped" ? "skip" : "close"),
    el("b", {}, test.display_name),
    el(
      "span",
      { class: ["passed", "failed"].includes(verdict) ? "hidden" : "muted" },
      verdict.replaceAll("_", " "),
    ),
    place ? drawLineLink(workspace, place) : "",
  );
  if (trace && place && !["skipped", "compile_error"].includes(verdict)) {
    const attributes = { class: "trace-test", "aria-label": `Step through ${test.display_name}` };
    head.append(button(attributes, () => trace(test), icon("steps"), "Step"));
  }
  const item = el("li", { class: outcome }, head, ...drawFailures(test));
  if (test.stdout) item.append(el("details", {}, el("summary", {}, "Output"), el("pre", {}, test.stdout)));
  const traces = {
    "Error output": test.stderr,
    "Stack trace": test.trace,
    "Where it was stopped": test.stack,
  };
  for (const [title, text] of Object.entries(traces)) {
    if (text)
      item.append(el("details", {}, el("summary", {}, title), el("pre", {}, ...drawTrace(text, workspace))));
  }
  return item;
}

/** List the tests, failed ones first.
 * @type {(tests: UnitTestResult[], workspace: SourceView, trace?: (test: ShownTest) => void) => HTMLElement} */
export function drawTests(tests, workspace, trace) {
  const sorted = tests.toSorted((one, other) => outcomeOf(one).localeCompare(outcomeOf(other)));
  return el("ul", { id: "tests" }, ...sorted.map((test) => drawTest(test, workspace, trace)));
}

/** @type {(label: string, files: ReturnedFile[], addFiles: FileAdder) => HTMLElement} */
function drawAddButton(label, files, addFiles) {
  /** @param {boolean} isAdded */
  const mark = (isAdded) => add.replaceChildren(icon(isAdded ? "check" : "add"), isAdded ? "Added" : label);
  const title = `Keep ${files.length > 1 ? "these files" : files[0].name} for the next run`;
  /** @type {HTMLElement} */
  const add = button({ class: "plain", title }, () => addFiles(files, mark));
  mark(false);
  return add;
}

/** @type {(file: ReturnedFile, addFiles: FileAdder) => HTMLElement} */
function drawFile(file, addFiles) {
  const { name, bytes, media_type: type, base64 } = file;
  const add = drawAddButton("Add to project", [file], addFiles);
  const save = button(
    { title: `Download ${name}` },
    () => download(baseName(name), fromBase64(base64)),
    icon("download"),
    el("span", { class: "name" }, name),
    el("span", { class: "muted" }, formatSize(bytes)),
  );
  if (!RASTER.test(type)) return el("li", {}, save, add);
  return el(
    "li",
    { class: "picture" },
    el("img", { src: `data:${type};base64,${base64}`, alt: `Image ${name}, written by the program` }),
    save,
    add,
  );
}

/** Show the pictures of windows that were not live.
 * @param {RunResult} run */
export function drawWindows({ windows = [] }) {
  if (!windows.length) return [];
  const figures = windows.map(({ title, png }) =>
    el(
      "figure",
      {},
      el("figcaption", { dir: "auto" }, title),
      el("img", { src: `data:image/png;base64,${png}`, alt: "Picture of the window" }),
    ),
  );
  const note = "These are pictures of the program's windows. Mouse and keys are not available here.";
  return [el("div", { id: "pictures" }, el("p", { class: "muted" }, note), ...figures)];
}

/** @type {(run: RunResult, addFiles: FileAdder) => HTMLElement[]} */
export function drawFiles({ files = [], files_omitted: omitted = [] }, addFiles) {
  const notes = omitted.map(({ name, reason }) =>
    el("li", { class: "omitted" }, `${name} was not returned: ${OMITTED[reason] ?? "it can't be read"}.`),
  );
  const items = files.map((file) => drawFile(file, addFiles));
  if (files.length > 1) items.push(el("li", {}, drawAddButton("Add all to project", files, addFiles)));
  items.push(...notes);
  return items.length
    ? [el("ul", { id: "files", "aria-label": "Files that the program wrote" }, ...items)]
    : [];
}
