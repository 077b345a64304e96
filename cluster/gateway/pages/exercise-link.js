// Reads a link to an exercise. embed.js checks one too, which may belong to another gateway.

const CREDENTIAL = /^([0-9a-f]{32})\.(\d+)\.\d+\.\d+\.[\w-]+$/;

/** Return the exercise or course, the number and the random generation in a student's credential. No other person
 * has all three. The practice link has no generation.
 * @param {string} credential */
export const nameOwner = (credential) =>
  credential
    .split(".", 3)
    .join(".")
    .replace(/\.0\.0$/, ".0");

/** Return the credential of an exercise's link, with a name for its owner that grants nothing.
 * @param {{pathname: string, hash: string}} link */
export function parseLink({ pathname, hash }) {
  const [credential, exercise, student] = CREDENTIAL.exec(hash.slice(1)) ?? [];
  if (!credential || !pathname.endsWith(`/exercises/${exercise}`)) return null;
  return { credential, owner: nameOwner(credential), practice: student === "0" };
}
