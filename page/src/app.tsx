// The page: a cluster that runs, and what one can do to it.

import { render } from "preact";
import { WrongCall } from "./call.tsx";
import { Comparison } from "./compare.tsx";
import { pointed } from "./drive.ts";
import { Engine } from "./engine.ts";
import { Header } from "./header.tsx";
import { onKey } from "./keys.ts";
import { lab } from "./lab-state.ts";
import { LabChooser, LabPanel } from "./lab.tsx";
import { lesson } from "./lesson-state.ts";
import { Lessons } from "./lesson.tsx";
import { Links } from "./links.tsx";
import { Open } from "./open.tsx";
import { Paper } from "./paper.tsx";
import { Partition } from "./partition.tsx";
import { usePlayback } from "./playback.ts";
import { Settings } from "./settings.tsx";
import { helper, player } from "./simulator.ts";
import { apRun, begin, busy, run, schedule, surprise } from "./state.ts";
import { Telling } from "./telling.tsx";
import { searchAlways } from "./turn.ts";
import { Verdict } from "./verdict.tsx";
import { Details, Picture } from "./view.tsx";

function App() {
  usePlayback();
  const comparison = apRun.value && run.value && <Comparison ap={apRun.value} cp={run.value} />;
  return (
    <main class={comparison ? "wide" : ""}>
      <Header />
      {lab.value
        ? <LabPanel />
        : <div class="choosers"><Lessons />{!lesson.value && <LabChooser />}</div>}
      {!comparison && <WrongCall />}
      {comparison ?? <><Telling /><Picture pointed={pointed.value} /></>}
      <Settings />
      <Partition />
      <Links />
      {surprise.value && <p class="note" role="status">{surprise.value}</p>}
      {!comparison && <Details pointed={pointed.value} />}
      <Verdict />
      <Open />
      <Paper />
    </main>
  );
}

player.value = new Engine();
helper.value = new Engine();
addEventListener("keydown", onKey);
addEventListener("hashchange", () => { void begin(); }); // another link in the same tab
render(<App />, document.getElementById("app")!);
void begin();
searchAlways();
// A browser makes a program faster while it runs. So it runs once before anybody asks for something, and the first answer takes no longer than the next.
setTimeout(() => { if (!busy.value) player.value?.ask("outcome", schedule.value).catch(() => null); }, 500);
