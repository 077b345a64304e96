// Places windows on a desktop that is smaller than the program's screen. Each window is always wholly on it.

/** The height of a title bar, which is never scaled. */
export const TITLE_HEIGHT = 30;
/** The program's screen, as in cluster/wire/windows.py. */
export const SCREEN = { width: 1280, height: 1024 };
/** In a smaller room, as on a phone, a maximised frame is scaled down. */
const MAXIMIZED_MIN = { width: 640, height: 280 };

/** @type {(value: number, lowest: number, highest: number) => number} */
export const clamp = (value, lowest, highest) => Math.max(lowest, Math.min(highest, value));

/** @param {ProgramWindow} window */
export const hasTitleBar = ({ decorated, kind }) => decorated && kind !== "popup";

/** @param {ProgramWindow} window */
const titleHeightOf = (window) => (hasTitleBar(window) ? TITLE_HEIGHT : 0);

/** A narrower window gets a wider frame, so that its title bar can be used. */
const TITLE_WIDTH_MIN = 120;

/** @param {ProgramWindow} window */
export const followsRoom = ({ maximized = false, resizable }) => maximized && resizable;

/** Return the size with which a maximised frame fills the room. Swing keeps menus on its screen, so that is the limit.
 * @type {(frame: ProgramWindow, room: WindowSize) => WindowSize} */
export function measureMaximized(frame, room) {
  const height = Math.max(1, room.height - titleHeightOf(frame));
  const scale = Math.min(1, room.width / MAXIMIZED_MIN.width, height / MAXIMIZED_MIN.height);
  return {
    width: Math.min(SCREEN.width, Math.round(room.width / scale)),
    height: Math.min(SCREEN.height, Math.round(height / scale)),
  };
}

/** Return the height that a desktop of this width needs for its tallest window.
 * @type {(windows: ProgramWindow[], width: number) => number} */
export function measureHeight(windows, width) {
  const heights = windows.map((window) => {
    const size = followsRoom(window) ? SCREEN : window; // or the frame and its room would enlarge each other
    return titleHeightOf(window) + size.height * Math.min(1, width / size.width);
  });
  return Math.max(0, ...heights);
}

/** Place a frame along one axis. The frames are centred as a group, and move together if they lack room.
 * @type {(frame: ProgramWindow, frames: ProgramWindow[], axis: "x" | "y", shown: number, room: number) => number} */
function placeInGroup(frame, frames, axis, shown, room) {
  /** @param {ProgramWindow} each */
  const lengthOf = (each) => (axis === "x" ? each.width : each.height + titleHeightOf(each));
  const start = Math.min(...frames.map((each) => each[axis]));
  const span = Math.max(...frames.map((each) => each[axis] + lengthOf(each))) - start;
  const used = Math.min(span, room);
  const slack = span - lengthOf(frame);
  return (room - used) / 2 + (slack ? (frame[axis] - start) / slack : 0.5) * (used - shown);
}

/** Return the place of each window by its id. `pinned` has the corners that the user has chosen.
 * @type {(windows: ProgramWindow[], room: WindowSize, pinned: Map<number, WindowPoint>) => Map<number, WindowPlace>} */
export function placeWindows(windows, room, pinned) {
  const frames = windows.filter(({ kind }) => kind === "frame");
  /** @type {Map<number, WindowPlace>} */
  const places = new Map();
  // An owner is older than its windows. One that is not placed yet is ignored, so cycles do no harm.
  for (const window of new Set([...frames, ...windows.toSorted((one, other) => one.id - other.id)])) {
    const owner = windows.find(({ id }) => id === window.owner);
    const base = places.get(window.owner);
    const title = titleHeightOf(window);
    const largest = base && window.kind === "popup" ? base.scale : 1;
    const scale = Math.min(
      largest,
      room.width / window.width,
      Math.max(1, room.height - title) / window.height,
    );
    const width = Math.max(window.width * scale, title ? TITLE_WIDTH_MIN : 0);
    const height = window.height * scale + title;
    let wanted = { x: (room.width - width) / 2, y: (room.height - height) / 2 };
    if (window.kind === "frame") {
      wanted = {
        x: placeInGroup(window, frames, "x", width, room.width),
        y: placeInGroup(window, frames, "y", height, room.height),
      };
    } else if (owner && base) {
      wanted = {
        x: base.x + (window.x + window.width / 2 - owner.x) * base.scale - width / 2,
        y: base.y + titleHeightOf(owner) + (window.y + window.height / 2 - owner.y) * base.scale - height / 2,
      };
    }
    const { x, y } = pinned.get(window.id) ?? wanted;
    places.set(window.id, {
      x: Math.round(clamp(x, 0, room.width - width)),
      y: Math.round(clamp(y, 0, room.height - height)),
      width,
      height,
      scale,
    });
  }
  return places;
}
