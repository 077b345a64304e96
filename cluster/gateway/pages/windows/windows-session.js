// The windows of one run. Unlike the rest of this folder, every playground loads this module.

import { loadStyles } from "./mount.js";
import { isSource } from "./project.js";

/** A display also brings the silent sound devices. */
const DISPLAY_PACKAGES = /\b(?:javax\s*\.\s*(?:swing|sound)|java\s*\.\s*(?:awt|applet|desktop))\b/;

/** Whether a run should ask for a display. The worker decides from the compiled classes if it gets one.
 * @type {(project: Project, gateway: import("./gateway.js").Gateway) => boolean} */
export const mayNeedDisplay = ({ files }, gateway) =>
  gateway.addsJars ||
  files.some((file) => (isSource(file) ? DISPLAY_PACKAGES.test(file.text) : file.name.endsWith(".jar")));

/** Loads the desktop, and hands it the frames in their order, although pictures are decoded asynchronously. */
export class WindowsSession {
  /** Whether a frame has come. */
  live = false;
  #host;
  #loading;
  /** @type {import("./windows-desktop.js").Desktop | null} */
  #desktop = null;
  #drawing = Promise.resolve();
  /** Increases when the frames that still wait become obsolete. */
  #generation = 0;

  /** @param {WindowsHost} host */
  constructor(host) {
    this.#host = host;
    this.#loading = Promise.all([import("./windows-desktop.js"), loadStyles(host.console, "windows.css")]);
    this.#loading.catch(() => {}); // a failure matters only once there is a frame
  }

  /** Whether the user works in the windows, so that nothing else should take the focus. */
  get inUse() {
    return this.#desktop?.inUse ?? false;
  }

  /** @param {ScreenFrame} frame */
  show(frame) {
    this.live = true;
    const generation = this.#generation;
    const isCurrent = () => generation === this.#generation;
    const draw = async () => {
      const [{ Desktop, decodePatch }] = await this.#loading;
      const patches = await Promise.all(frame.patches.map(decodePatch));
      if (isCurrent()) {
        if (frame.windows.length) this.#desktop ??= new Desktop(this.#host);
        this.#desktop?.draw(frame.windows, patches);
      }
      for (const { image } of patches) image.close();
      // A hidden tab has no animation frames, and so costs the worker no pictures.
      requestAnimationFrame(() => isCurrent() && this.#host.acknowledge(frame.number));
    };
    this.#drawing = this.#drawing.then(draw).catch((error) => {
      if (isCurrent()) this.#host.fail(error);
    });
  }

  /** Keep the last pictures of a program that has ended. */
  freeze() {
    this.#generation += 1;
    this.#desktop?.freeze();
  }

  /** Remove the windows. A restarted program may show new ones. */
  clear() {
    this.#generation += 1;
    this.#desktop?.remove();
    this.#desktop = null;
  }
}
