// The links between hosts, to cut by click: one way or both.

import { useSignal } from "@preact/signals";
import { Button } from "./button.tsx";
import { canPlay, nameOf, recording, run, strikeWith } from "./state.ts";

/** How long a cut lasts, in seconds. */
const lasting = 8;

function cut(from: string, to: string, both: boolean): void {
  strikeWith(both ? "partition" : "partition-one-way", [`target=${from} peer=${to}`], lasting);
}

function Way({ from, to, both }: { from: string; to: string; both: boolean }) {
  const isBetweenClients = !from.startsWith("n") && !to.startsWith("n"); // they have nothing to say to each other
  if (from === to || isBetweenClients) return <td aria-hidden="true">·</td>;
  const isCut = run.value?.cluster.value.troubles.isCut(from, to) ?? false;
  const what = `${nameOf(from)} ${both ? "↔" : "→"} ${nameOf(to)}`;
  return (
    <td>
      <Button idle={isCut} label={isCut ? `${what} is cut` : `Cut ${what}`} title={what} onClick={() => { cut(from, to, both); }}>
        {isCut ? "✂" : both ? "↔" : "→"}
      </Button>
    </td>
  );
}

export function Links() {
  const both = useSignal(true);
  const names = (recording.value?.hosts ?? []).map((h) => h.name).filter((n) => /^[npc]\d/.test(n));
  if (!canPlay.value || names.length > 8) return null; // more than fits on a page
  return (
    <details class="links" data-thing="links">
      <summary>Cut a single link</summary>
      <label><input type="checkbox" checked={both.value} onChange={(e) => { both.value = e.currentTarget.checked; }} /> both ways</label>
      <div class="scroll" tabIndex={0} role="region" aria-label="Links">
        <table>
          <thead><tr><th scope="col">From ↓ to →</th>{names.map((n) => <th key={n} scope="col">{nameOf(n)}</th>)}</tr></thead>
          <tbody>{names.map((from) => <tr key={from}><th scope="row">{nameOf(from)}</th>{names.map((to) => <Way key={to} from={from} to={to} both={both.value} />)}</tr>)}</tbody>
        </table>
      </div>
    </details>
  );
}
