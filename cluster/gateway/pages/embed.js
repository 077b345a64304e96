// The element <java-playground>, which makes the code blocks inside it editable and runnable.

import { addAnnouncer } from "./announcer.js";
import { requireBrowser } from "./browser.js";
import { drawSizeMenu } from "./code-size.js";
import { menu } from "./dialogs.js";
import { button, el } from "./dom.js";
import { parseLink } from "./exercise-link.js";
import { Gateway, OWN_URL } from "./gateway.js";
import { fileNameFor } from "./java-text.js";
import { gatherEmbedded } from "./migrations.js";
import { mount } from "./mount.js";
import { Playground } from "./playground.js";
import { contentOf, isTest, parseProject } from "./project.js";
import { SavedProjects } from "./saved.js";
import { toFragment } from "./share.js";
import { messageOf } from "./text.js";

/** Elements that syntax highlighters and rich-text editors put into a code block. */
const FORMATTING = "a, b, br, code, div, em, font, i, mark, span, strong, u";

/** Return a block's text. An unescaped `List<String>` would silently lose its type argument.
 * @param {HTMLElement} block */
function readBlock(block) {
  const code = /** @type {HTMLElement} */ (
    document.implementation.createHTMLDocument().importNode(block, true)
  );
  const children = [...code.children];
  const lastCode = children.findLastIndex((child) => child.matches("code"));
  for (const [index, child] of children.entries()) {
    const isCopyButton = child.matches(index < lastCode ? "button, nav" : "code ~ button"); // of a site generator
    if (isCopyButton) child.remove();
  }
  const tag = code.querySelector(`:not(${FORMATTING})`);
  if (tag) throw new Error(`the page's HTML has <${tag.localName}> in it. Write < as &lt;`);
  for (const lineBreak of code.querySelectorAll("br")) lineBreak.replaceWith("\n");
  // Rich-text editors indent with no-break spaces, which javac rejects.
  return (code.textContent ?? "").replace(/^[ \t\u00a0]+/gm, (indent) => indent.replaceAll("\u00a0", " "));
}

/** Remove the indentation that all lines have from the page's HTML.
 * @param {string} text */
function dedent(text) {
  const lines = text.replace(/^\s*\n|\s+$/g, "").split("\n");
  const indent = Math.min(...lines.filter((line) => line.trim()).map((line) => line.search(/\S/)));
  return lines.map((line) => line.slice(indent)).join("\n");
}

/** @param {HTMLElement} block */
function readAccess({ dataset }) {
  for (const name of ["hidden", "readonly"]) {
    if (dataset[name] === undefined) continue;
    if (["", "true"].includes(dataset[name])) return name;
    if (dataset[name] !== "false") throw new Error(`the attribute "data-${name}" takes no value`);
  }
  return undefined;
}

/** @param {string} text */
function hashOf(text) {
  let hash = 0;
  for (let index = 0; index < text.length; index += 1)
    hash = (Math.imul(hash, 31) + text.charCodeAt(index)) >>> 0;
  return hash.toString(36);
}

/** Parameters that mails and advertisements add to a link. Others may choose the page, as `view.php?id=5` does. */
const TRACKING = /^(?:utm_.*|.*clid|mc_[ce]id|_hs.*|_ga|_gl)$/;

/** Return one form for the addresses of a page.
 * @param {string} address a path and a query */
function simplifyAddress(address) {
  const [path, query = ""] = address.split(/\?(.*)/);
  const kept = query.split("&").filter((part) => part && !TRACKING.test(part.split("=")[0]));
  return path.replace(/\/index\.\w+$/, "/") + (kept.length ? `?${kept.join("&")}` : "");
}

/** The number of elements with each content so far: exercises often start from the same code.
 * @type {Map<string, number>} */
const occurrences = new Map();

class JavaPlayground extends HTMLElement {
  /** @type {Playground | undefined} */
  #playground;

  connectedCallback() {
    if (this.shadowRoot) return;
    this.#start().catch((error) => {
      const root = this.shadowRoot ?? this.attachShadow({ mode: "open" });
      root.replaceChildren(
        el("slot"),
        el("p", { role: "alert" }, `This code can't be run: ${messageOf(error)}.`),
      );
    });
  }

  disconnectedCallback() {
    this.#playground?.runner.stop();
  }

  #readProject() {
    /** @type {HTMLElement[]} */
    const blocks = [...this.querySelectorAll("pre"), ...this.querySelectorAll("textarea")];
    const files = (blocks.length ? blocks : [this]).map((block) => {
      const text = dedent(readBlock(block));
      const name = block.dataset.file ?? fileNameFor(text);
      return { name, text: name.endsWith(".java") ? text : `${text}\n`, access: readAccess(block) };
    });
    const [args, stdin, java] = ["args", "stdin", "java"].map((name) => this.getAttribute(name));
    if (java !== null && !/^\d{1,3}$/.test(java))
      throw new Error('the attribute "java" must be a number such as 21');
    const first = files.find(({ access }) => !access) ?? files[0];
    return parseProject({ files, active: first.name, args, stdin, java });
  }

  /** A frame needs no entry in `gateway.cors_origins`, and keeps the student's work from this page's scripts.
   * @param {string} link */
  #showExercise(link) {
    const root = this.attachShadow({ mode: "open" });
    const url = el("a", { href: link }); // unlike `new URL`, it takes any text
    if (!/^https?:$/.test(url.protocol) || !parseLink(url))
      throw new Error('the attribute "exercise" must be a whole link, including the part after #');
    const frame = el("iframe", {
      src: url.href,
      title: this.title || "Java exercise",
      referrerpolicy: "no-referrer",
    });
    const theme = this.getAttribute("theme") ?? "";
    Object.assign(frame.style, {
      ...{
        display: "block",
        boxSizing: "border-box",
        width: "100%",
        height: "var(--exercise-height, 640px)",
      },
      ...{ margin: "1em 0", border: "1px solid #8886", borderRadius: "9px" },
      colorScheme: theme === "auto" ? "light dark" : theme,
    });
    root.append(frame);
  }

  async #start() {
    const link = this.getAttribute("exercise");
    if (link !== null) return this.#showExercise(link);
    requireBrowser();
    const { parent, createEditor } = await mount(this, "embedded");
    const original = this.#readProject();
    const gateway = new Gateway(new URL(this.getAttribute("gateway") ?? OWN_URL, document.baseURI));
    const content = `:${this.id}:${hashOf(contentOf(original))}`;
    const number = (occurrences.get(content) ?? 0) + 1;
    occurrences.set(content, number);
    const address = simplifyAddress(location.pathname + location.search);
    gatherEmbedded(address, `${content}:${number}`, simplifyAddress);
    const saved = new SavedProjects(`:${address}${content}:${number}`);
    const playground = new Playground({ parent, gateway, saved, originals: [original], createEditor });
    this.#playground = playground;
    addAnnouncer(parent);
    // A list of landmarks must tell the page's playgrounds apart.
    const position = [...document.querySelectorAll(this.localName)].indexOf(this) + 1;
    for (const { element } of position ? [playground.workspace, playground.runner] : [])
      element.setAttribute("aria-label", `${element.getAttribute("aria-label")} ${position}`);
    playground.testButton.hidden = !original.files.some(isTest);
    // The notice is below the code, and so may be off the screen.
    const revealNotice = () => playground.notice.element.scrollIntoView({ block: "nearest" });
    const reset = () => {
      const { modified } = playground;
      playground.replace(original, modified ? "Your version was replaced." : "");
      if (modified) revealNotice();
    };
    const openInPlayground = () =>
      toFragment(playground.project).then(
        (fragment) => window.open(new URL(fragment, gateway.url), "_blank", "noopener"),
        (error) => {
          playground.announce(`This project can't be opened there: ${messageOf(error)}.`, { error: true });
          revealNotice();
        },
      );
    // Reset and other tabs displace versions.
    const earlier = menu("Earlier", () => playground.listReplaced());
    const offerEarlier = () => earlier.toggleAttribute("hidden", !playground.listReplaced().length);
    offerEarlier();
    playground.workspace.addEventListener("change", offerEarlier);
    playground.toolbar.append(
      el("span", { class: "gap" }),
      drawSizeMenu(parent),
      earlier,
      button({ class: "plain" }, reset, "Reset"),
      button(
        { class: "plain" },
        openInPlayground,
        el("span", {}, "Open", el("span", { class: "wide-only" }, " in playground")),
      ),
    );
  }
}

if (!customElements.get("java-playground")) customElements.define("java-playground", JavaPlayground);
