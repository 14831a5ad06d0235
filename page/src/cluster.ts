// The cluster at a moment: what its events up to then add up to.

import { groupsOf, seeGroupEvent, type Group } from "./groups.ts";
import { isNode } from "./hosts.ts";
import { append, emptyLog, truncate, type Log } from "./log.ts";
import type { Happening, Recording } from "./recording.ts";
import { Troubles } from "./troubles.ts";

export interface Broker {
  id: number;
  name: string; // as in schedules: n1
  rack: string;
  leads: Set<string>; // the partitions that it believes to lead
  state: "up" | "down" | "starting";
  isController: boolean; // the active one
  logs: Map<string, Log>; // by partition
}

export interface Partition {
  name: string;
  leader: number; // -1: nobody
  epoch: number;
  isr: number[];
  elr: number[]; // eligible to lead, though not in sync (KIP-966)
}

export interface Cluster {
  brokers: Map<number, Broker>;
  controllers: Map<number, Broker>; // dedicated ones, which have no logs
  groups: Group[];
  partitions: Map<string, Partition>;
  troubles: Troubles;
}

function listOf(note: string, name: string): number[] {
  return (new RegExp(`${name}=([\\d,]*)`).exec(note)?.[1] ?? "").split(",").filter(Boolean).map(Number);
}

function onLog(log: Log, e: Happening): void {
  switch (e.kind) {
    case "appended":
      append(log, e.offset, e.length, e.epoch);
      return;
    case "truncated":
    case "recovered":
      truncate(log, e.offset, e.at);
      return;
    case "high-watermark":
      log.highWatermark = e.offset;
  }
}

const states: Record<string, Broker["state"] | undefined> = {
  "killed": "down", "lost-power": "down", "node-stopped": "down", "node-starting": "starting", "node-ready": "up",
};

/** Internal topics say nothing about the records of clients. */
function isShown(partition: string): boolean {
  return partition !== "" && !partition.startsWith("__");
}

/** A recording as a film of its cluster. Going on is cheap, going back begins at the start. */
export class Film {
  readonly #recording: Recording;
  readonly #events: Happening[];
  #next = 0;
  #cluster: Cluster;

  constructor(recording: Recording, events: Happening[]) {
    this.#recording = recording;
    this.#events = events;
    this.#cluster = this.#begin();
  }

  #begin(): Cluster {
    const { hosts, schedule } = this.#recording;
    const nodes = hosts.filter((h) => h.isBroker ?? isNode(h.name));
    const stateOf = (isBroker: boolean): Map<number, Broker> => new Map(
      nodes.filter((h) => Boolean(h.isBroker) === isBroker).map((h) => [h.id, {
        id: h.id, name: h.name, rack: h.rack ?? "", leads: new Set(), state: "starting",
        isController: false, logs: new Map(),
      }]));
    return {
      brokers: stateOf(true), controllers: stateOf(false), partitions: new Map(),
      groups: groupsOf(this.#recording), troubles: new Troubles(schedule, nodes.map((h) => h.name)),
    };
  }

  /** The cluster when all events up to a time have happened. The value is another one each time; what it holds goes on changing. */
  at(until: number): Cluster {
    if (this.#next > 0 && this.#events[this.#next - 1].at > until) {
      this.#next = 0;
      this.#cluster = this.#begin();
    }
    for (; this.#next < this.#events.length && this.#events[this.#next].at <= until; this.#next++) this.#see(this.#events[this.#next]);
    return { ...this.#cluster };
  }

  #see(e: Happening): void {
    const c = this.#cluster;
    const broker = c.brokers.get(e.host) ?? c.controllers.get(e.host);
    if (seeGroupEvent(c.groups, e)) return;
    if (e.kind === "fault") c.troubles.see(e);
    else if (e.kind === "partition-changed" && isShown(e.partition)) {
      c.partitions.set(e.partition, { name: e.partition, leader: e.peer, epoch: e.epoch, isr: listOf(e.note, "isr"), elr: listOf(e.note, "elr") });
    } else if (broker && c.brokers.has(e.host) && isShown(e.partition)) {
      let log = broker.logs.get(e.partition);
      if (!log) broker.logs.set(e.partition, log = emptyLog());
      onLog(log, e);
      if (e.kind === "became-leader") broker.leads.add(e.partition);
      if (e.kind === "became-follower" || e.kind === "replica-removed") broker.leads.delete(e.partition);
    } else if (broker) onNode(c, broker, e);
  }
}

function onNode(c: Cluster, b: Broker, e: Happening): void {
  b.state = states[e.kind] ?? b.state;
  if (e.kind === "wiped") b.logs.clear();
  if (b.state === "down") b.leads.clear();
  if (e.kind === "controller-active") {
    for (const n of [...c.brokers.values(), ...c.controllers.values()]) n.isController = n === b;
  }
  if (e.kind === "controller-resigned" || b.state === "down") b.isController = false;
}
