// The open lab and the code in its editor. A lab is open while the schedule has a rule.

import { batch, computed, effect, signal, untracked } from "@preact/signals";
import listed from "../out/labs.txt";
import {
  lastTask, loadDraft, rememberTask, replaced, restored, saveDraft, type Draft,
} from "./drafts.ts";
import { show } from "./drive.ts";
import { Engine } from "./engine.ts";
import { close as closeLesson } from "./lesson-state.ts";
import { ruleOf, type Rule } from "./rule.ts";
import { first } from "./schedule.ts";
import { act, goOn, now, propose, schedule } from "./state.ts";

/** The lab package's Lab in Go. */
export interface Lab {
  id: string;
  title: string;
  /** Empty lines separate paragraphs. */
  text: string;
  hint: string;
  starter: string;
  /** Whether the lab has no right answer. */
  open?: boolean;
}

export const labs = JSON.parse(listed) as Lab[];

/** The rule of the schedule on the screen. */
export const rule = computed(() => ruleOf(schedule.value));
export const lab = computed(() => labs.find((l) => l.id === rule.value?.lab) ?? null);
export const draft = signal<Draft>({ code: "", attacked: "", earlier: [] });
export const isOpening = signal(false);
export const labProblem = signal("");

/** Answers the questions about labs, so that an attack does not delay the run on the screen. */
export const labEngine = new Engine({ withInterpreter: true });

function keep(changed: Draft): void {
  draft.value = changed;
  if (rule.value) saveDraft(rule.value.lab, rule.value.task, changed);
}

export function edit(code: string): void {
  keep({ ...draft.value, code });
}

export function resetToStarter(): void {
  if (lab.value) keep(replaced(draft.value, lab.value.starter, lab.value.starter));
}

export function restoreEarlier(): void {
  if (lab.value) keep(restored(draft.value, lab.value.starter));
}

/** The lab's first schedule with a rule; null if the question was stopped. */
export function beginning({ lab: id, task, code }: Rule): Promise<string | null> {
  return labEngine.ask<string>("beginLab", id, task, code);
}

/** Shows a lab's first schedule with the code that was last attacked, or with the starter. */
export async function openLab(l: Lab): Promise<void> {
  const task = lastTask(l.id);
  const code = loadDraft(l.id, task)?.attacked ?? l.starter;
  labProblem.value = "";
  isOpening.value = true;
  try {
    const text = await beginning({ lab: l.id, task, code });
    if (text !== null) void show(text);
  } catch (e) {
    labProblem.value = e instanceof Error ? e.message : String(e);
  }
  isOpening.value = false;
}

export function closeLab(): void {
  now.value = 0;
  goOn();
  void act(first);
}

/** Puts the schedule with the attacked code into the address. The editor keeps its text. */
export function markAttacked(text: string): Promise<void> {
  return batch(() => {
    keep({ ...draft.value, attacked: ruleOf(text)?.code ?? "" });
    return propose(text);
  });
}

/** Puts a schedule's code into the editor, unless the student has continued from that code. */
function adopt(l: Lab, { task, code }: Rule): void {
  const saved = loadDraft(l.id, task) ?? { code, attacked: code, earlier: [] };
  closeLesson();
  rememberTask(l.id, task);
  keep(saved.attacked === code ? saved : { ...replaced(saved, code, l.starter), attacked: code });
}

/** Changes with the rule, but not with the schedule's other lines. */
const ruleKey = computed(() => JSON.stringify(rule.value));

effect(() => {
  void ruleKey.value;
  untracked(() => {
    if (lab.value && rule.value) adopt(lab.value, rule.value);
    else labEngine.close();
  });
});
