// The events of a cluster as sentences.

import { groupIn, reasonIn } from "./groups.ts";
import { count } from "./format.ts";
import type { Happening } from "./recording.ts";
import type { Run } from "./run.ts";

function list(note: string, name: string): string {
  const ids = new RegExp(`${name}=([\\d,]*)`).exec(note)?.[1] ?? "";
  return ids.split(",").filter(Boolean).sort().join(", ");
}

function isr(e: Happening): string {
  const brokers = list(e.note, "isr");
  if (brokers) return `ISR of ${e.partition}: ${brokers}`;
  const eligible = list(e.note, "elr");
  return `The ISR of ${e.partition} is empty${eligible && `; eligible leader replicas: ${eligible}`}`;
}

/** Each function gets the event, and the names of its host and its peer. */
const sentences = new Map<string, (e: Happening, host: string, peer: string) => string>([
  ["killed", (_, host) => `${host} is killed`],
  ["lost-power", (_, host) => `${host} loses power`],
  ["wiped", (_, host) => `${host} loses its disk`],
  ["node-starting", (_, host) => `${host} starts`],
  ["node-ready", (_, host) => `${host} is ready`],
  ["broker-fenced", (_, __, peer) => `The controller fences ${peer}`],
  ["broker-unfenced", (_, __, peer) => `The controller unfences ${peer}`],
  ["controller-active", (_, host) => `${host} becomes the active controller`],
  ["became-leader", (e, host) =>
    `${host} leads ${e.partition} from offset ${String(e.offset)}, leader epoch ${String(e.epoch)}`],
  ["unclean-election", (e, _, peer) =>
    `Unclean leader election: ${peer} leads ${e.partition} and may lack records`],
  ["truncated", (e, host) => `${host} truncates ${e.partition} to offset ${String(e.offset)}`],
  ["remote-state-restored", (e, host) =>
    `${host} continues ${e.partition} at offset ${String(e.offset)}, after the remote segments`],
  ["remote-records-missing", (e) =>
    `The object store lacks ${e.partition} from offset ${String(e.offset)}`],
  ["remote-store-failing", (_, host) => `The object store fails for ${host}`],
  ["remote-store-recovered", (_, host) => `The object store works again for ${host}`],
  ["partition-changed", isr],
  ["log-dir-failed", (_, host) => `A log directory of ${host} fails`],
  ["member-crashed", (_, host) => `${host} is killed`],
  ["member-died", (_, host) => `${host} is killed permanently`],
  ["rebalance-began", (e) => `Group ${groupIn(e)} rebalances: ${reasonIn(e)}`],
  ["group-stable", (e) => `Group ${groupIn(e)} is stable with ${count(e.length, "member")}`],
  ["partition-assigned", (e, host) => `${host} is assigned ${e.partition}`],
  ["violation", (e) => `Violation: ${e.note}`],
]);

/** An event as a sentence; empty for internal topics and for events that only experts read. */
export function sentenceOf(run: Run, e: Happening): string {
  if (e.partition.startsWith("__")) return "";
  return sentences.get(e.kind)?.(e, run.name(e.host), run.name(e.peer)) ?? "";
}
