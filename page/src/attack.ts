// The attack on a student's code, and its report, which grows while runs are done.

import { effect, signal } from "@preact/signals";
import { show } from "./drive.ts";
import { beginning, draft, labEngine, labProblem, rule, markAttacked } from "./lab-state.ts";
import { ruleOf, type Rule } from "./rule.ts";
import { play, schedule, showWrongCall } from "./state.ts";

export interface Scene { title: string; lost: number; unavailable: number; schedule: string }

/** The lab package's Report in Go. Times are µs. */
export interface Report {
  done: boolean;
  runs: number;
  of: number;
  outcome: "" | "passed" | "error" | "unsafe" | "not live" | "measured";
  message?: string;
  line?: number;
  availability: number;
  lost: number;
  unavailable: number;
  digest: string;
  /** The shortest failing run. */
  schedule?: string;
  faults?: number;
  /** Its faults in a sentence. */
  scene?: string;
  scenes?: Scene[] | null;
}

/** The report is null until the first runs are done. */
export interface Attack { rule: Rule; report: Report | null; state: "runs" | "stopped" | "done" }

export const attack = signal<Attack | null>(null);
/** The rule that the report is about, as its schedule has it. */
let begun: Rule | null = null;

/** How long the worker works before it reports its progress, in ms. */
const piece = 250;

/** Counts attacks and stops, so that an attack notices that it is no longer wanted. */
let turn = 0;

/** Attacks the editor's code until the report is complete, or the student stops it. */
export async function startAttack(): Promise<void> {
  if (!rule.value) return;
  const attacked = { ...rule.value, code: draft.value.code };
  const own = ++turn;
  labProblem.value = "";
  attack.value = { rule: attacked, report: null, state: "runs" };
  try {
    await work(attacked, () => own === turn);
  } catch (e) {
    if (own !== turn) return;
    attack.value = null;
    labProblem.value = e instanceof Error ? e.message : String(e);
    await play(schedule.value); // the attack has put it into the address without its run
  }
}

/** No other run is simulated meanwhile, because it would slow the attack down. */
async function work(attacked: Rule, isWanted: () => boolean): Promise<void> {
  const text = await beginning(attacked);
  if (text === null || !isWanted()) return;
  begun = ruleOf(text);
  await markAttacked(text);
  if (isWanted()) await labEngine.ask("beginAttack", attacked.lab, attacked.task, attacked.code);
  while (isWanted()) {
    const report = await labEngine.ask<Report>("attack", piece);
    if (!report || !isWanted()) return;
    attack.value = { rule: attacked, report, state: report.done ? "done" : "runs" };
    if (report.done) return openRun(report.schedule ?? text);
  }
}

/** Shows a run of the report, at the call that went wrong if there is one. */
export async function openRun(text: string): Promise<void> {
  await show(text);
  showWrongCall();
}

/** The worker finishes its piece of work, and stays ready for the next attack. */
export function stopAttack(): void {
  if (attack.value?.state !== "runs") return;
  turn++;
  attack.value = { ...attack.value, state: "stopped" };
  void play(schedule.value);
}

// A report is about one rule. It ends when a link, a file or Undo brings another one.
effect(() => {
  if (JSON.stringify(rule.value) === JSON.stringify(begun)) return;
  turn++;
  begun = rule.value;
  attack.value = null;
  labProblem.value = "";
});
