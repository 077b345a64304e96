// Types of a program's windows. Those of messages follow cluster/wire/windows.py.

interface WindowPoint {
  x: number;
  y: number;
}

interface WindowSize {
  width: number;
  height: number;
}

/** A window's rectangle on the desktop with its title bar, in CSS pixels, and the scale of its picture. */
interface WindowPlace extends WindowPoint, WindowSize {
  scale: number;
}

interface ProgramWindow extends WindowPoint, WindowSize {
  id: number;
  kind: "frame" | "dialog" | "popup";
  title: string;
  owner: number;
  decorated: boolean;
  resizable: boolean;
  focused: boolean;
  blocked: boolean;
  cursor: number;
  text_input: boolean;
  maximized?: boolean;
}

interface WindowPatch extends WindowPoint {
  window: number;
  png: string;
}

interface DecodedPatch extends Omit<WindowPatch, "png"> {
  image: ImageBitmap;
}

interface ScreenFrame {
  number: number;
  windows: ProgramWindow[];
  patches: WindowPatch[];
}

interface JavaKey {
  key: number;
  text: string;
  modifiers: number;
  location?: number;
}

interface WindowEvent extends Partial<WindowPoint>, Partial<JavaKey> {
  kind:
    | `mouse_${"down" | "up" | "move" | "leave"}`
    | `key_${"down" | "up"}`
    | "wheel"
    | "text"
    | "focus"
    | "move"
    | "resize"
    | "close";
  window: number;
  button?: number;
  count?: number;
}

/** The services of a runner for its windows. */
interface WindowsHost {
  /** The desktop goes before this element, which gets the focus after the program's end. */
  console: HTMLElement;
  send(events: WindowEvent[]): void;
  acknowledge(frame: number): void;
  /** Make room for the first window, and tell screen readers about it. */
  reveal(announcement: string): void;
  mayTakeFocus(): boolean;
  warn(text: string): void;
  fail(error: unknown): void;
}
