// Facts about Java source that the page needs without a compiler. They hold for unfinished code too.
// The rules are those of cluster/source; tests/support/programs/java_cases.py checks both.

const NAME = "[\\p{L}_$][\\p{L}\\p{M}\\p{N}_$]*";
const LITERALS =
  /\/\/[^\r\n]*|\/\*[\s\S]*?(?:\*\/|$)|"""(?:\\[\s\S]?|[^\\])*?(?:"""|$)|"(?:\\.|[^"\\\r\n])*"?|'(?:\\.|[^'\\\r\n])*'?/g;
const TEST_MARK =
  /@(?:[\w$]+\.)*(?:Test|ParameterizedTest|RepeatedTest|TestFactory|TestTemplate|Theory)(?![\w$])/;
const TYPE = `(?:class|@?interface|enum|record)\\s+(${NAME})`;
const PUBLIC_TYPE = new RegExp(
  `\\bpublic\\s+(?:(?:abstract|final|sealed|non-sealed|strictfp)\\s+)*${TYPE}`,
  "gu",
);
const MAIN = /\bvoid\s+main\s*\(/;

/** Replace comments and literals by spaces; offsets and lines stay the same.
 * @param {string} text */
export const codeOf = (text) => text.replace(LITERALS, (literal) => literal.replace(/[^\n]/g, " "));

/** Return whether a character after this text would be outside of comments and literals.
 * @param {string} text */
export const endsInCode = (text) => codeOf(`${text}x`).endsWith("x");

/** Return the code with Unicode escapes translated (JLS 3.3), which changes offsets.
 * @param {string} text */
const translatedCodeOf = (text) =>
  codeOf(
    text.replace(/\\\\|\\u+([\da-fA-F]{4})/g, (pair, digits) =>
      digits ? String.fromCharCode(Number.parseInt(digits, 16)) : pair,
    ),
  );

/** Return the code outside of all braces.
 * @param {string} text */
function topLevelOf(text) {
  let depth = 0;
  const parts = translatedCodeOf(text).split(/([{}])/);
  return parts
    .filter((part) => {
      depth = Math.max(0, depth + Number(part === "{") - Number(part === "}"));
      return depth === 0;
    })
    .join(" ");
}

/** List the public top-level types. In a compact source file, all types are members.
 * @param {string} text */
export function publicTypes(text) {
  const top = topLevelOf(text);
  return MAIN.test(top) ? [] : [...top.matchAll(PUBLIC_TYPE)].map((found) => found[1]);
}

/** Return the file name that suits a source.
 * @param {string} text */
export function fileNameFor(text, fallback = "Main.java") {
  const top = topLevelOf(text);
  const first = MAIN.test(top) ? null : top.match(new RegExp(`\\b${TYPE}`, "u"))?.[1];
  const name = publicTypes(text)[0] ?? first;
  return name ? `${name}.java` : fallback;
}

/** @param {string} text */
export const packageOf = (text) =>
  (translatedCodeOf(text).match(/\bpackage\s([^;{}]+);/)?.[1] ?? "").trim().replace(/\s*\.\s*/g, ".");

/** @param {string} text */
export const hasMain = (text) => MAIN.test(translatedCodeOf(text));

/** @param {string} text */
export const hasEntryPoint = (text) =>
  hasMain(text) || /\bString\s+run\s*\(\s*\)/.test(translatedCodeOf(text));

/** @param {string} text */
export function hasTests(text) {
  const code = translatedCodeOf(text);
  return TEST_MARK.test(code) || /\bextends\s+(?:junit\.framework\.)?TestCase\b/.test(code);
}

/** @param {string} text */
export const importsJUnit = (text) =>
  /\bimport\s+(?:static\s+)?(?:org\.junit|junit\.framework)\b|@org\.junit\.|extends junit\.framework\./.test(
    translatedCodeOf(text),
  );

/** List the offsets of an identifier; `after` is a pattern that must follow it.
 * @type {(text: string, name: string, after?: string) => number[]} */
export function findIdentifier(text, name, after = "") {
  const code = codeOf(text);
  const follows = new RegExp(after, "y");
  return [...code.matchAll(new RegExp(NAME, "gu"))].flatMap((found) => {
    follows.lastIndex = found.index + name.length;
    return found[0] === name && follows.test(code) ? [found.index] : [];
  });
}

/** Return the change that imports a class, in alphabetical order; none if it is imported.
 * @type {(text: string, name: string) => TextChange[]} */
export function addImport(text, name) {
  const code = codeOf(text);
  const imports = [...code.matchAll(/\bimport\s+(static\s+)?([^;\n]+);/g)];
  const wildcard = name.replace(/[^.]+$/, "*");
  if (imports.some((found) => !found[1] && [name, wildcard].includes(found[2].trim()))) return [];
  const next = imports.find((found) => !found[1] && found[2] > name);
  if (next) return [{ from: next.index, insert: `import ${name};\n` }];
  const last = imports.at(-1) ?? /\bpackage\s+[^\s;]+\s*;/.exec(code);
  if (!last) return [{ from: 0, insert: `import ${name};\n\n` }];
  return [{ from: last.index + last[0].length, insert: `${imports.length ? "\n" : "\n\n"}import ${name};` }];
}
