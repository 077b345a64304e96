// The drafts of students.

/** The origin of the code in the editor. */
interface DraftOrigin extends Pick<Draft, "attempt" | "version" | "starter"> {
  /** The revision that it was made from; empty if that is unknown. */
  base: string;
  /** The revisions that were sent since, and that the gateway has not confirmed. */
  sent: string[];
}
