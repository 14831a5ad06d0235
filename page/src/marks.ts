// What the timeline shows of a run: marks at moments, and stretches of time.

import type { Happening } from "./recording.ts";
import type { Run } from "./run.ts";
import { sentenceOf } from "./sentences.ts";

export type Sort =
  "crash" | "trouble" | "election" | "isr" | "rebalance" | "violation" | "wrong-call";

export interface Mark { at: number; sort: Sort; what: string }

/** Each sort of mark has a sign of its own, so that the colour is not needed. */
export const signs: Record<Sort, { sign: string; name: string }> = {
  crash: { sign: "✕", name: "crash" },
  trouble: { sign: "✂", name: "fault begins" },
  election: { sign: "♛", name: "leader election" },
  isr: { sign: "◔", name: "ISR change" },
  rebalance: { sign: "↻", name: "rebalance" },
  violation: { sign: "‼", name: "violation" },
  "wrong-call": { sign: "ƒ", name: "the call that went wrong" },
};

/** The partitions that clients see. */
export function partitionsOf(run: Run): string[] {
  return [...new Set(run.events.filter(isShown).map((e) => e.partition))].sort();
}

function isShown(e: Happening): boolean {
  return e.kind === "partition-changed" && !e.partition.startsWith("__");
}

const sorts = new Map<string, Sort>([
  ["killed", "crash"], ["lost-power", "crash"], ["member-crashed", "crash"],
  ["member-died", "crash"], ["rebalance-began", "rebalance"], ["violation", "violation"],
]);

function markOf(run: Run, e: Happening): Mark[] {
  if (e.kind === "fault" && / begins/.test(e.note)) {
    return [{ at: e.at, sort: "trouble", what: e.note }];
  }
  const sort = sorts.get(e.kind);
  return sort ? [{ at: e.at, sort, what: sentenceOf(run, e) }] : [];
}

/** The changes of leaders and ISRs. */
function changes(run: Run): Mark[] {
  const leaders = new Map<string, number>();
  return run.events.filter(isShown).flatMap((e): Mark[] => {
    const before = leaders.get(e.partition);
    leaders.set(e.partition, e.peer);
    if (before === undefined) return [];
    if (e.peer === before) return [{ at: e.at, sort: "isr", what: sentenceOf(run, e) }];
    const leader = e.peer < 0 ? "No broker" : run.name(e.peer);
    return [{ at: e.at, sort: "election", what: `${leader} leads ${e.partition}` }];
  });
}

function wrongCall(run: Run): Mark[] {
  const call = run.recording.rule?.call;
  if (!call) return [];
  const what = `${run.name(call.host)} called ${call.function}`;
  return [{ at: Math.max(0, call.at), sort: "wrong-call", what }];
}

export function marksOf(run: Run): Mark[] {
  const all = [...run.events.flatMap((e) => markOf(run, e)), ...changes(run), ...wrongCall(run)]
    .filter((m) => m.at >= 0 && m.at <= run.span);
  const crashes = new Set(all.filter((m) => m.sort === "crash").map((m) => m.at));
  const distinct = all.filter((m) => m.sort !== "trouble" || !crashes.has(m.at));
  return merged(distinct.sort((a, b) => a.at - b.at), run.span / 80);
}

/** Merges marks of one sort that would cover each other. */
function merged(all: Mark[], distance: number): Mark[] {
  const found: Mark[] = [];
  for (const m of all) {
    const near = found.find((other) => other.sort === m.sort && m.at - other.at < distance);
    if (near) near.what += `; ${m.what}`;
    else found.push({ ...m });
  }
  return found;
}

export interface Reign { from: number; to: number; leader: number; epoch: number }

/** The leaders of a partition over time. */
export function reigns(run: Run, partition: string): Reign[] {
  const found: Reign[] = [];
  for (const e of run.events) {
    if (e.kind !== "partition-changed" || e.partition !== partition || e.at > run.span) continue;
    const last = found.at(-1);
    if (last?.leader === e.peer && last.epoch === e.epoch) continue;
    if (last) last.to = Math.max(0, e.at);
    found.push({ from: Math.max(0, e.at), to: run.span, leader: e.peer, epoch: e.epoch });
  }
  return found.filter((r) => r.to > r.from);
}
