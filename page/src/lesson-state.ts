// Which lesson is open, and how far it has come. The simulator has the lessons, and grades their tasks.

import { computed, effect, signal } from "@preact/signals";
import told from "../out/lessons.txt";
import { moveTo, pointed, show } from "./drive.ts";
import { helper } from "./simulator.ts";
import { busy, goOn, now, playing, recording, schedule, trouble } from "./state.ts";
import { normalized, withoutEnd } from "./schedule.ts";

/** The lesson package's View in Go. */
export interface Lesson {
  id: string;
  title: string;
  claim: string;
  rule: string;
  schedule: string;
  steps: Step[];
  task: Task | null;
}

export interface Step { at: number; look: string; text: string[]; question: string; answers: Answer[] }
export interface Answer { text: string; right: boolean; because: string }
export interface Setting { verb: string; key: string; value: string }
export interface Task { text: string[]; hint: string; schedule: string; faults: boolean; settings: Setting[] }

export interface Grade {
  passed: boolean;
  idle: boolean; // nothing was changed
  why?: string[];
  goals?: { goal: string; is: string; met: boolean }[];
}

/** The page's own lessons: the build has run them, and filled in their texts. */
export const lessons = JSON.parse(told) as Lesson[];
export const lesson = signal<Lesson | null>(null);
/** The step that is shown; behind the last one comes the task. */
export const at = signal(0);
export const chosen = signal<ReadonlySet<number>>(new Set());
export const grade = signal<Grade | null>(null);
export const loading = signal(false);
export const problem = signal("");
/** Counts the starts of a task, each of which resets its fields. */
export const attempt = signal(0);

/** What names the lesson for the simulator: its id, or the text of one's own. */
let source = "";
/** With what the task began: whoever has changed nothing is not graded. */
let begun = "";
/** The seed of the link to a task, which is a student's own. */
let linked = "";

export const step = computed(() => lesson.value?.steps[at.value] ?? null);
export const inTask = computed(() => lesson.value !== null && at.value >= lesson.value.steps.length);

async function ask<T>(name: string, ...args: unknown[]): Promise<T | null> {
  problem.value = "";
  loading.value = true;
  try {
    return await helper.value?.ask<T>(name, ...args) ?? null;
  } catch (e) {
    problem.value = e instanceof Error ? e.message : String(e);
    return null;
  } finally {
    loading.value = false;
  }
}

/** What a lesson shows: one of the page's own, by its id, or the text of another one, which the simulator runs first. */
async function find(idOrText: string): Promise<Lesson | null> {
  return lessons.find((l) => l.id === idOrText) ?? await ask<Lesson>("lesson", idOrText);
}

/** Opens a lesson, which is named or is the text of one's own, at its first step. */
export async function open(nameOrText: string): Promise<void> {
  const found = await find(nameOrText);
  if (!found) return;
  source = nameOrText;
  linked = "";
  lesson.value = found;
  await goTo(0);
}

export function close(): void {
  lesson.value = null;
  pointed.value = "";
}

/** Where the playback stops, in seconds; none: it goes on. */
const stopAt = signal<number | null>(null);

effect(() => {
  if (stopAt.value === null || now.value < stopAt.value * 1e6) return;
  moveTo(stopAt.value);
  stopAt.value = null;
});

/** Shows a step. The run plays up to its moment, unless that is behind, or nothing is to move. */
export async function goTo(n: number): Promise<void> {
  const l = lesson.value;
  if (!l) return;
  at.value = Math.max(0, Math.min(n, l.steps.length));
  chosen.value = new Set();
  grade.value = null;
  stopAt.value = null;
  const s = step.value;
  pointed.value = s?.look ?? "";
  if (!s) {
    await beginTask();
    return;
  }
  if (withoutEnd(schedule.value) !== normalized(l.schedule)) {
    moveTo(0);
    await show(l.schedule, n === 0 ? 0 : s.at);
  }
  const isStill = matchMedia("(prefers-reduced-motion: reduce)").matches;
  if (isStill || now.value >= s.at * 1e6) {
    moveTo(s.at);
    return;
  }
  stopAt.value = s.at;
  playing.value = true;
}

/** How the lines of a schedule begin that are a lesson's. */
const note = "#| ";

/** With what a task begins, for the seed of a link. A lesson of one's own stays in it. */
function beginning(task: Task): string {
  const seeded = linked ? task.schedule.replace(/^seed .*$/m, `seed ${linked}`) : task.schedule;
  return source.includes("\n") ? source.split(/\r?\n/).map((line) => `${note}${line}\n`).join("") + seeded : seeded;
}

/** Begins the task. */
export async function beginTask(): Promise<void> {
  const l = lesson.value;
  if (!l?.task) return;
  begun = withoutEnd(normalized(beginning(l.task)));
  grade.value = null;
  attempt.value++;
  await show(begun);
  goOn();
}

// A grade, or the reason why there is none, holds only for the schedule that was graded.
effect(() => {
  void schedule.value;
  grade.value = null;
  problem.value = "";
});

// Whatever a student does in a task is graded as soon as its run is over.
effect(() => {
  const text = withoutEnd(schedule.value);
  if (!inTask.value || busy.value || !recording.value || text === begun) return;
  if (trouble.value) return; // the schedule did not run
  void ask<Grade>("grade", source, text).then((g) => { if (g && withoutEnd(schedule.value) === text) grade.value = g.idle ? null : g; });
});

/** Opens the task that a link is of. */
async function openLinked(): Promise<void> {
  const text = schedule.value;
  const id = /^scenario lesson\/(\S+)$/m.exec(text)?.[1];
  if (!id) return;
  const own = text.split("\n").filter((line) => line.startsWith(note)).map((line) => line.slice(note.length)).join("\n");
  const found = await find(own || id);
  if (!found?.task || schedule.value !== text) return;
  source = own || id;
  linked = /^seed (\d+)$/m.exec(text)?.[1] ?? "";
  begun = withoutEnd(normalized(beginning(found.task)));
  lesson.value = found;
  at.value = found.steps.length;
}

// When the first run is on the page, its link is looked at.
const stopLooking = effect(() => {
  if (busy.value || !recording.value) return;
  queueMicrotask(() => { stopLooking(); });
  void openLinked();
});
