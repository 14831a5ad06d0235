// What a student has typed, kept in the browser's storage so that a reload does not lose it.

export interface Draft {
  /** The editor's text. */
  code: string;
  /** The code in the address: the last one that was attacked. */
  attacked: string;
  /** Texts that a link or a reset has replaced in the editor, the latest one first. */
  earlier: string[];
}

/** How many replaced texts a draft keeps. */
const mostEarlier = 10;

/** What the browser refused to store, because its storage is blocked or full. */
const unsaved = new Map<string, Draft>();

addEventListener("beforeunload", (e) => {
  if ([...unsaved.values()].some((d) => d.code !== d.attacked)) e.preventDefault();
});

const keyOf = (lab: string, task: string): string => `lockstep/lab/${lab}/${task}`;

export function saveDraft(lab: string, task: string, draft: Draft): void {
  const key = keyOf(lab, task);
  try {
    localStorage.setItem(key, JSON.stringify(draft));
    unsaved.delete(key);
  } catch {
    unsaved.set(key, draft);
  }
}

export function loadDraft(lab: string, task: string): Draft | null {
  const key = keyOf(lab, task);
  try {
    const d = unsaved.get(key) ?? JSON.parse(localStorage.getItem(key) ?? "") as Draft;
    return [d.code, d.attacked, ...d.earlier].every((text) => typeof text === "string") ? d : null;
  } catch {
    return null;
  }
}

/** The draft with another text in the editor. The replaced text can be restored. */
export function replaced(draft: Draft, code: string, starter: string): Draft {
  const earlier = [...new Set([draft.code, ...draft.earlier])]
    .filter((text) => text !== code && text !== starter && text.trim() !== "");
  return { ...draft, code, earlier: earlier.slice(0, mostEarlier) };
}

/** The draft with the latest replaced text. Repeating this visits all of them. */
export function restored(draft: Draft, starter: string): Draft {
  const [code = draft.code, ...rest] = draft.earlier;
  return replaced({ ...draft, code, earlier: [...rest, draft.code] }, code, starter);
}

/**
 * The task that a lab last had in this tab. Other tabs do not share it: on a classroom's computer
 * the next student must not inherit it.
 */
export function lastTask(lab: string): string {
  try {
    return sessionStorage.getItem(keyOf(lab, "task")) ?? "0";
  } catch {
    return "0";
  }
}

export function rememberTask(lab: string, task: string): void {
  try {
    sessionStorage.setItem(keyOf(lab, "task"), task);
  } catch {
    // The student's link still has the task.
  }
}
