// The console: output in the order of writing, and a field for input at its end.
//
// Lines that have left the screen are grouped into blocks. A block has its elements only while it is near the
// view, so the amount of output does not slow the page down.

import { AnsiParser } from "./ansi.js";
import { button, el, VERBATIM } from "./dom.js";
import { foldFrames, isFrame } from "./frames.js";
import { Screen } from "./screen.js";

/** @typedef {import("./ansi.js").Style} Style */
/** @typedef {{text: string, style: Style, open?: () => void, summary?: string}} Span with a summary, it is folded */
/** @typedef {{element: HTMLElement, spans: Span[], lines: number, size: number, drawn: number}} Block */

const BLOCK_LINES = 250;
const BLOCK_SIZE = 8192;
const LINKED_LINE_SIZE = 1000;
/** Up to this many blocks all stay drawn, so that the browser can select and search them. */
const BLOCKS_KEPT = 8;
/** A longer stack trace is folded in parts. The JVM prints at most 1,024 frames. */
const FRAMES_MAX = 2048;
const DRAW_DELAY_MS = 25;
const FLOOD_DRAW_DELAY_MS = 250;
const EXCEPTION = "stderr exception";

/** @param {Span[]} spans */
const textOf = (spans) => spans.map(({ text }) => text).join("");

/** @param {Span[]} line */
function foldableText(line) {
  const text = textOf(line);
  return text.length < LINKED_LINE_SIZE ? text : "";
}

/** Replace each run of frames that `foldFrames` folds by one span.
 * @type {(lines: Span[][]) => Span[][]} */
function foldLines(lines) {
  return foldFrames(lines.map(foldableText)).flatMap(({ from, to, summary }) =>
    summary
      ? [[{ text: textOf(lines.slice(from, to).flat()), style: lines[from][0].style, summary }]]
      : lines.slice(from, to),
  );
}

/** @type {(span: Span) => HTMLElement} */
function drawSpan({ text, style, open, summary }) {
  if (summary) return el("details", { class: "fold" }, el("summary", {}, summary), drawSpan({ text, style }));
  const element = open
    ? button({ class: `link ${style.classes}` }, open, text)
    : el("span", { class: style.classes }, text);
  if (style.color) element.style.color = style.color;
  if (style.background) element.style.backgroundColor = style.background;
  return element;
}

/** @type {(spans: Span[], span: Span, drawn?: number) => void} */
function appendSpan(spans, span, drawn = 0) {
  const last = spans.length > drawn && spans[spans.length - 1];
  const plain = last && !last.open && !span.open && !last.summary && !span.summary;
  if (plain && last.style === span.style) last.text += span.text;
  else spans.push(span);
}

/** Split the spans of a line so that the link has its own.
 * @type {(spans: Span[], link: SourceLink) => Span[]} */
function withLink(spans, { from, to, open }) {
  let end = 0;
  return spans.flatMap(({ text, style }) => {
    const [first, last] = [Math.max(0, from - end), Math.max(0, to - end)];
    end += text.length;
    const parts = [
      { text: text.slice(0, first), style },
      { text: text.slice(first, last), style, open },
      { text: text.slice(last), style },
    ];
    return parts.filter((part) => part.text);
  });
}

export class Console {
  #findLink;
  #finished = el("div");
  #recent = el("div");
  #pending = el("span");
  input = el("input", {
    id: "input",
    type: "text",
    "aria-label": "Input for the program",
    ...VERBATIM,
    autocorrect: "off",
    enterkeyhint: "send",
    hidden: true,
  });
  element = el(
    "div",
    { id: "console", role: "log", "aria-live": "off", "aria-label": "Console", tabindex: 0 },
    el("div", {}, this.#finished, this.#recent, el("div", { class: "last-line" }, this.#pending, this.input)),
  );
  /** @type {Map<string, AnsiParser>} */
  #parsers = new Map();
  /** @type {Block[]} */
  #blocks = [];
  /** The lines of a stack trace that may still go on.
   * @type {Span[][]} */
  #frames = [];
  /** The block with the last uncaught exception.
   * @type {Block | null} */
  #exception = null;
  #screen = new Screen({ add: (line) => this.#addToHistory(line), clear: () => this.#clearHistory() });
  #timer = 0;
  /** The number of blocks whose elements are in the page, and complete. */
  #placed = 0;
  #observer = new IntersectionObserver(
    (entries) => {
      for (const { target, isIntersecting, boundingClientRect } of entries) {
        const block = this.#blocks.findLast(({ element }) => element === target);
        if (block && isIntersecting) this.#drawBlock(block);
        else if (block?.drawn && this.#flooded) this.#eraseBlock(block, `${boundingClientRect.height}px`);
      }
    },
    { root: this.element, rootMargin: "1000px" },
  );

  /** @param {(line: string) => SourceLink | null} findLink */
  constructor(findLink) {
    this.#findLink = findLink;
    this.element.addEventListener("click", (event) => {
      const control = event.target instanceof Element && event.target.closest("button, summary");
      if (!control && !String(getSelection())) this.input.focus({ preventScroll: true });
    });
  }

  get #flooded() {
    return this.#blocks.length > BLOCKS_KEPT;
  }

  get empty() {
    return !this.#blocks.length && !this.#frames.length && this.#screen.empty;
  }

  /** All output, without escape sequences. */
  get text() {
    const lines = [...this.#blocks.map(({ spans }) => spans), ...this.#frames, ...this.#screen.listLines()];
    return textOf(lines.flat());
  }

  /** The end of the output, for screen readers. */
  get tail() {
    const { finished, last } = this.#listRecent();
    /** @type {Span[]} */
    const spans = [...this.#blocks.slice(-2).flatMap((block) => block.spans), ...finished, ...last];
    const typed = spans.findLastIndex(({ style }) => style.classes === "stdin");
    return spans
      .slice(typed + 1)
      .map(({ text, summary }) => (summary ? `${summary}\n` : text))
      .join("")
      .slice(-500);
  }

  reset() {
    this.#parsers.clear();
    this.#screen.clear();
    this.draw();
    this.element.scrollTop = 0;
  }

  /** @type {(text: string, kind: "stdout" | "stderr" | "stdin" | "note" | "compiler") => void} */
  write(text, kind) {
    const parser = this.#parsers.get(kind) ?? new AnsiParser(kind);
    this.#parsers.set(kind, parser);
    parser.feed(text, this.#screen);
    this.#timer ||= setTimeout(() => this.draw(), this.#flooded ? FLOOD_DRAW_DELAY_MS : DRAW_DELAY_MS);
  }

  /** Write lines of their own.
   * @type {(text: string, kind?: "stdout" | "stderr" | "note" | "compiler") => void} */
  writeLines(text, kind = "note") {
    this.#screen.moveBelow();
    this.write(`${text.replace(/\n$/, "")}\n`, kind);
  }

  draw() {
    clearTimeout(this.#timer);
    this.#timer = 0;
    for (const block of this.#blocks.slice(this.#placed)) {
      if (!block.element.parentNode) this.#finished.append(block.element);
      if (!this.#flooded || block.drawn || this.#blocks.slice(-2).includes(block)) this.#drawBlock(block);
      else this.#eraseBlock(block, `${1.5 * block.lines}em`);
      if (block !== this.#blocks.at(-1)) this.#observer.observe(block.element);
    }
    this.#placed = Math.max(0, this.#blocks.length - 1);
    const { finished, last } = this.#listRecent();
    /** @type {Span[]} */
    const merged = [];
    for (const span of finished) appendSpan(merged, { ...span });
    this.#recent.replaceChildren(...merged.map(drawSpan));
    this.#pending.replaceChildren(...last.map(drawSpan));
  }

  /** Scroll back to the last uncaught exception, if its frames or later output have pushed it out of view. */
  revealException() {
    if (this.#exception) this.#drawBlock(this.#exception);
    const line = [...this.element.querySelectorAll(".exception")].at(-1);
    const above = this.element.getBoundingClientRect().top - (line?.getBoundingClientRect().top ?? Infinity);
    if (above > 0) this.element.scrollTop -= above + 6;
  }

  /** @param {Block} block */
  #drawBlock(block) {
    block.element.style.height = "";
    block.element.append(...block.spans.slice(block.drawn).map(drawSpan));
    block.drawn = block.spans.length;
  }

  /** @type {(block: Block, height: string) => void} */
  #eraseBlock(block, height) {
    block.element.style.height = height;
    block.element.replaceChildren();
    block.drawn = 0;
  }

  #clearHistory() {
    this.#observer.disconnect();
    this.#finished.replaceChildren();
    this.#blocks = [];
    this.#frames = [];
    this.#exception = null;
    this.#placed = 0;
  }

  /** Mark a line's link, and an uncaught exception.
   * @type {(line: Span[]) => Span[]} */
  #decorate(line) {
    const text = textOf(line);
    const link = text.length < LINKED_LINE_SIZE && text.includes(".java:") && this.#findLink(text);
    return (link ? withLink(line, link) : line).map((span) =>
      span.style.classes === "stderr" && span.text.startsWith('Exception in thread "')
        ? { ...span, style: { ...span.style, classes: EXCEPTION } }
        : span,
    );
  }

  /** @param {Span[]} line that has left the screen */
  #addToHistory(line) {
    const frame = isFrame(foldableText(line));
    if (!frame || this.#frames.length >= FRAMES_MAX) {
      for (const folded of foldLines(this.#frames)) this.#store(folded);
      this.#frames = [];
    }
    if (frame) this.#frames.push(this.#decorate(line));
    else this.#store(this.#decorate(line));
  }

  /** Return the spans of the finished lines that are in no block yet, and those of the last line. */
  #listRecent() {
    const lines = this.#screen.listLines();
    const last = lines.pop() ?? [];
    const finished = foldLines([...this.#frames, ...lines.map((line) => this.#decorate(line))]);
    return { finished: finished.flat(), last };
  }

  /** @param {Span[]} line */
  #store(line) {
    let block = this.#blocks.at(-1);
    if (!block || block.lines >= BLOCK_LINES || block.size >= BLOCK_SIZE) {
      block = { element: el("div"), spans: [], lines: 0, size: 0, drawn: 0 };
      this.#blocks.push(block);
    }
    for (const span of line) {
      if (span.style.classes === EXCEPTION) this.#exception = block;
      appendSpan(block.spans, span, block.drawn);
    }
    const size = line[0].summary?.length ?? line.reduce((sum, span) => sum + span.text.length, 0);
    block.lines += Math.ceil(size / 100);
    block.size += size;
  }
}
