// Translates a browser's keys into the key codes and characters of `java.awt.event.KeyEvent`.

const SHIFT = 1;
export const CTRL = 2;
const META = 4;
const ALT = 8;

/** Programs run on Linux, where shortcuts use Ctrl. Apple's Command key therefore counts as Ctrl. */
const IS_APPLE = /^(?:Mac|iP)/.test(navigator.platform);

/** Key codes by `KeyboardEvent.key`, where they differ from the character's code.
 * @type {Record<string, number>} */
const BY_NAME = {
  ...{ Backspace: 8, Tab: 9, Enter: 10, Clear: 12, Escape: 27, Delete: 127, Insert: 155 },
  ...{ Shift: 16, Control: 17, Alt: 18, Meta: 157, AltGraph: 65406, ContextMenu: 525 },
  ...{ Pause: 19, CapsLock: 20, NumLock: 144, ScrollLock: 145, PrintScreen: 154, Help: 156 },
  ...{ PageUp: 33, PageDown: 34, End: 35, Home: 36 },
  ...{ ArrowLeft: 37, ArrowUp: 38, ArrowRight: 39, ArrowDown: 40 },
  ...Object.fromEntries(Array.from({ length: 12 }, (_, index) => [`F${index + 1}`, 112 + index])),
};
/** @type {Record<string, number>} */
const SYMBOLS = { "`": 192, "'": 222, "+": 521, "#": 520, "<": 153, "*": 151, $: 515, "!": 517, ":": 513 };
/** Key codes by `KeyboardEvent.code`: the key's position on a US keyboard.
 * @type {Record<string, number>} */
const BY_POSITION = {
  ...{ Comma: 44, Minus: 45, Period: 46, Slash: 47, Semicolon: 59, Equal: 61, IntlBackslash: 153 },
  ...{ BracketLeft: 91, Backslash: 92, BracketRight: 93, Backquote: 192, Quote: 222 },
};
/** The keypad's characters in the order of their key codes. */
const KEYPAD = "0123456789*+,-./";
const VK_NUMPAD0 = 96;
/** Keys whose character has the same number as their code. */
const CONTROL_KEYS = ["Backspace", "Tab", "Enter", "Escape", "Delete"];

/** @type {(event: KeyboardEvent | MouseEvent, isApple?: boolean) => number} */
export const modifiersOf = ({ shiftKey, ctrlKey, metaKey, altKey }, isApple = IS_APPLE) =>
  (shiftKey ? SHIFT : 0) |
  (ctrlKey ? CTRL : 0) |
  (metaKey ? (isApple ? CTRL : META) : 0) |
  (altKey ? ALT : 0);

/** Java numbers the locations (standard, left, right, number pad) from 1, and browsers from 0.
 * @param {KeyboardEvent} event */
export const findLocation = ({ location }) =>
  location <= KeyboardEvent.DOM_KEY_LOCATION_NUMPAD ? location + 1 : 1;

/** A key keeps its code with Shift, and letters of other scripts have those of Latin ones, as shortcuts need.
 * @param {KeyboardEvent} event */
function findCode({ key, code, shiftKey }) {
  if (key in BY_NAME) return BY_NAME[key];
  if (code.startsWith("Numpad") && KEYPAD.includes(key)) return VK_NUMPAD0 + KEYPAD.indexOf(key);
  if (/^[a-z\d ]$/i.test(key)) return key.toUpperCase().charCodeAt(0);
  if (!shiftKey && /^[,\-./;=[\\\]]$/.test(key)) return key.charCodeAt(0);
  if (!shiftKey && key in SYMBOLS) return SYMBOLS[key];
  return /^(?:Key|Digit)(.)$/.exec(code)?.[1].charCodeAt(0) ?? BY_POSITION[code] ?? 0;
}

/** Return a key as Java sees it; null if the browser composes text from it, or Java has no such key.
 * @type {(event: KeyboardEvent, isApple?: boolean) => JavaKey | null} */
export function translateKey(event, isApple = IS_APPLE) {
  const isCharacter = [...event.key].length === 1;
  // Safari reports the keys that begin and end a composition only by the code 229.
  if (event.isComposing || event.keyCode === 229 || !(isCharacter || event.key in BY_NAME)) return null;
  const key = findCode(event);
  const modifiers = modifiersOf(event, isApple);
  if (!isCharacter)
    return { key, text: CONTROL_KEYS.includes(event.key) ? String.fromCharCode(key) : "", modifiers };
  // Swing types nothing with Alt, so the modifiers that only select a character are left out.
  const selectors = isApple ? ALT : CTRL | ALT;
  const isSelected = (modifiers & (CTRL | ALT)) === selectors && !/[a-z\d]/i.test(event.key);
  if (isSelected || event.getModifierState("AltGraph"))
    return { key, text: event.key, modifiers: modifiers & SHIFT };
  const isControl = modifiers & CTRL && /[A-Z]/.test(String.fromCharCode(key));
  return { key, text: isControl ? String.fromCharCode(key % 32) : event.key, modifiers };
}

/** Return the key that types a character of an on-screen keyboard, which reports no keys itself.
 * @type {(character: string) => JavaKey} */
export function findKey(character) {
  const hasKey = /^[a-z\d \n]$/i.test(character) || character === "\b";
  return { key: hasKey ? character.toUpperCase().charCodeAt(0) : 0, text: character, modifiers: 0 };
}
