// What can be done with the run as a whole.

import { signal } from "@preact/signals";
import { Button } from "./button.tsx";
import { toggle } from "./playback.ts";
import { hasRule } from "./rule.ts";
import { faults, first, upTo, withoutLastFault } from "./schedule.ts";
import {
  act, busy, canPlay, currentLink, earlier, goOn, now, play, playing, run, schedule, span, stop,
} from "./state.ts";

/** Takes back what was done last; in a run that came by a link, the last fault. */
export function undo(): void {
  if (!canPlay.value || !canUndo()) return;
  const before = earlier.value.at(-1) ?? withoutLastFault(schedule.value);
  earlier.value = earlier.value.slice(0, -1);
  void play(before);
}

function canUndo(): boolean {
  return earlier.value.length > 0 || faults(schedule.value).length > 0;
}

/** Another future from here on: what was done at later moments has not happened. */
function Fork() {
  const past = upTo(schedule.value, now.value);
  return <Button idle={faults(past).length === faults(schedule.value).length} onClick={() => { void act(past); }}>Remove later faults</Button>;
}

const copied = signal(false);

async function copyLink(): Promise<void> {
  await navigator.clipboard.writeText(await currentLink());
  copied.value = true;
  setTimeout(() => { copied.value = false; }, 2000);
}

/** In a lab the student's rule and its cluster stay, and the faults are removed. */
function startOver(): void {
  const text = schedule.value;
  now.value = 0;
  goOn();
  void act(hasRule(text) ? upTo(text, -1) : first);
}

function Keys() {
  return (
    <p class="count keys">
      Keys: {canPlay.value && <><kbd>1</kbd> to <kbd>{run.value?.cluster.value.brokers.size}</kbd> kill a broker, <kbd>u</kbd> undoes, </>}
      <kbd>space</kbd> plays and pauses, <kbd>←</kbd> <kbd>→</kbd> move in time
    </p>
  );
}

export function Controls() {
  const isOver = now.value >= span();
  return (
    <>
      <div class="controls">
        <button type="button" onClick={toggle}>{playing.value ? "Pause" : isOver ? "Replay" : "Play"}</button>
        {canPlay.value && (
          <>
            <Button idle={!canUndo()} onClick={undo}>Undo</Button>
            {canUndo() && <Fork />}
            <button type="button" onClick={startOver}>Start over</button>
            <button type="button" onClick={() => { void copyLink(); }}>{copied.value ? "Copied" : "Copy link"}</button>
          </>
        )}
        {busy.value && <button type="button" onClick={stop}>Stop the run</button>}
      </div>
      <Keys />
    </>
  );
}
