// The fate of each acknowledged record at the moment that the page shows.

import { fatesAt } from "./fates.ts";
import type { Recording } from "./recording.ts";
import { now } from "./state.ts";
import { seconds } from "./format.ts";

const labels = { "safe": "✓ replicated", "at risk": "◔ at risk", "lost": "✕ lost" };

/** A table of more rows helps nobody. */
const most = 50;

export function FatesView({ recording: r }: { recording: Recording }) {
  const { counts, ranges } = fatesAt(r, now.value);
  return (
    <details class="fates" data-thing="fates">
      <summary>
        Acknowledged by now: <span class="good">✓ {counts.safe} replicated</span> <small>(on two brokers or more)</small>,{" "}
        <span>◔ {counts["at risk"]} at risk</span> <small>(on one broker)</small>,{" "}
        <span class={counts.lost > 0 ? "bad" : ""}>✕ {counts.lost} lost</span> <small>(not in the leader's log)</small>
      </summary>
      <table>
        <thead><tr><th scope="col">Partition</th><th scope="col">Offsets</th><th scope="col">Acknowledged from</th><th scope="col">State</th></tr></thead>
        <tbody>
          {ranges.slice(-most).map((x) => (
            <tr key={`${x.partition}@${String(x.from)}/${String(x.acked)}`}><td>{x.partition}</td><td>{x.from} to {x.to - 1}</td><td>{seconds(x.acked)}</td><td class={x.fate === "lost" ? "bad" : ""}>{labels[x.fate]}</td></tr>
          ))}
        </tbody>
      </table>
    </details>
  );
}
