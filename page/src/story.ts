// What happened to the clients, in a few sentences.

import { count, seconds, sum } from "./format.ts";
import { gapsOf, groupsOf } from "./groups.ts";
import { kindOf } from "./hosts.ts";
import type { Recording, Sight } from "./recording.ts";
import type { Run } from "./run.ts";
import { faults, fieldsOf, microseconds } from "./schedule.ts";

/** A time in which a client got no successful response, in µs. */
export interface Wait { from: number; to: number }

/** Shorter gaps are normal operation, in µs. */
export const noticed = 1_000_000;

/** The waits of a client, from the first fault to the end. */
export function waits(run: Run, host: number): Wait[] {
  const found: Wait[] = [];
  const from = firstFault(run.recording);
  const to = Math.min(run.recording.length, run.span); // a violation ends the run early
  const successes = run.seen.filter((s) => s.host === host && isSuccess(s));
  let last = from;
  for (const s of [...successes.filter((x) => x.at > from && x.at <= to), { at: to }]) {
    if (s.at - last > noticed) found.push({ from: last, to: s.at });
    last = s.at;
  }
  return found;
}

/** When a consumer got stale reads. Other clients, and those of older recordings, have none. */
export function staleReads(run: Run, host: number): Wait[] {
  const name = run.recording.hosts.find((h) => h.id === host)?.name ?? "";
  if (kindOf(name) !== "c") return [];
  return run.recording.staleStretches?.[Number(name.slice(1))] ?? [];
}

function isSuccess(s: Sight): boolean {
  return s.what === "acked" || s.what === "read";
}

const length = (w: Wait): number => w.to - w.from;

/** The longest wait of the producers or the consumers. */
function waited(run: Run, kind: "p" | "c"): string {
  const clients = run.clients(kind);
  if (clients.length === 0) return "";
  const noun = kind === "p" ? "producer" : "consumer";
  const isOne = clients.length === 1;
  const who = (id: number): string => (isOne ? `The ${run.name(id).toLowerCase()}` : run.name(id));
  const longest = clients.flatMap((c) => waits(run, c.id).map((w) => ({ ...w, id: c.id })))
    .sort((a, b) => length(b) - length(a)).at(0);
  if (longest) {
    return `${who(longest.id)} waited ${seconds(length(longest))}, from ${seconds(longest.from)} on.`;
  }
  // A consumer can get a response to every fetch and still miss new records.
  const stale = kind === "c" ? Math.max(0, ...(run.recording.readers ?? []).map((x) => x.stale)) : 0;
  if (stale > noticed) return `${isOne ? "The" : "A"} consumer was up to ${seconds(stale)} behind.`;
  return isOne ? `${who(clients[0].id)} never waited.` : `No ${noun} waited.`;
}

/** The longest time for which a group left a partition without a consumer, if it is noticeable. */
function unassigned(run: Run): string {
  const r = run.recording;
  const gaps = groupsOf(r).flatMap((g) => gapsOf(g, run.events, r.length));
  const longest = Math.max(0, ...gaps.map(length));
  return longest > noticed ? `A partition had no group member for ${seconds(longest)}.` : "";
}

function fateOf(acked: number, lost: number): string {
  if (lost > 0) return `${String(lost)} of ${count(acked, "acknowledged record")} were lost.`;
  if (acked === 0) return "No record was acknowledged.";
  return `None of ${count(acked, "acknowledged record")} was lost.`;
}

/** When the first fault began, in µs. A standby is no failure. */
export function firstFault(r: Recording): number {
  const times = faults(r.schedule).map(fieldsOf).filter((f) => f.kind !== "standby")
    .map((f) => microseconds(f.at ?? "0s"));
  return times.length > 0 ? Math.min(...times) : 0;
}

export interface Story { clients: string; fate: string; isLoss: boolean }

export function story(run: Run): Story {
  const r = run.recording;
  const lost = sum(r.lost);
  return {
    clients: [waited(run, "p"), waited(run, "c"), unassigned(run)].filter(Boolean).join(" "),
    fate: r.acked.length > 0 ? fateOf(sum(r.acked), lost) : "",
    isLoss: lost > 0,
  };
}
