// The stream cipher ChaCha20 of RFC 8439. Browsers offer `crypto.subtle` only on HTTPS and on loopback addresses.

const CONSTANT = new TextEncoder().encode("expand 32-byte k");
const BLOCK_BYTES = 64;
const COUNTER = 12;

/** The words of the state that each quarter round mixes: four columns, and then four diagonals. */
const DOUBLE_ROUND = [
  [0, 4, 8, 12],
  [1, 5, 9, 13],
  [2, 6, 10, 14],
  [3, 7, 11, 15],
  [0, 5, 10, 15],
  [1, 6, 11, 12],
  [2, 7, 8, 13],
  [3, 4, 9, 14],
];

/** Return one block of the key stream.
 * @param {Uint32Array} start */
function computeBlock(start) {
  const state = start.slice();
  /** @type {(sum: number, addend: number, rotated: number, bits: number) => void} */
  const mix = (sum, addend, rotated, bits) => {
    state[sum] += state[addend];
    const word = state[rotated] ^ state[sum];
    state[rotated] = (word << bits) | (word >>> (32 - bits));
  };
  for (let round = 0; round < 10; round += 1) {
    for (const [a, b, c, d] of DOUBLE_ROUND) {
      mix(a, b, d, 16);
      mix(c, d, b, 12);
      mix(a, b, d, 8);
      mix(c, d, b, 7);
    }
  }
  return new Uint8Array(state.map((word, index) => word + start[index]).buffer);
}

/** Encrypt or decrypt data, with a key of 32 bytes and a nonce of 12 bytes. A nonce must serve only one text.
 * @type {(key: Uint8Array, nonce: Uint8Array, data: Uint8Array) => Uint8Array} */
export function applyCipher(key, nonce, data) {
  const start = new Uint32Array(Uint8Array.of(...CONSTANT, ...key, 0, 0, 0, 0, ...nonce).buffer);
  let block = new Uint8Array();
  return data.map((byte, index) => {
    if (index % BLOCK_BYTES === 0) {
      block = computeBlock(start);
      start[COUNTER] += 1;
    }
    return byte ^ block[index % BLOCK_BYTES];
  });
}
