// The requests that check and publish a draft, and what follows if its exercise has changed meanwhile.

import { digest } from "./digest.js";
import { decodeFolder, encodeFolder } from "./folder-draft.js";
import { concernsField, GatewayError } from "./requests.js";

/** @typedef {{name: string, new_name?: string, revision: string, folder: ReturnType<typeof encodeFolder>}} Publication */
/** @typedef {import("./part-questions.js").PartNames} PartNames */

/** Somebody else has published a version since the editing began. */
export class Conflict extends Error {
  /** @param {Exercise} newest */
  constructor({ id, version }) {
    super(`version ${version} was published while you were editing`);
    this.revision = `${id}.${version}`;
  }
}

/** A text stands for a file that is not UTF-8, so that a comparison shows whether it differs.
 * @param {ProjectFile[]} files */
const toProject = (files) => ({
  files: files.map(({ name, text, base64 }) => ({
    name,
    text: base64 === undefined ? text : `A binary file with the checksum ${digest(base64)}`,
  })),
});

/** Return null if the newest version was published without its files.
 * @type {(gateway: TeacherGateway, exercise: string) => Promise<KeptFiles | null>} */
const fetchKept = (gateway, exercise) =>
  gateway.call("GET", `v1/exercises/${exercise}/files`).catch((error) => {
    if (!concernsField(error, "$.folder")) throw error;
    return null;
  });

export class FolderPublisher {
  #gateway;
  #draft;
  /** A publication without a response, which the gateway may have stored.
   * @type {Publication | null} */
  #unanswered = null;

  /**
   * @param {TeacherGateway} gateway
   * @param {import("./folder-draft.js").FolderDraft} draft
   */
  constructor(gateway, draft) {
    this.#gateway = gateway;
    this.#draft = draft;
  }

  /** Check the folder, and store nothing. A new exercise gets its name later. Throws `Conflict`.
   * @type {(replaced?: string, parts?: PartNames) => Promise<PublishedFolder>} */
  check(replaced, parts) {
    const name = this.#draft.state.origin?.name ?? `new exercise ${Math.floor(performance.timeOrigin)}`;
    return this.#send({ name, dry_run: true, parts }, replaced).catch(async (error) => {
      if (!concernsField(error, "$.revision") || !this.#draft.state.origin) throw error;
      await this.#followExercise(replaced);
      return this.check(replaced, parts);
    });
  }

  /** Publish the folder under the name in `fields`. A refusal leaves the exercise's name as it is. Throws `Conflict`.
   * @param {{name: string, parts?: PartNames}} fields
   * @param {string} [replaced] the revision of another's version that this one request may replace */
  async publish(fields, replaced) {
    const { origin } = this.#draft.state;
    try {
      const published = await this.#send(fields, replaced);
      this.#unanswered = null;
      return published;
    } catch (error) {
      if (origin && concernsField(error, "$.revision")) await this.#followExercise(replaced);
      throw error;
    }
  }

  /** Return the files of the newest version and of the draft, for a comparison. */
  async fetchBothVersions() {
    const { origin, files } = this.#draft.state;
    const kept = await fetchKept(this.#gateway, origin?.id ?? "");
    if (!kept)
      throw new Error("the other version was published without its files, so nothing can be compared");
    return [toProject(decodeFolder(kept.folder)), toProject(files)];
  }

  /** @type {(fields: {name: string, dry_run?: boolean, parts?: PartNames}, replaced?: string) => Promise<PublishedFolder>} */
  async #send(fields, replaced) {
    const { folder, state } = this.#draft;
    /** @param {string} name the one that the exercise has on the gateway */
    const address = (name) => ({ name, new_name: name === fields.name ? undefined : fields.name });
    const revision = replaced ?? state.origin?.revision ?? "";
    const body = { revision, folder, ...fields, ...address(state.origin?.name ?? fields.name) };
    /** @param {object} [changes] */
    const post = (changes) =>
      this.#gateway.call("POST", "v1/authoring/publications", { ...body, ...changes });
    try {
      return await post().catch(async (error) => {
        const own = concernsField(error, "$.revision") && (await this.#findOwnVersion(body.name));
        // The marks have moved already.
        if (own) return post({ revision: own.revision, ...address(own.name), parts: undefined });
        throw error;
      });
    } catch (error) {
      const isRefused = error instanceof GatewayError && error.status > 0 && error.status < 500;
      if (!isRefused && !fields.dry_run) this.#unanswered = body;
      throw error;
    }
  }

  /** Return an exercise's present name and revision if the unanswered request has made its newest version.
   * @param {string} name */
  async #findOwnVersion(name) {
    const sent = this.#unanswered;
    if (sent?.name !== name) return null;
    const stored = (await this.#listExercises()).find((each) => each.name === (sent.new_name ?? name));
    if (!stored) return null;
    const kept = await fetchKept(this.#gateway, stored.id);
    const folder = kept && encodeFolder(kept.folder.name, decodeFolder(kept.folder));
    const isOwn = kept && JSON.stringify(folder) === JSON.stringify(sent.folder);
    return isOwn ? { name: stored.name, revision: kept.revision } : null;
  }

  /** Let the draft follow a renamed exercise, or become a new one if its exercise was deleted.
   * @param {string} [replaced] */
  async #followExercise(replaced) {
    const { origin } = this.#draft.state;
    const newest = (await this.#listExercises()).find(({ id }) => id === origin?.id);
    if (!origin || !newest) this.#draft.setOrigin(null);
    else if (newest.name !== origin.name) this.#draft.setOrigin({ ...origin, name: newest.name });
    else if (`${newest.id}.${newest.version}` !== (replaced ?? origin.revision)) throw new Conflict(newest);
    else throw new Error("the exercise has changed meanwhile. Try again");
  }

  /** @returns {Promise<ExerciseList["exercises"]>} */
  async #listExercises() {
    return (await this.#gateway.call("GET", "v1/exercises")).exercises;
  }
}
