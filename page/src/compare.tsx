// Side by side: one schedule under the AP and the CP preset, with one timeline.

import { useSignal } from "@preact/signals";
import { Brokers } from "./brokers.tsx";
import { Controls } from "./controls.tsx";
import { difference } from "./difference.ts";
import { Groups } from "./group.tsx";
import { Key } from "./key.tsx";
import { Strikes } from "./lanes.tsx";
import { Definitions, MeterTable } from "./meters.tsx";
import { alone, comparisonOf, defaultPartition, settingsOf, type Preset } from "./presets.ts";
import type { Run } from "./run.ts";
import { faults } from "./schedule.ts";
import { act, busy, goOn, now, playing, schedule, trouble } from "./state.ts";
import { Timeline } from "./tape.tsx";

/** Compares the schedule on the screen. */
export function compare(): void {
  goOn();
  if (faults(schedule.value).length === 0) {
    // Playback starts before the partition; a still picture shows it.
    const { at, seconds } = defaultPartition;
    now.value = (playing.value ? at - 2 : at + seconds - 3) * 1e6;
  }
  void act(comparisonOf(schedule.value));
}

const titles: Record<Preset, string> = { AP: "availability first", CP: "consistency first" };

function Pane({ preset, run }: { preset: Preset; run: Run }) {
  return (
    <section class="pane" aria-label={preset}>
      <h2>
        {preset}: {titles[preset]}
        <button type="button" onClick={() => { void act(alone(schedule.value, preset)); }}>
          Open {preset} alone
        </button>
      </h2>
      <p class="count">{settingsOf(run.recording.schedule).join(", ")}</p>
      <Brokers run={run} isCompact />
      <Groups run={run} />
    </section>
  );
}

/** The faults of one broker, which go into both runs. */
function Inject({ run }: { run: Run }) {
  const chosen = useSignal(1);
  const brokers = [...run.cluster.value.brokers.values()];
  const broker = brokers.find((b) => b.id === chosen.value) ?? brokers[0];
  return (
    <div class="inject">
      <label>Add a fault to both runs{" "}
        <select value={broker.id} onChange={(e) => { chosen.value = Number(e.currentTarget.value); }}>
          {brokers.map((b) => <option key={b.id} value={b.id}>{run.name(b.name)}</option>)}
        </select>
      </label>
      <Strikes run={run} broker={broker} />
    </div>
  );
}

function Sentence({ ap, cp }: { ap: Run; cp: Run }) {
  if (trouble.value) return <p class="story bad" role="alert">{trouble.value}</p>;
  const text = busy.value ? "Running the schedule…" : difference(ap, cp);
  return <p class="story difference" aria-live="polite">{text}</p>;
}

export function Comparison({ ap, cp }: { ap: Run; cp: Run }) {
  const both = [{ label: "AP", run: ap }, { label: "CP", run: cp }];
  return (
    <>
      <Sentence ap={ap} cp={cp} />
      <div class="panes"><Pane preset="AP" run={ap} /><Pane preset="CP" run={cp} /></div>
      <Timeline runs={both} />
      <Controls />
      <Inject run={cp} />
      <Key />
      <section class="meters" data-thing="meters" aria-label="Client metrics">
        <div class="panes">
          {both.map(({ label, run }) => (
            <div key={label}><h2>{label}: client metrics</h2><MeterTable run={run} /></div>
          ))}
        </div>
        <Definitions run={cp} />
      </section>
    </>
  );
}
