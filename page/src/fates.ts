// What has become of the records that writers were told are there.

import type { Recording } from "./recording.ts";
import type { Run } from "./run.ts";
import { noticed, type Wait } from "./story.ts";

/** As page/recording/fate.go names them. */
export type Fate = "at risk" | "safe" | "lost";
const names: (Fate | undefined)[] = [undefined, "at risk", "safe", "lost"];

const columns = 5;

/** Records that follow each other and have one fate. */
export interface Range { partition: string; from: number; to: number; acked: number; fate: Fate }

/** The acknowledged records at a time, in the order of their acknowledgements. */
function recordsAt(r: Recording, until: number): Range[] {
  const all: Range[] = [];
  const places = new Map<string, Range>();
  for (let i = 0; i < r.fates.length && r.fates[i] <= until; i += columns) {
    const [at, word, from, records, number] = r.fates.slice(i, i + columns);
    const fate = names[number]!;
    const place = String(r.batches?.[i / columns] ?? `${String(word)}@${String(from)}`);
    const before = places.get(place);
    // Without numbers of batches, another record takes the offset of one that was lost.
    if (before && (r.batches || before.fate !== "lost")) before.fate = fate;
    else {
      const range = { partition: r.words[word], from, to: from + records, acked: at, fate };
      places.set(place, range);
      all.push(range);
    }
  }
  return all;
}

function joined(all: Range[]): Range[] {
  const last = new Map<string, Range>();
  const found: Range[] = [];
  for (const r of all) {
    const before = last.get(r.partition);
    if (before?.fate === r.fate && before.to === r.from) before.to = r.to;
    else {
      const next = { ...r };
      last.set(r.partition, next);
      found.push(next);
    }
  }
  return found;
}

export interface Fates { counts: Record<Fate, number>; ranges: Range[] }

/** Counts records by their fate at a time, and says which ones they are. */
export function fatesAt(r: Recording, until: number): Fates {
  const all = recordsAt(r, until);
  const counts = { "at risk": 0, "safe": 0, "lost": 0 };
  for (const x of all) counts[x.fate] += x.to - x.from;
  return { counts, ranges: joined(all) };
}

/** The stretches in which a producer got acknowledgements for records that were lost later. */
export function lostWrites(run: Run, producer: number): Wait[] {
  const r = run.recording;
  if (!r.lost?.[run.clients("p").findIndex((h) => h.id === producer)]) return [];
  const lost = new Set(recordsAt(r, Infinity).filter((x) => x.fate === "lost").map((x) => x.acked));
  const found: Wait[] = [];
  for (const s of run.seen) {
    if (s.host !== producer || s.what !== "acked" || !lost.has(s.at)) continue;
    const last = found.at(-1);
    if (last && s.at - last.to <= noticed) last.to = s.at;
    else found.push({ from: s.at, to: s.at });
  }
  return found;
}
