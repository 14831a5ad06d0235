// What keys do. Buttons, lists and fields keep their own.

import { toggle } from "./playback.ts";
import { undo } from "./controls.tsx";
import { now, playing, run, span, strike } from "./state.ts";

function move(by: number): void {
  playing.value = false;
  now.value = Math.min(Math.max(now.value + by * 1e6, 0), span());
}

const keys: Record<string, (() => void) | undefined> = {
  " ": toggle,
  "ArrowLeft": () => { move(-0.1); },
  "ArrowRight": () => { move(0.1); },
  "u": undo,
};

function isTaken(e: KeyboardEvent): boolean {
  const t = e.target;
  const isInput = t instanceof HTMLInputElement && (t.type !== "range" || e.key.startsWith("Arrow"));
  return e.ctrlKey || e.metaKey || e.altKey || isInput || t instanceof HTMLSelectElement || t instanceof HTMLTextAreaElement
    || document.querySelector("dialog[open]") !== null || e.key === " " && t instanceof HTMLElement && t.matches("button, summary, a");
}

export function onKey(e: KeyboardEvent): void {
  if (isTaken(e)) return;
  const broker = run.value?.cluster.value.brokers.get(Number(e.key));
  const action = broker ? () => { strike("kill", broker.name); } : keys[e.key];
  if (!action) return;
  e.preventDefault();
  action();
}
