// The one setting that would turn the result over: found by running the schedule with each other value.

import { effect, signal } from "@preact/signals";
import { helper } from "./simulator.ts";
import { faults, isTask, setting, withSetting } from "./schedule.ts";
import { apRun, recording } from "./state.ts";
import type { Recording, Writer } from "./recording.ts";

/** What one setting decides, and what a person calls a value. */
interface Setting { verb: string; key: string; values: Record<string, string> }

const settings: Setting[] = [
  { verb: "producer", key: "acks", values: { "-1": "acks=all", "1": "acks=1" } },
  { verb: "topic", key: "min.isr", values: { 1: "min.insync.replicas=1", 2: "min.insync.replicas=2" } },
  { verb: "topic", key: "unclean", values: { true: "unclean.leader.election.enable=true", false: "unclean.leader.election.enable=false" } },
  { verb: "topic", key: "flush.messages", values: { 1: "flush.messages=1", 0: "no fsync before the acknowledgement" } },
  { verb: "cluster", key: "session", values: { "1s": "broker.session.timeout.ms=1000", "3s": "broker.session.timeout.ms=3000" } },
];

/** A schedule with a setting changed, and what has to change along. */
export function change(text: string, verb: string, key: string, value: string): string {
  const changed = withSetting(text, verb, key, value);
  // A producer that does not wait for all cannot be idempotent.
  if (key !== "acks") return changed;
  if (value === "-1" && isTask(text)) return changed; // the task may not allow idempotence
  return withSetting(changed, "producer", "idempotent", String(value === "-1"));
}

/** Another outcome, and the setting that gives it. */
export interface Turn { name: string; schedule: string; lost: number; wait: number }

/** What was found for the run on the page. A search that would take long waits until somebody wants it. */
export const turns = signal<{ tried: number; found: Turn[]; state: "waits" | "searches" | "done" }>({ tried: 0, found: [], state: "done" });

/** Events and messages of a run that is played again and again without being asked for. */
const quick = 50_000;

function isLong(r: Recording): boolean {
  return r.events.length / 9 + r.messages.length / 7 > quick;
}

interface Outcome { lost: number; wait: number }

function outcomeOf(writers: Writer[] | null): Outcome {
  const all = writers ?? [];
  return { lost: all.reduce((n, w) => n + w.lost, 0), wait: Math.max(0, ...all.map((w) => w.unavailable)) };
}

const second = 1_000_000;

/** Records are lost or not, or the wait is more than twice as long, by a second at least. */
function isOther(a: Outcome, b: Outcome): boolean {
  const [less, more] = [Math.min(a.wait, b.wait), Math.max(a.wait, b.wait)];
  return (a.lost > 0) !== (b.lost > 0) || more - less > second && more > 2 * less;
}

export async function search(isWanted: boolean): Promise<void> {
  const r = recording.value;
  turns.value = { tried: 0, found: [], state: "done" };
  if (!r || apRun.value || !helper.value || faults(r.schedule).length === 0 || r.verdict === "violation") return;
  if ((isLong(r) || r.rule) && !isWanted) {
    turns.value = { tried: 0, found: [], state: "waits" };
    return;
  }
  const is = outcomeOf(r.writers);
  const found: Turn[] = [];
  let tried = 0;
  for (const s of settings) {
    for (const [value, name] of Object.entries(s.values)) {
      if ((setting(r.schedule, s.verb, s.key) || "0") === value) continue;
      const text = change(r.schedule, s.verb, s.key, value);
      const other = await helper.value.ask<{ writers: Writer[] }>("outcome", text).catch(() => "refused" as const);
      if (recording.value !== r) return;
      if (other === null) { // somebody stopped it
        turns.value = { tried, found, state: "done" };
        return;
      }
      tried++;
      const outcome = other === "refused" ? null : outcomeOf(other.writers);
      if (outcome && isOther(is, outcome)) found.push({ name, schedule: text, ...outcome });
      turns.value = { tried, found: [...found], state: "searches" };
    }
  }
  turns.value = { tried, found, state: "done" };
}

/** Searches whenever there is another run. */
export function searchAlways(): void {
  effect(() => {
    void recording.value;
    void search(false);
  });
}
