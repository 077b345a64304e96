// Completion in the editor: the compiler's proposals, and a few templates.

import { addImport, endsInCode } from "./java-text.js";
import * as cm from "./libraries.js";

/** @typedef {ReturnType<typeof cm.snippetCompletion>} Option */

const WORD = /[\p{L}\p{N}_$]*$/u;
const NUMBER = /IntegerLiteral|FloatingPointLiteral/;
const BOOST_MIN = -99;
const SIGNATURES_SHOWN = 9;

const TEMPLATES = [
  ["sout", "System.out.println(…)", "System.out.println(#{});"],
  ["psvm", "main method", "public static void main(String[] args) {\n\t#{}\n}"],
  ["fori", "counting loop", "for (int i = 0; i < #{count}; i++) {\n\t#{}\n}"],
].map(([label, detail, template]) =>
  cm.snippetCompletion(template, { label, detail, type: "text", boost: BOOST_MIN }),
);

/** Group the overloads of each method, so that they do not push other names out of view.
 * @param {CompletionsResponse["completions"]} proposals */
function groupOverloads(proposals) {
  /** @type {Map<string | number, typeof proposals>} */
  const groups = new Map();
  for (const [index, proposal] of proposals.entries()) {
    const key = proposal.kind === "method" ? proposal.name : index;
    groups.set(key, [...(groups.get(key) ?? []), proposal]);
  }
  return [...groups.values()];
}

/** @param {CompletionsResponse["completions"]} overloads */
function listSignatures(overloads) {
  const lines = overloads.map(({ name, detail }) => name + detail);
  if (lines.length <= SIGNATURES_SHOWN + 1) return lines.join("\n");
  return [...lines.slice(0, SIGNATURES_SHOWN), `and ${lines.length - SIGNATURES_SHOWN} more`].join("\n");
}

/** @type {(overloads: CompletionsResponse["completions"], rank: number) => Option} */
function toOption(overloads, rank) {
  const [{ name, kind, detail, import: needed }] = overloads;
  const takesArguments = overloads.some((one) => !one.detail.startsWith("()"));
  return {
    label: name,
    detail: overloads.length > 1 ? `(…) ${overloads.length} overloads` : detail || needed || undefined,
    info: overloads.length > 1 ? listSignatures(overloads) : undefined,
    type: kind === "field" ? "property" : kind === "package" ? "namespace" : kind,
    // Keeps the server's order. The first steps are large, as CodeMirror prefers short names in another case.
    boost: (BOOST_MIN * rank) / (rank + 5),
    apply(view, option, from, to) {
      const { state } = view;
      const call =
        kind === "method" && state.sliceDoc(to, to + 1) !== "(" && state.sliceDoc(from - 2, from) !== "::";
      const imports = needed ? addImport(state.doc.toString(), needed) : [];
      const changes = state.changes([...imports, { from, to, insert: call ? `${name}()` : name }]);
      const anchor = changes.mapPos(to, 1) - Number(call && takesArguments);
      const annotations = cm.pickedCompletion.of(option);
      view.dispatch({
        changes,
        selection: { anchor },
        annotations,
        userEvent: "input.complete",
        scrollIntoView: true,
      });
    },
  };
}

/** A list that scrolls must be focusable (WCAG 2.1.1). */
const FOCUSABLE_LIST = cm.EditorView.updateListener.of(({ view }) =>
  view.dom.querySelector(".cm-tooltip-autocomplete > ul")?.setAttribute("tabindex", "0"),
);

/** Enter and Tab accept only a selected proposal, because nothing tells whether the typed word is complete.
 * Select the first one if the user has asked for the list, or has typed the whole name of a template.
 * @type {(view: cm.EditorView, isRequested: boolean) => void} */
function preselect(view, isRequested) {
  const { state } = view;
  const [first] = cm.currentCompletions(state);
  if (!first || cm.selectedCompletion(state)) return;
  if (
    isRequested ||
    (TEMPLATES.includes(first) && first.label === readWord(state, state.selection.main.head))
  )
    view.dispatch({ effects: cm.setSelectedCompletion(0) });
}

/** @type {(state: cm.EditorState, end: number) => string} */
const readWord = (state, end) => state.sliceDoc(Math.max(0, end - 200), end).match(WORD)?.[0] ?? "";

/** @param {(position: Position, explicit: boolean) => Promise<CompletionsResponse | null>} complete */
export function completion(complete) {
  let isRequested = false;
  const proposals = cm.autocompletion({
    selectOnOpen: false,
    activateOnTypingDelay: 150,
    override: [
      async (context) => {
        const { state, pos, explicit } = context;
        const line = state.doc.lineAt(pos);
        const word = readWord(state, pos);
        const from = pos - word.length;
        const member = state.sliceDoc(from - 1, from) === ".";
        const node = cm.syntaxTree(state).resolveInner(pos, -1).name;
        if (NUMBER.test(node) || /^\d/.test(word) || !endsInCode(state.sliceDoc(0, pos))) return null;
        isRequested = explicit;
        if (!explicit && (node === "Definition" || (!member && word.length < 2))) return null;
        const found = await complete({ line: line.number, column: pos - line.from + 1 }, explicit);
        if (!found) return explicit ? cm.completeAnyWord(context) : null;
        return {
          from,
          options: [...groupOverloads(found.completions).map(toOption), ...(member ? [] : TEMPLATES)],
          validFor: (text) => !found.truncated && text.startsWith(word) && text.match(WORD)?.[0] === text,
        };
      },
    ],
  });
  const preselection = cm.EditorView.updateListener.of(({ view }) => preselect(view, isRequested));
  return [proposals, preselection, FOCUSABLE_LIST];
}
