// Consumer groups at a moment: what their events up to then add up to.

import type { Happening, Host, Recording } from "./recording.ts";
import { fieldsOf, linesOf } from "./schedule.ts";

export interface Group {
  id: string;
  members: number[]; // host ids
  topics: string[]; // that it subscribes to; empty: all
  state: "Empty" | "Rebalancing" | "Stable";
  reason: string; // of the latest rebalance
  epoch: number; // the generation, in the classic protocol
  isClassic: boolean;
  /** By partition, the members that fetch it. A fenced member may fetch until it finds out. */
  owners: Map<string, Set<number>>;
  committed: Map<string, number>;
}

/** The groups of a schedule before any event. Members are numbered through all groups. */
export function groupsOf({ schedule, hosts, deadline }: Recording): Group[] {
  if (!deadline) return []; // such an old recording has neither assignments nor commits
  let next = 0;
  return linesOf(schedule, "group").map(fieldsOf).map((f, i) => {
    const from = next;
    next += Number(f.members ?? 2);
    const isMember = (h: Host): boolean => {
      const number = Number(/^m(\d+)$/.exec(h.name)?.[1]);
      return from <= number && number < next;
    };
    return {
      id: `g${String(i)}`, members: hosts.filter(isMember).map((h) => h.id).sort((a, b) => a - b),
      topics: f.topics ? f.topics.split(",") : [], state: "Empty", reason: "", epoch: 0,
      isClassic: !f.protocol, owners: new Map(), committed: new Map(),
    };
  });
}

export function subscribes(g: Group, partition: string): boolean {
  return g.topics.length === 0 || g.topics.includes(partition.replace(/-\d+$/, ""));
}

/** The group that a coordinator's event is about; empty for any other event. */
export function groupIn(e: Happening): string {
  return /^group="([^"]*)"/.exec(e.note)?.[1] ?? "";
}

const reasons = new Map([
  ["joined", "a member joined"],
  ["left", "a member left"],
  ["session-timeout", "a member's session timed out"],
  ["rebalance-timeout", "a member did not rejoin in time"],
  ["sync-timeout", "a member did not sync in time"],
  ["rejoined", "the group leader rejoined"],
  ["subscription", "a subscription changed"],
  ["topics", "the subscribed topics changed"],
]);

export function reasonIn(e: Happening): string {
  const reason = / reason=(\S+)$/.exec(e.note)?.[1] ?? "";
  return reasons.get(reason) ?? reason;
}

/** Applies an event to its group, and reports whether it is about one. */
export function seeGroupEvent(groups: Group[], e: Happening): boolean {
  const id = groupIn(e);
  const g = groups.find((x) => (id ? x.id === id : x.members.includes(e.host)));
  if (!g) return false;
  switch (e.kind) {
    case "partition-assigned":
      g.owners.set(e.partition, (g.owners.get(e.partition) ?? new Set<number>()).add(e.host));
      break;
    case "partition-revoked":
      g.owners.get(e.partition)?.delete(e.host);
      break;
    case "offset-committed":
      g.committed.set(e.partition, e.offset);
      break;
    case "rebalance-began":
      g.state = "Rebalancing";
      g.reason = reasonIn(e);
      break;
    case "group-stable":
    case "group-empty":
      g.state = e.kind === "group-stable" ? "Stable" : "Empty";
      g.epoch = e.epoch;
  }
  return true;
}

export interface Gap { from: number; to: number }

/** The stretches up to a time in which a partition that had a consumer has none. */
export function gapsOf(g: Group, events: Happening[], end: number): Gap[] {
  const owners = new Map<string, number>();
  const gaps: Gap[] = [];
  let open: Gap | null = null;
  for (const e of events) {
    const change = Number(e.kind === "partition-assigned") - Number(e.kind === "partition-revoked");
    if (change === 0 || e.at > end || !g.members.includes(e.host)) continue;
    owners.set(e.partition, (owners.get(e.partition) ?? 0) + change);
    const hasGap = [...owners.values()].includes(0);
    if (hasGap && !open) gaps.push(open = { from: e.at, to: end });
    if (!hasGap && open) [open.to, open] = [e.at, null];
  }
  return gaps;
}
