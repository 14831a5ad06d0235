// What the page shows, as signals: the schedule, the run that it gives, and the moment that is looked at.

import { batch, computed, signal } from "@preact/signals";
import { hostName } from "./hosts.ts";
import { isComparison, withPreset } from "./presets.ts";
import { unpack, type Recording } from "./recording.ts";
import { Run } from "./run.ts";
import {
  digestOf, first, fromFragment, goingOn, isTask, normalized, signed, strikes, toFragment,
  unbounded, withFault, type Strike,
} from "./schedule.ts";
import { player } from "./simulator.ts";

export const schedule = signal(first);
/** In a comparison, the recording of the CP run. */
export const recording = signal<Recording | null>(null);
/** The recording of the AP run; null unless the UI shows a comparison. */
const apRecording = signal<Recording | null>(null);
export const trouble = signal("");
export const busy = signal(false);
export const now = signal(0); // µs
/** Whether the user wants nothing to move by itself. */
const isCalm = matchMedia("(prefers-reduced-motion: reduce)").matches;

export const playing = signal(!isCalm);

/** Lets time pass again, unless the user wants to do so. */
export function goOn(): void {
  playing.value = !isCalm;
}
/** Another digest than the link said: another build may play a schedule otherwise. */
export const surprise = signal("");

/** Whether the page has the simulator: a report has only its recording. */
export const canPlay = computed(() => player.value !== null);

export const run = computed(() => (recording.value ? new Run(recording.value, now) : null));
export const apRun = computed(() => (apRecording.value ? new Run(apRecording.value, now) : null));

/** The time that the timeline spans, in µs. */
export function span(): number {
  return Math.max(run.value?.span ?? 30_000_000, apRun.value?.span ?? 0);
}

/** The UI's name for a host of the run, given by its id or by its name in schedules. */
export function nameOf(host: number | string): string {
  return run.value?.name(host) ?? hostName(String(host), []);
}

/** Shows a recording that was made elsewhere. */
export function showRecording(r: Recording): void {
  if (busy.value) player.value?.stop();
  batch(() => {
    busy.value = false;
    schedule.value = r.schedule;
    recording.value = r;
    apRecording.value = null;
  });
  showWrongCall();
}

/** Pauses at the call of a student's rule that went wrong, if the run has one. */
export function showWrongCall(): void {
  const call = recording.value?.rule?.call;
  if (!call) return;
  playing.value = false;
  now.value = Math.max(0, call.at);
}

/** Runs a schedule, or both runs of a comparison; null if the user stopped it. */
async function simulate(text: string): Promise<{ main: Recording; ap: Recording | null } | null> {
  const ask = async (t: string): Promise<Recording | null> =>
    await player.value?.ask<Recording>("run", t) ?? null;
  if (!isComparison(text)) {
    const main = await ask(text);
    return main && { main, ap: null };
  }
  const [ap, main] = await Promise.all([ask(withPreset(text, "AP")), ask(withPreset(text, "CP"))]);
  return ap && main && { main, ap };
}

/** Counts the requests for a schedule or a recording, so that the latest one wins. */
let requests = 0;

/** Runs a schedule and shows its result at the current moment. */
export async function play(given: string): Promise<void> {
  const text = normalized(given);
  requests++;
  schedule.value = text;
  busy.value = true;
  trouble.value = "";
  try {
    player.value?.stop();
    const result = await simulate(text);
    if (!result) return;
    const { main, ap } = result;
    const played = ap ? withPreset(text, "CP") : text;
    const address = await toFragment(signed(played, main.build, main.digest));
    if (schedule.value !== text) return;
    setAddress(address); // before the user sees the result and copies the link
    batch(() => {
      surprise.value = surpriseOf(text, main);
      recording.value = main;
      apRecording.value = ap;
    });
  } catch (e) {
    trouble.value = e instanceof Error ? e.message : String(e);
  }
  busy.value = false;
}

/** Puts a schedule into the address without running it. The last run stays on the screen. */
export async function propose(text: string): Promise<void> {
  requests++;
  player.value?.stop();
  batch(() => {
    schedule.value = text;
    busy.value = false;
    earlier.value = [];
  });
  const address = await toFragment(text);
  if (schedule.value === text) setAddress(address);
}

/** The schedule that the address stands for. */
let addressed = "";

function setAddress(fragment: string): void {
  history.replaceState(null, "", fragment);
  addressed = schedule.value;
}

/** The link to the schedule, even if it still runs or came in a recording. */
export async function currentLink(): Promise<string> {
  if (addressed === schedule.value) return location.href;
  return new URL(await toFragment(schedule.value), location.href).href;
}

/** The schedules before each thing that the user did, the latest one last. */
export const earlier = signal<string[]>([]);

/** Plays a schedule that the user has changed, which can be undone. */
export async function act(text: string): Promise<void> {
  earlier.value = [...earlier.value, schedule.value];
  await play(text);
}

function surpriseOf(text: string, r: Recording): string {
  const expected = digestOf(text);
  if (!expected || expected === r.digest) return "";
  const build = /^build (\S+)$/m.exec(text)?.[1] ?? "an unknown build";
  return `The link was made by ${build}, and this is ${r.build}: the run differs (digest ${expected} there, ${r.digest} here).`;
}

/** Injects a fault now, once for each "target=n1". The run up to now stays as it was. */
export function strikeWith(kind: string, targets: string[], seconds: number): void {
  if (!canPlay.value) return;
  const at = now.value / 1e6;
  let text = goingOn(schedule.value, at + seconds);
  if (kind === "power-loss" && !isTask(text)) text = unbounded(text);
  for (const target of targets) text = withFault(text, kind, target, at, seconds);
  void act(text);
  goOn();
}

/** Injects a fault into a host, by its name in schedules. */
export function strike(how: Strike, host: string): void {
  strikeWith(strikes[how].kind, [`target=${host}`], strikes[how].seconds);
}

/** Cuts the power of a rack's nodes. A task cannot be made unbounded, so there they are killed. */
export function failRack(nodes: string[]): void {
  const { kind, seconds } = isTask(schedule.value) ? strikes.kill : strikes.power;
  strikeWith(kind, nodes.map((n) => `target=${n}`), seconds);
}

export function stop(): void {
  player.value?.stop();
  busy.value = false;
  if (schedule.value !== recording.value?.schedule) trouble.value = "The run was stopped.";
}

/** Where the first cluster is shown, in µs: it is already running. */
const firstMoment = 2_000_000;

/** Begins with the link's schedule; else with the recording that the page has in it. */
export async function begin(link = location.hash): Promise<void> {
  earlier.value = [];
  now.value = link ? 0 : firstMoment;
  goOn();
  try {
    const text = await fromFragment(link);
    if (text !== null) {
      await play(text);
      showWrongCall();
      return;
    }
  } catch {
    trouble.value = "The link holds no valid schedule: it may have been cut short. The default cluster is shown instead.";
  }
  const inside = document.getElementById("recording")?.textContent;
  await (inside ? showPacked(inside) : play(first));
}

/** Shows a packed recording. A change that the user makes while it unpacks stays in force. */
export async function showPacked(packed: string): Promise<void> {
  const request = ++requests;
  const r = await unpack(packed);
  if (request === requests) showRecording(r);
  else recording.value ??= r;
}
