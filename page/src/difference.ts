// The difference between the AP run and the CP run, in one sentence.

import { count, seconds, sum } from "./format.ts";
import type { Run } from "./run.ts";
import { noticed } from "./story.ts";

const lostIn = (run: Run): number => sum(run.recording.lost);

function loses(run: Run): string {
  const lost = lostIn(run);
  return lost === 0 ? "loses no acknowledged record" : `loses ${count(lost, "acknowledged record")}`;
}

interface Waits { name: string; ap: number; cp: number }

/** The longest waits of the producer for which the presets differ most. */
function mostAffected(ap: Run, cp: Run): Waits | undefined {
  const all = (ap.recording.writers ?? []).map((w, i) => ({
    name: ap.name(`p${String(i)}`).replace(/^Producer$/, "the producer"),
    ap: w.unavailable, cp: cp.recording.writers?.[i]?.unavailable ?? 0,
  }));
  return all.sort((a, b) => Math.abs(b.ap - b.cp) - Math.abs(a.ap - a.cp)).at(0);
}

export function difference(ap: Run, cp: Run): string {
  for (const [name, { recording: r }] of [["AP", ap], ["CP", cp]] as const) {
    if (r.verdict === "violation") return `The ${name} run ended with a violation: ${r.reason}`;
  }
  const w = mostAffected(ap, cp);
  if (!w) return "The presets differ only in how producers write, and this schedule has none.";
  if (Math.abs(w.ap - w.cp) <= noticed) {
    if (lostIn(ap) !== lostIn(cp)) {
      return `AP ${loses(ap)} and CP ${loses(cp)}; producers wait about equally long under both.`;
    }
    const both = lostIn(ap) > 0 ? `each ${loses(ap)}` : "neither loses an acknowledged record";
    return `AP and CP do not differ here: ${both}, and producers wait about equally long.`;
  }
  if (w.ap <= noticed) {
    return `AP keeps ${w.name} writing ${lostIn(ap) > 0 ? "but" : "and"} ${loses(ap)}; `
      + `CP ${loses(cp)} ${lostIn(cp) > 0 ? "and" : "but"} makes it wait ${seconds(w.cp)}.`;
  }
  return `AP makes ${w.name} wait ${seconds(w.ap)} and ${loses(ap)}; `
    + `CP makes it wait ${seconds(w.cp)} and ${loses(cp)}.`;
}
