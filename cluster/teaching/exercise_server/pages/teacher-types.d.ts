// Types of the teacher's page.

/** A screen of the teacher's page. `person` is a student's ID, where the number is not known. */
interface Place {
  exercise?: string;
  course?: string;
  student?: number;
  person?: string;
  /** With a token: the course through which the teacher has come. It stays until a place names another. */
  scope?: string;
  /** With a token: the key of the draft to edit, and whether other files replace those of its exercise. */
  edit?: string;
  opensOther?: boolean;
}

type TeacherGateway = import("./requests.js").ExerciseGateway;

interface TeacherScreen {
  title: string;
  /** Whether the gateway is at work, so that the screen will change soon. */
  busy: boolean;
  parts: HTMLElement[];
  load(): Promise<unknown>;
  focus(previous: Place): void;
}

/** The teacher's page, as its screens see it. */
interface TeacherPage {
  root: HTMLElement;
  gateway: TeacherGateway;
  /** Absent with a teacher's link. */
  owner?: import("./owner.js").Owner;
  view: TeacherView;
  createEditor(parent: HTMLElement, hooks: EditorHooks): Editor;
  /** Show another screen; with `replace`, without a new entry in the browser's history. */
  go(place: Place, replace?: boolean): void;
  refresh(): Promise<void>;
}
