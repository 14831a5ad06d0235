// The shape of a schedule's cluster: brokers, racks, replicas and clients. A change of one value
// also changes the values and faults that depend on it, so that the schedule stays valid.

import { firstController } from "./hosts.ts";
import {
  faults, fieldsOf, linesOf, mapLines, setting, withField, withoutEnd, withSetting,
} from "./schedule.ts";

export const range = (n: number, from = 0): number[] =>
  Array.from({ length: n }, (_, i) => from + i);

export const brokersOf = (text: string): number => Number(setting(text, "cluster", "brokers") || 3);
export const racksOf = (text: string): number => Number(setting(text, "cluster", "racks"));
const votersOf = (text: string): number => Number(setting(text, "cluster", "voters") || 3);
const isCombined = (text: string): boolean => setting(text, "cluster", "combined") !== "false";

export function membersOf(text: string): number {
  return linesOf(text, "group").reduce((n, line) => n + Number(fieldsOf(line).members ?? 2), 0);
}

/** The controllers that vote; none if the voters can change during the run. */
export function voters(text: string): string[] {
  if (Number(setting(text, "cluster", "controllers")) > 0) return [];
  return range(votersOf(text), isCombined(text) ? 1 : firstController).map((n) => `n${String(n)}`);
}

/** Whether a schedule has the host that a fault names. Roles, such as "controller", always exist. */
function hasHost(text: string, host: string): boolean {
  const partition = /:(.+)\/(\d+)$/.exec(host);
  if (partition) {
    const topic = linesOf(text, "topic").map(fieldsOf).find((t) => t.name === partition[1]);
    return !topic || Number(partition[2]) < Number(topic.partitions);
  }
  const number = Number(host.slice(1));
  switch (/^([npcm])\d+$/.exec(host)?.[1]) {
    case "n": return number >= firstController || number <= brokersOf(text);
    case "p": return number < linesOf(text, "producer").length;
    case "c": return number < linesOf(text, "consumer").length;
    case "m": return number < membersOf(text);
    default: return true;
  }
}

function hasRack(text: string, rack = "r1"): boolean {
  return !(Number(rack.slice(1)) > racksOf(text));
}

/** Removes the hosts and racks that no longer exist from the lines `rack` and `distance`. */
function withoutLostRacks(text: string): string {
  const has = (rack?: string): boolean => hasRack(text, rack);
  const placed = mapLines(text, "rack", (line) => {
    const f = fieldsOf(line);
    const hosts = (f.hosts ?? "").split(",").filter((h) => hasHost(text, h));
    return has(f.name) && hosts.length > 0 ? withField(line, "hosts", hosts.join(",")) : null;
  });
  return mapLines(placed, "distance", (line) =>
    (has(fieldsOf(line).from) && has(fieldsOf(line).to) ? line : null));
}

/** Removes the faults whose hosts or rack no longer exist, and these hosts from a split's side. */
function withoutOrphans(text: string): string {
  return mapLines(withoutLostRacks(text), "fault", (line) => {
    const f = fieldsOf(line);
    if (f.rack && !hasRack(text, f.rack)) return null;
    if (f.kind !== "split" || !f.side) {
      return [f.target, f.peer].every((h) => hasHost(text, h ?? "")) ? line : null;
    }
    const side = f.side.split(",").filter((h) => hasHost(text, h));
    const nodes = brokersOf(text) + (isCombined(text) ? 0 : votersOf(text));
    const clients = linesOf(text, "producer").length + linesOf(text, "consumer").length;
    if (side.length === 0 || side.length === nodes + clients + membersOf(text)) return null;
    const target = hasHost(text, f.target ?? "") ? f.target ?? side[0] : side[0];
    return withField(withField(line, "side", side.join(",")), "target", target);
  });
}

/** The replicas of a partition: from broker 1 + partition on, in unused racks first. */
function placement(partition: number, rf: number, brokers: number, racks: number): number[] {
  const rackOf = (broker: number): number => (broker - 1) % (racks || 1);
  const free = range(brokers).map((i) => 1 + (partition + i) % brokers);
  const chosen: number[] = [];
  while (chosen.length < rf) {
    const used = (b: number): number => chosen.filter((c) => rackOf(c) === rackOf(b)).length;
    const least = Math.min(...free.map(used));
    chosen.push(...free.splice(free.findIndex((b) => used(b) === least), 1));
  }
  return chosen;
}

/** Limits the replication factor and min.insync.replicas of a topic's line. */
function limited(line: string, brokers: number, rf = Number(fieldsOf(line).rf ?? 3)): string {
  const most = Math.min(rf, brokers);
  const minISR = Math.min(Number(fieldsOf(line)["min.isr"] ?? 2), most);
  return withField(withField(line, "rf", String(most)), "min.isr", String(minISR));
}

/** Places the replicas of all topics on the schedule's brokers and racks. */
export function withPlacement(text: string): string {
  const brokers = brokersOf(text);
  let placed = mapLines(text, "topic", (original) => {
    const line = limited(original, brokers);
    const f = fieldsOf(line);
    const replicas = range(Number(f.partitions))
      .map((p) => placement(p, Number(f.rf), brokers, racksOf(text)).join(","));
    return withField(line, "replicas", replicas.join("/"));
  });
  for (const internal of ["offsets", "transactions", "shares", "letters"]) {
    placed = mapLines(placed, internal, (l) => withField(limited(l, brokers, 3), "replicas", ""));
  }
  return withoutOrphans(placed);
}

export function withCluster(text: string, key: string, value: string): string {
  const complete = linesOf(text, "cluster").length > 0 ? text : `cluster\n${text}`;
  return withSetting(complete, "cluster", key, value);
}

export function withBrokers(text: string, brokers: number): string {
  let changed = withCluster(text, "brokers", String(brokers));
  if (isCombined(text) && (votersOf(text) > brokers || brokersOf(text) < 3)) {
    changed = withCluster(changed, "voters", brokers < 3 ? "1" : "3");
  }
  return withRacks(changed, brokers < 2 ? 0 : Math.min(racksOf(text), brokers));
}

export function withRacks(text: string, racks: number): string {
  return withPlacement(withCluster(text, "racks", String(racks)));
}

export function withTopics(text: string, key: "rf" | "partitions", value: number): string {
  return withPlacement(withSetting(text, "topic", key, String(value)));
}

/** Replaces the lines of a verb. New lines go before the faults. */
function withLines(text: string, verb: string, lines: string[]): string {
  const rest = mapLines(mapLines(withoutEnd(text), verb, () => null), "fault", () => null);
  return `${[rest.trimEnd(), ...lines, ...faults(text)].join("\n")}\n`;
}

/** Sets the number of producers or consumers. A new one is a copy of the first. */
export function withClients(text: string, verb: "producer" | "consumer", n: number): string {
  const lines = linesOf(text, verb);
  const model = lines.at(0) ?? (verb === "producer" ? "producer acks=-1 interval=250ms" : verb);
  return withoutOrphans(withLines(text, verb, range(n).map((i) => lines.at(i) ?? model)));
}

/** Sets the number of members of the first group; 0 removes all groups. */
export function withMembers(text: string, n: number): string {
  const [first = "group", ...others] = linesOf(text, "group");
  const groups = n === 0 ? [] : [withField(first, "members", String(n)), ...others];
  const hasOffsets = linesOf(text, "offsets").length > 0;
  const base = hasOffsets ? text : withLines(text, "offsets", [limited("offsets", brokersOf(text))]);
  return withoutOrphans(withLines(base, "group", groups));
}

/** Adds a group of three members, with enough partitions for each member to get one. */
export function withGroup(text: string): string {
  const isSmall = Number(setting(text, "topic", "partitions")) < 3;
  return withMembers(isSmall ? withTopics(text, "partitions", 3) : text, 3);
}
