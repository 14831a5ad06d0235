// Time goes on while the page plays.

import { useEffect } from "preact/hooks";
import { busy, now, playing, recording, span } from "./state.ts";

/** The time from one picture to the next, in ms: more of them would show nothing more. */
const tick = 40;

/** Simulated µs for each ms on the clock: twice as fast as life. */
const pace = 2000;

export function usePlayback(): void {
  useEffect(() => {
    let last = performance.now();
    let frame = requestAnimationFrame(function step(t) {
      frame = requestAnimationFrame(step);
      const passed = Math.min(t - last, 4 * tick); // a tab that slept does not jump
      if (passed < tick) return;
      last = t;
      if (playing.value && !busy.value && recording.value) {
        now.value = Math.min(span(), now.value + passed * pace);
        if (now.value >= span()) playing.value = false;
      }
    });
    return () => { cancelAnimationFrame(frame); };
  }, []);
}

/** Plays on or pauses; from the start if the run is over. */
export function toggle(): void {
  if (now.value >= span()) now.value = 0;
  playing.value = !playing.value;
}
