// What a printed page needs to stand by itself: how to see the run again. The screen does not show it.

import { recording } from "./state.ts";

export function Paper() {
  const r = recording.value;
  if (!r) return null;
  return (
    <section class="paper" aria-hidden="true">
      <h2>This run</h2>
      <p>Build {r.build}, digest {r.digest}. <code>lockstep replay FILE</code> replays it from this schedule:</p>
      <pre>{r.schedule}</pre>
    </section>
  );
}
