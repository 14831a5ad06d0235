// A report: one run that was recorded elsewhere, as for a failed CI job. It has no simulator, and names the page that has one.

import { render } from "preact";
import { WrongCall } from "./call.tsx";
import { onKey } from "./keys.ts";
import { usePlayback } from "./playback.ts";
import { unpack } from "./recording.ts";
import { playing, recording, showRecording } from "./state.ts";
import { Telling } from "./telling.tsx";
import { Details, Picture } from "./view.tsx";

const link = document.querySelector<HTMLAnchorElement>("#link")!.href;

function Origin() {
  const r = recording.value;
  return (
    <section aria-labelledby="origin-name">
      <h2 id="origin-name">This run</h2>
      <p>Build {r?.build}, digest {r?.digest}. <a href={link}>Open it in the web UI</a> to change it, or replay it:</p>
      <p><code>lockstep replay schedule.txt</code> with this schedule:</p>
      <pre class="scroll" tabIndex={0}>{r?.schedule}</pre>
    </section>
  );
}

function Report() {
  usePlayback();
  return (
    <main>
      <h1>Lockstep report</h1>
      <WrongCall />
      <Telling />
      <Picture />
      <Details />
      <Origin />
    </main>
  );
}

playing.value = false;
addEventListener("keydown", onKey);
void unpack(document.getElementById("recording")!.textContent).then((r) => {
  showRecording(r);
  render(<Report />, document.getElementById("app")!);
});
