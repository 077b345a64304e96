// The editor: one CodeMirror view, and for each file a state with its undo history and diagnostics.

import { completion } from "./completion.js";
import { announce, el } from "./dom.js";
import { HIGHLIGHTING } from "./highlighting.js";
import { addImport } from "./java-text.js";
import * as cm from "./libraries.js";
import { isSource } from "./project.js";
import { offsetOf } from "./text.js";
import { CLOSE_BRACKETS, INDENTATION, REPLACE_SELECTION } from "./typing.js";

const PHONE_COLUMNS = 38;
/** Pixels that stay visible below the line of a trace's step. */
const STEP_MARGIN = 30;
const CURSOR_MARGIN = 4;

/** Indent the selected lines, or insert spaces up to the next tab stop.
 * @param {cm.EditorView} view */
function insertIndent(view) {
  if (view.state.readOnly) return false;
  const { empty, head } = view.state.selection.main;
  if (!empty) return cm.indentMore(view);
  const column = head - view.state.doc.lineAt(head).from;
  view.dispatch(view.state.replaceSelection(" ".repeat(4 - (column % 4))), {
    scrollIntoView: true,
    userEvent: "input",
  });
  return true;
}

/** Apply the first quick fix in the cursor's line.
 * @param {cm.EditorView} view */
function applyQuickFix(view) {
  const line = view.state.doc.lineAt(view.state.selection.main.head);
  /** @type {(() => void)[]} */
  const fixes = [];
  cm.forEachDiagnostic(view.state, ({ actions }, from, to) => {
    if (actions?.length && from <= line.to && to >= line.from)
      fixes.push(() => actions[0].apply(view, from, to));
  });
  fixes[0]?.();
  return fixes.length > 0;
}

/** Go to the next problem, and tell screen readers of it: they do not read its tooltip.
 * @param {cm.EditorView} view */
function goToNextProblem(view) {
  cm.nextDiagnostic(view);
  const { doc, selection } = view.state;
  /** @type {string[]} */
  const problems = [];
  cm.forEachDiagnostic(view.state, ({ severity, message }, from, to) => {
    if (from <= selection.main.from && selection.main.from <= to)
      problems.push(`Line ${doc.lineAt(from).number}, ${severity}: ${message}.`);
  });
  announce(view.dom, problems.join(" ") || "This file has no problems.");
  return true;
}

/** After Esc, let Tab leave the editor until another key is pressed. CodeMirror allows only 2 s.
 * @param {cm.EditorView} view */
function allowSlowExit(view) {
  view.contentDOM.addEventListener(
    "keydown",
    ({ key }) => key === "Escape" && view.setTabFocusMode(Infinity),
  );
  for (const name of ["blur", "pointerdown"])
    view.contentDOM.addEventListener(name, () => view.setTabFocusMode(0));
}

/** In a page that scrolls, messages stick to the window's bottom. Scroll the cursor out from under them.
 * @param {cm.EditorView} view */
function uncoverCursor(view) {
  const bar = view.dom.closest("#playground")?.querySelector("#messages, #panes + #notice");
  if (!bar?.clientHeight || getComputedStyle(bar).position !== "sticky") return;
  const cursor = view.coordsAtPos(view.state.selection.main.head);
  const bottom = Math.min(cursor?.bottom ?? 0, view.scrollDOM.getBoundingClientRect().bottom);
  window.scrollBy(0, Math.max(0, bottom - bar.getBoundingClientRect().top));
}

/** Tells editor.css how far to indent the continuation of a wrapped line. */
const HANGING_INDENT = cm.EditorView.decorations.of(({ state: { doc }, viewport }) => {
  const lines = [];
  for (let number = doc.lineAt(viewport.from).number; number <= doc.lineAt(viewport.to).number; number += 1) {
    const { from, text } = doc.line(number);
    const indent = text.match(/^[ \t]{0,16}/)?.[0] ?? "";
    // Tab stops move with the padding, so it is a multiple of their width.
    const hang = indent.includes("\t") ? 4 * indent.split("\t").length : indent.length + 2;
    // A first word that does not fit would move down whole, and leave an empty row.
    const long = hang + text.trimStart().search(/\s|$/) > PHONE_COLUMNS;
    const attributes = { style: `--hang: ${Math.min(hang, 16)}ch`, class: long ? "long-start" : "" };
    lines.push(cm.Decoration.line({ attributes }).range(from));
  }
  return cm.Decoration.set(lines);
});

/** The filter also stops quick fixes and other changes that no key made. */
const READ_ONLY = [
  cm.EditorState.readOnly.of(true),
  cm.EditorState.changeFilter.of(() => false),
  cm.EditorView.editorAttributes.of({ class: "readonly" }),
  cm.EditorView.contentAttributes.of({ inputmode: "none" }),
];

/** The time limit makes the difference of large files coarser. */
const DIFFERENCE = { mergeControls: false, diffConfig: { scanLimit: 5000, timeout: 500 } };

const NOTES = new cm.Compartment();

class Note extends cm.WidgetType {
  /** @param {string} text */
  constructor(text) {
    super();
    this.text = text;
  }

  toDOM() {
    return el("div", { class: "line-note" }, this.text);
  }
}

const EXTENSIONS = [
  NOTES.of([]),
  cm.EditorView.updateListener.of(({ view, selectionSet, docChanged }) => {
    if (view.hasFocus && (selectionSet || docChanged)) requestAnimationFrame(() => uncoverCursor(view));
  }),
  HANGING_INDENT,
  REPLACE_SELECTION,
  cm.lineNumbers(),
  cm.highlightActiveLineGutter(),
  cm.highlightActiveLine(),
  cm.highlightSpecialChars(),
  cm.drawSelection(),
  cm.history(),
  cm.search({ top: true }),
  cm.highlightSelectionMatches(),
  cm.indentUnit.of("    "),
  cm.keymap.of([
    { key: "Mod-Enter", run: () => true, shift: () => true }, // the playground handles them
    { key: "Tab", run: (view) => cm.acceptCompletion(view) || insertIndent(view), shift: cm.indentLess },
    { key: "Alt-Enter", run: applyQuickFix },
    { key: "F8", run: goToNextProblem },
    ...cm.closeBracketsKeymap,
    ...cm.defaultKeymap.filter(({ key }) => key !== "Mod-Alt-\\"), // Ctrl+Alt is AltGr on Windows
    ...cm.searchKeymap,
    ...cm.historyKeymap,
  ]),
];

const JAVA_EXTENSIONS = [
  cm.java(),
  cm.syntaxHighlighting(HIGHLIGHTING),
  INDENTATION,
  cm.bracketMatching(),
  CLOSE_BRACKETS,
  cm.lintGutter(),
];

/** @type {(text: string, diagnostic: EditorDiagnostic) => Parameters<typeof cm.setDiagnostics>[1][number]} */
function toMark(text, diagnostic) {
  const { end_line: line, end_column: column, imports = [] } = diagnostic;
  const from = offsetOf(text, diagnostic);
  const word = text.slice(from, from + 200).match(/^(?:\.?[\p{L}\p{N}_$]+|.)?/u)?.[0] ?? "";
  return {
    from,
    to: line && column ? Math.max(from, offsetOf(text, { line, column })) : from + word.length,
    severity: diagnostic.severity === "error" ? "error" : "warning",
    message: diagnostic.message,
    actions: imports.slice(0, 3).map((name) => ({
      name: `Import ${name}`,
      apply: (view) => view.dispatch({ changes: addImport(view.state.doc.toString(), name) }),
    })),
  };
}

/** Scroll just enough that a visible cursor stays so when the editor shrinks.
 * @type {(view: cm.EditorView, isWanted: () => boolean) => void} */
function keepCursorVisible(view, isWanted) {
  const { scrollDOM } = view;
  let height = 0;
  new ResizeObserver(() => {
    const before = height;
    height = scrollDOM.clientHeight;
    if (!height || height >= before || !isWanted()) return;
    const cursor = view.coordsAtPos(view.state.selection.main.head);
    const { top } = scrollDOM.getBoundingClientRect();
    if (cursor && cursor.top < top + before && cursor.bottom > top + height)
      scrollDOM.scrollTop += cursor.bottom + CURSOR_MARGIN - top - height;
  }).observe(scrollDOM);
}

/** @type {(parent: HTMLElement, hooks: EditorHooks) => Editor} */
export function createEditor(parent, hooks) {
  const view = new cm.EditorView({ parent, root: /** @type {ShadowRoot} */ (parent.getRootNode()) });
  /** @type {WeakMap<ProjectFile, cm.EditorState>} */
  const states = new WeakMap();
  /** @type {WeakMap<ProjectFile, ReturnType<cm.EditorView["scrollSnapshot"]>>} */
  const scrolls = new WeakMap();
  /** @type {ProjectFile | undefined} */
  let shown;
  /** @type {MarkedLine | null} */
  let marked = null;
  keepCursorVisible(view, () => !marked);
  allowSlowExit(view);
  const stepLine = cm.EditorView.decorations.of(({ state: { doc } }) => {
    if (!marked || marked.file !== shown || marked.line < 1 || marked.line > doc.lines)
      return cm.Decoration.none;
    const decoration = cm.Decoration.line({ class: `step step-${marked.kind}` });
    const ranges = [decoration.range(doc.line(marked.line).from)];
    if (marked.before > 0 && marked.before <= doc.lines && marked.before !== marked.line)
      ranges.push(cm.Decoration.line({ class: "step-before" }).range(doc.line(marked.before).from));
    return cm.Decoration.set(ranges, true);
  });
  view.scrollDOM.addEventListener("click", ({ target, clientY }) => {
    const onNumber = target instanceof Element && target.closest(".cm-gutters") !== null;
    const { from, bottom } = view.lineBlockAtHeight(clientY - view.documentTop);
    const selects = !onNumber && !view.state.selection.main.empty;
    if (shown && !selects && clientY - view.documentTop <= bottom)
      hooks.clickLine?.({ file: shown, line: view.state.doc.lineAt(from).number, onNumber });
  });

  /** Scroll only the editor: CodeMirror's own scrolling would also move a course's page.
   * @param {number} line */
  const revealLine = (line) =>
    view.requestMeasure({
      read: ({ state: { doc }, scrollDOM: { scrollTop, clientHeight } }) => {
        const { top, bottom } = view.lineBlockAt(doc.line(Math.max(1, Math.min(line, doc.lines))).from);
        const visible = top >= scrollTop && bottom + STEP_MARGIN <= scrollTop + clientHeight;
        return visible ? scrollTop : (top + bottom - clientHeight) / 2;
      },
      write: (top) => view.scrollDOM.scrollTo({ top }),
    });

  /** @param {ProjectFile} file */
  const stateOf = (file) =>
    states.get(file) ??
    cm.EditorState.create({
      doc: file.text,
      extensions: [
        EXTENSIONS,
        stepLine,
        isSource(file) ? JAVA_EXTENSIONS : [],
        isSource(file) && !file.access
          ? completion((position, explicit) => hooks.complete(file, position, explicit))
          : [],
        file.access ? READ_ONLY : [],
        file.earlier === undefined ? [] : cm.unifiedMergeView({ ...DIFFERENCE, original: file.earlier }),
        cm.EditorView.contentAttributes.of(() => ({
          "aria-label": `Content of ${file.name}`,
          "aria-describedby": "editor-keys",
          tabindex: "0",
        })),
        cm.EditorView.updateListener.of((update) => {
          if (!update.docChanged) return;
          file.text = update.state.doc.toString();
          hooks.changed();
        }),
      ],
    });

  return {
    show(file) {
      if (file === shown) return;
      if (shown) {
        states.set(shown, view.state);
        scrolls.set(shown, view.scrollSnapshot());
      }
      shown = file;
      view.setState(stateOf(file));
      view.scrollDOM.scrollTo(0, 0);
      view.dispatch({ effects: scrolls.get(file) });
    },
    select(position) {
      const anchor = offsetOf(view.state.doc.toString(), position);
      view.dispatch({
        selection: { anchor },
        effects: cm.EditorView.scrollIntoView(anchor, { yMargin: 60 }),
      });
    },
    focus: () => view.focus(),
    edit: (changes) => view.dispatch({ changes }),
    annotate(notes) {
      const { doc } = view.state;
      const ranges = notes.map(({ line, text }) =>
        cm.Decoration.widget({ widget: new Note(text), block: true, side: line ? 1 : -1 }).range(
          line ? doc.line(Math.min(line, doc.lines)).to : 0,
        ),
      );
      const decorations = cm.EditorView.decorations.of(cm.Decoration.set(ranges, true));
      view.dispatch({ effects: NOTES.reconfigure(decorations) });
    },
    cursorLine: () => view.state.doc.lineAt(view.state.selection.main.head).number,
    markLine(line) {
      marked = line;
      // A change of the text removes the mark, and the view takes no update during that one.
      queueMicrotask(() => view.dispatch({}));
      if (line) revealLine(line.line);
    },
    mark(file, diagnostics) {
      const marks = diagnostics.map((diagnostic) => toMark(file.text, diagnostic));
      if (file === shown) view.dispatch(cm.setDiagnostics(view.state, marks));
      else if (marks.length || states.has(file)) {
        const state = stateOf(file);
        states.set(file, state.update(cm.setDiagnostics(state, marks)).state);
      }
    },
  };
}
