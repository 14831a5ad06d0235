// How a violation came about, step by step.

import { nameOf, now, playing, recording } from "./state.ts";
import { seconds } from "./format.ts";

function moveTo(at: number): void {
  playing.value = false;
  now.value = Math.max(0, at);
}

export function Causes() {
  const all = recording.value?.causes ?? [];
  if (all.length === 0) return null;
  return (
    <section data-thing="causes" aria-labelledby="causes-name">
      <h2 id="causes-name">Causes of the violation</h2>
      <div class="scroll" tabIndex={0} role="region" aria-label="Causes">
        <table>
          <thead><tr><th scope="col">Time</th><th scope="col">Host</th><th scope="col">Event</th><th scope="col">Why it matters</th></tr></thead>
          <tbody>
            {all.map((c, i) => (
              <tr key={i}><td><button type="button" onClick={() => { moveTo(c.at); }}>{seconds(c.at, 3)}</button></td><td>{nameOf(c.host)}</td><td>{c.what}</td><td>{c.why}</td></tr>
            ))}
          </tbody>
        </table>
      </div>
    </section>
  );
}
