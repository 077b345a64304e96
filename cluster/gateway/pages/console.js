// The console: output in the order of writing, and a field for input at its end.
//
// Finished lines are grouped into blocks. A block has its elements only while it is near the view, so the
// amount of output does not slow the page down.

import { AnsiParser } from "./ansi.js";
import { button, el } from "./dom.js";

/** @typedef {import("./ansi.js").Style} Style */
/** @typedef {{text: string, style: Style, open?: () => void}} Span */
/** @typedef {{element: HTMLElement, spans: Span[], lines: number, size: number, drawn: number}} Block */

const BLOCK_LINES = 250;
const BLOCK_SIZE = 8192;
/** A longer line is broken. */
const LINE_SIZE = 8192;
const LINKED_LINE_SIZE = 1000;
/** Up to this many blocks all stay drawn, so that the browser can select and search them. */
const BLOCKS_KEPT = 8;
const DRAW_DELAY_MS = 25;
const FLOOD_DRAW_DELAY_MS = 250;

/** @param {Span} span */
function drawSpan({ text, style, open }) {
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
  if (last && last.style === span.style && !last.open && !span.open) last.text += span.text;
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
  #pending = el("span");
  input = el("input", {
    id: "input",
    type: "text",
    "aria-label": "Input for the program",
    autocomplete: "off",
    autocapitalize: "off",
    autocorrect: "off",
    spellcheck: "false",
    enterkeyhint: "send",
    hidden: true,
  });
  element = el(
    "div",
    { id: "console", role: "log", "aria-live": "off", "aria-label": "Console", tabindex: 0 },
    el("div", {}, this.#finished, el("div", { class: "last-line" }, this.#pending, this.input)),
  );
  /** @type {Map<string, AnsiParser>} */
  #parsers = new Map();
  /** @type {Block[]} */
  #blocks = [];
  /** @type {Span[]} */
  #line = [];
  #lineSize = 0;
  /** Whether a carriage return came last, so that the next text replaces the line. */
  #returned = false;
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
      if (!(event.target instanceof HTMLButtonElement) && !String(getSelection()))
        this.input.focus({ preventScroll: true });
    });
  }

  get #flooded() {
    return this.#blocks.length > BLOCKS_KEPT;
  }

  get empty() {
    return !this.#blocks.length && !this.#line.length;
  }

  /** All output, without escape sequences. */
  get text() {
    return [...this.#blocks.flatMap(({ spans }) => spans), ...this.#line].map(({ text }) => text).join("");
  }

  /** The end of the output, for screen readers. */
  get tail() {
    const spans = [...this.#blocks.slice(-2).flatMap((block) => block.spans), ...this.#line];
    const typed = spans.findLastIndex(({ style }) => style.classes === "stdin");
    return spans
      .slice(typed + 1)
      .map(({ text }) => text)
      .join("")
      .slice(-500);
  }

  reset() {
    this.#parsers.clear();
    this.#clear();
    this.draw();
    this.element.scrollTop = 0;
  }

  /** @type {(text: string, kind: "stdout" | "stderr" | "stdin" | "note" | "compiler") => void} */
  write(text, kind) {
    const parser = this.#parsers.get(kind) ?? new AnsiParser(kind);
    this.#parsers.set(kind, parser);
    parser.feed(
      text,
      (plain, style) => this.#append(plain, style),
      () => this.#clear(),
    );
    this.#timer ||= setTimeout(() => this.draw(), this.#flooded ? FLOOD_DRAW_DELAY_MS : DRAW_DELAY_MS);
  }

  /** Write lines of their own.
   * @type {(text: string, kind?: "stdout" | "stderr" | "note" | "compiler") => void} */
  writeLines(text, kind = "note") {
    this.write(`${this.#line.length ? "\n" : ""}${text.replace(/\n$/, "")}\n`, kind);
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
    this.#pending.replaceChildren(...this.#line.map(drawSpan));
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

  #clear() {
    this.#observer.disconnect();
    this.#finished.replaceChildren();
    this.#blocks = [];
    this.#placed = 0;
    this.#startLine();
  }

  #startLine() {
    this.#line = [];
    this.#lineSize = 0;
    this.#returned = false;
  }

  /** @type {(text: string, style: Style) => void} */
  #append(text, style) {
    for (const [part] of text.matchAll(/[\n\r\b]|[^\n\r\b]{1,1024}/gu)) {
      if (part === "\r") this.#returned = true;
      else if (part === "\b") {
        const last = this.#line.findLast((span) => span.text);
        if (last) last.text = last.text.slice(0, -1);
      } else {
        if (this.#returned && part !== "\n") this.#startLine();
        appendSpan(this.#line, { text: part, style });
        this.#lineSize += part.length;
        if (part === "\n" || this.#lineSize >= LINE_SIZE) this.#finishLine();
      }
    }
  }

  #finishLine() {
    let block = this.#blocks.at(-1);
    if (!block || block.lines >= BLOCK_LINES || block.size >= BLOCK_SIZE) {
      block = { element: el("div"), spans: [], lines: 0, size: 0, drawn: 0 };
      this.#blocks.push(block);
    }
    const text = this.#lineSize < LINKED_LINE_SIZE ? this.#line.map((span) => span.text).join("") : "";
    const link = text.includes(".java:") && this.#findLink(text);
    for (const span of link ? withLink(this.#line, link) : this.#line)
      appendSpan(block.spans, span, block.drawn);
    block.lines += Math.ceil(this.#lineSize / 100);
    block.size += this.#lineSize;
    this.#startLine();
  }
}
