// The editor closes brackets and quotes by itself. These rules give the same text to someone who types them too.

import { codeOf, endsInCode } from "./java-text.js";
import * as cm from "./libraries.js";

/** @type {Record<string, string>} */
const OPENERS = { ")": "(", "]": "[", "}": "{" };

/** Return how many characters after the cursor a bracket or quote replaces; null lets `closeBrackets` decide.
 * @type {(before: string, typed: string, after: string) => number | null} */
function countReplaced(before, typed, after) {
  // In a comment or a literal, only the closing quote is there already.
  if (!endsInCode(before)) return Number(after[0] === typed && endsInCode(before + typed));
  if (!OPENERS[typed]) return `${before}${typed}`.endsWith('"""') ? 0 : null;
  // The next bracket is the one that is meant, even on a later line, unless the file lacks one.
  const gap = after.search(/\S/);
  if (after[gap] !== typed) return 0;
  const code = codeOf(before + after);
  return code.split(typed).length < code.split(OPENERS[typed]).length ? 0 : gap + 1;
}

const TYPE_OVER = cm.EditorView.inputHandler.of((view, from, to, typed) => {
  const { state } = view;
  if (from !== to || view.composing || !/^[()[\]{}"']$/.test(typed)) return false;
  const replaced = countReplaced(state.sliceDoc(0, from), typed, state.sliceDoc(from));
  if (replaced === null) return false;
  const changes = { from, to: from + replaced, insert: typed };
  view.dispatch({ changes, selection: { anchor: from + 1 }, userEvent: "input.type", scrollIntoView: true });
  return true;
});

export const CLOSE_BRACKETS = [TYPE_OVER, cm.closeBrackets()];

/** The grammar indents these lines as if they continued a statement: a line of a comment that has no end yet,
 * a body's brace on a line of its own, and the `while` of a `do`. It also forgets to indent after `default:`. */
export const INDENTATION = [
  cm.indentOnInput(),
  cm.EditorState.languageData.of(() => [{ indentOnInput: /^\s*while$/ }]),
  cm.indentService.of((context, pos) => {
    const { state } = context;
    if (!endsInCode(`${state.sliceDoc(0, pos)}\n`)) return context.lineIndent(pos, -1);
    const previous = context.lineAt(pos, -1);
    if (previous.from < context.lineAt(pos, 1).from && /^\s*default\s*:\s*$/.test(previous.text))
      return context.lineIndent(pos, -1) + context.unit;
    const gap = context.textAfterPos(pos).match(/^\s*(?=\{|while\b)/)?.[0];
    if (gap === undefined) return undefined;
    const { name, parent } = cm.syntaxTree(state).resolveInner(pos + gap.length, 1);
    const owner = name === "{" ? parent?.parent : parent;
    const isHeader = owner && owner.from < pos && !/Block$|Body$|Array|Program/.test(owner.name);
    return isHeader ? context.lineIndent(owner.from) : undefined;
  }),
];

/** If Chrome replaces a selection itself, it adds inline styles, which the page's policy reports as errors. */
export const REPLACE_SELECTION = cm.EditorView.domEventHandlers({
  beforeinput({ inputType, data }, view) {
    const { state } = view;
    const { from, to, empty } = state.selection.main;
    if (inputType !== "insertText" || !data || empty) return false;
    const insert = () =>
      state.update(state.replaceSelection(data), { userEvent: "input.type", scrollIntoView: true });
    const handlers = state.facet(cm.EditorView.inputHandler);
    if (!handlers.some((handle) => handle(view, from, to, data, insert))) view.dispatch(insert());
    return true;
  },
});
