// How another part of the page, such as a lesson, drives it: which run it shows, which moment of it, and what it points at.
// What the page shows can be read from the signals of state.ts.

import { effect, signal } from "@preact/signals";
import { earlier, now, play, playing, recording } from "./state.ts";

/** Runs a schedule and shows it from a moment on, in seconds. It is over when the result is on the page. */
export async function show(schedule: string, at = 0): Promise<void> {
  now.value = at * 1e6;
  earlier.value = [];
  await play(schedule);
}

/** Moves to a moment, in seconds, and stays there. */
export function moveTo(at: number): void {
  playing.value = false;
  now.value = Math.min(at * 1e6, recording.value?.length ?? 0);
}

/** What the page points at: the value of an attribute data-thing, as "broker 1", "producer", "timeline". Empty: nothing. */
export const pointed = signal("");

// A rule holds whatever is drawn anew meanwhile; a class on the element would not.
const rule = document.head.appendChild(document.createElement("style"));

effect(() => {
  const thing = CSS.escape(pointed.value);
  rule.textContent = thing && `[data-thing="${thing}"] { outline: 3px solid var(--point); outline-offset: 4px; }`;
});
