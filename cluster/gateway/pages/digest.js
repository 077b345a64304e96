// A digest that tells versions of a text apart. `crypto.subtle` is missing on plain HTTP.

/** Return 64 bits in hexadecimal. It resists accidents, not attacks.
 * @param {string} text */
export function digest(text) {
  let [high, low] = [0x811c9dc5, text.length];
  for (let index = 0; index < text.length; index += 1) {
    high = Math.imul(high ^ text.charCodeAt(index), 0x85ebca6b);
    low = Math.imul(low + (high ^ (high >>> 15)), 0xc2b2ae35);
    high ^= low >>> 13;
  }
  return [high, low].map((half) => (half >>> 0).toString(16).padStart(8, "0")).join("");
}
