// The messages up to now as a list: the twin of the arcs between the lanes.

import { kind, kinds, latest, look, type Kind } from "./traffic.ts";
import { nameOf, recording } from "./state.ts";
import type { Message } from "./recording.ts";
import { seconds } from "./format.ts";

const shown = 12;

function Line({ message: m }: { message: Message }) {
  return (
    <tr class={m.took < 0 ? "lost" : ""}>
      <td>{seconds(m.at, 4)}</td>
      <td>{nameOf(m.from)} → {nameOf(m.to)}</td>
      <td><button type="button" onClick={() => { void look(m); }}>{m.what}</button></td>
      <td>{m.bytes} bytes</td>
      <td>{m.took < 0 ? "✕ never arrived" : m.took < 1_000_000 ? `${(m.took / 1000).toFixed(2)} ms` : seconds(m.took)}</td>
    </tr>
  );
}

export function Messages() {
  const all = latest(shown).reverse();
  return (
    <section class="messages" data-thing="messages" aria-labelledby="messages-name">
      <h2 id="messages-name">Messages</h2>
      <label>Show{" "}
        <select value={kind.value} onChange={(e) => { kind.value = e.currentTarget.value as Kind; }}>
          {Object.entries(kinds).map(([name, k]) => <option key={name} value={name}>{k.name}</option>)}
        </select>
      </label>
      <div class="scroll" tabIndex={0} role="region" aria-label="Messages up to now">
        <table>
          <thead><tr><th scope="col">Sent</th><th scope="col">From → to</th><th scope="col">Request or response (opens the frame)</th><th scope="col">Size</th><th scope="col">Transit time</th></tr></thead>
          <tbody>{all.map((m) => <Line key={`${String(m.from)}/${String(m.to)}/${String(m.number)}`} message={m} />)}</tbody>
        </table>
        {(recording.value?.leftOut ?? 0) > 0 && <p class="count">{recording.value?.leftOut} earlier messages are not in this file.</p>}
        {all.length === 0 && <p class="count">None so far.</p>}
      </div>
    </section>
  );
}
