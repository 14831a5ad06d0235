// The curve of how likely the harm was, on the tape, and as a table.

import { canPlay, recording, span } from "./state.ts";
import { isHarmful, measureOdds, odds, type Odds } from "./odds.ts";
import { helper } from "./simulator.ts";
import { seconds } from "./format.ts";

const share = (o: Odds): number => o.harmful / o.runs;

function current(): Odds[] {
  return odds.value && odds.value.of === recording.value?.schedule ? odds.value.row : [];
}

export function Curve() {
  const row = current();
  if (row.length === 0) return null;
  const points = row.map((o) => `${String((100 * o.at) / span())},${String(30 - 28 * share(o))}`).join(" ");
  return (
    <>
      <span class="row-name">risk of loss</span>
      <svg class="row curve" viewBox="0 0 100 32" preserveAspectRatio="none"><polyline points={points} /></svg>
    </>
  );
}

/** The moment since which most of the harm was done. */
function jump(row: Odds[]): Odds | null {
  let worst: Odds | null = null;
  let most = 0;
  row.forEach((o, i) => {
    const rise = i === 0 ? 0 : share(o) - share(row[i - 1]);
    if (rise > most) [worst, most] = [row[i - 1], rise];
  });
  return worst;
}

export function Blame() {
  if (!isHarmful() || !canPlay.value) return null;
  const row = current();
  const worst = odds.value?.isDone ? jump(row) : null;
  return (
    <section class="blame" data-thing="blame" aria-label="When the loss became likely">
      {row.length === 0 && (odds.value?.of !== recording.value?.schedule || odds.value?.isDone) &&
        <button type="button" onClick={() => { void measureOdds(); }}>When did the loss become likely?</button>}
      {row.length > 0 && (
        <details>
          <summary aria-live="polite">
            {!odds.value?.isDone ? "Rerunning with other random seeds…" : worst ? `The risk rose most soon after ${seconds(worst.at)}.` : "The risk was the same at each moment."}
          </summary>
          {!odds.value?.isDone && <button type="button" onClick={() => { helper.value?.stop(); }}>Stop rerunning</button>}
          <p class="count">Each rerun is identical up to a moment and uses another random seed from there on. The table counts the reruns that lost acknowledged records or violated a guarantee.</p>
          <table>
            <thead><tr><th scope="col">Identical up to</th><th scope="col">Loss or violation in</th></tr></thead>
            <tbody>{row.map((o) => <tr key={o.at}><td>{seconds(o.at)}</td><td>{o.harmful} of {o.runs} runs</td></tr>)}</tbody>
          </table>
        </details>
      )}
    </section>
  );
}
