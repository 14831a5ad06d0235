// The messages between hosts that the page shows at a moment, and the one whose frame is open.

import { computed, signal } from "@preact/signals";
import { messages, type Message } from "./recording.ts";
import { helper } from "./simulator.ts";
import { now, playing, recording } from "./state.ts";

/** Kinds of messages that can be looked at alone. */
export const kinds = {
  records: { name: "Produce and Fetch", has: (m: Message) => /^(Produce|Fetch) v\d+ \w+$/.test(m.what) },
  groups: { name: "consumer groups", has: (m: Message) => /^(FindCoordinator|(Join|Sync|Leave)Group|(ConsumerGroup)?Heartbeat|Offset(Commit|Fetch)) /.test(m.what) },
  quorum: { name: "controllers and metadata", has: (m: Message) => /metadata|^(Vote|BeginQuorumEpoch|EndQuorumEpoch|AlterPartition|ElectLeaders|BrokerRegistration|BrokerHeartbeat|ControllerRegistration) /.test(m.what) },
  all: { name: "all", has: () => true },
} as const;

export type Kind = keyof typeof kinds;
export const kind = signal<Kind>("records");

const sent = computed(() => (recording.value ? messages(recording.value).filter(kinds[kind.value].has) : []));

/** The number of messages that were sent up to a moment. */
function before(all: Message[], at: number): number {
  let low = 0;
  let high = all.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (all[middle].at <= at) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The newest messages at the moment that the page shows, the newest one last. */
export function latest(count: number, since = -Infinity): Message[] {
  const end = before(sent.value, now.value);
  return sent.value.slice(Math.max(0, end - count), end).filter((m) => m.at >= since);
}

/** A field of a frame, as page/frame in Go gives it. */
export interface Field { name: string; type?: string; value?: string; about?: string; fields?: Field[] }
export interface Frame { name: string; version: number; size: number; header: Field[]; body: Field[] }

export const open = signal<Message | null>(null);
export const frame = signal<Frame | string | null>(null); // a string says why there is none

/** Opens the frame of a message: the schedule runs again up to there. */
export async function look(m: Message): Promise<void> {
  playing.value = false;
  open.value = m;
  frame.value = null;
  try {
    const found = await helper.value?.ask<Frame>("frame", recording.value?.schedule, m.from, m.to, m.number);
    if (open.value === m) frame.value = found ?? "A report does not contain the frames: open this run in the web UI.";
  } catch (e) {
    frame.value = e instanceof Error ? e.message : String(e);
  }
}

export function close(): void {
  open.value = null;
}

/** Opens the message before or after the one that is open. */
export function step(by: 1 | -1): void {
  const at = sent.value.findIndex((m) => m === open.value);
  const next = sent.value[at + by] as Message | undefined;
  if (at < 0 || !next) return;
  now.value = Math.max(next.at, 0);
  void look(next);
}
