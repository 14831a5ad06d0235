// The AP and CP configurations, and schedules that are run under both.

import {
  faults, fieldsOf, goingOn, linesOf, mapLines, setting, unbounded, withFault, withField,
  withoutEnd, withSetting,
} from "./schedule.ts";
import { withClients, withCluster, withPlacement } from "./shape.ts";

export const presets = {
  AP: { acks: "1", idempotent: "false", minISR: 1, unclean: "true" },
  CP: { acks: "-1", idempotent: "true", minISR: 2, unclean: "false" },
} as const;

export type Preset = keyof typeof presets;

/** Marks a comparison. To the simulator it is a comment, so the link replays as the CP run. */
const mark = "# compare AP CP";

export const isComparison = (text: string): boolean => text.split("\n").includes(mark);

/**
 * The schedule under a preset. It is unbounded: otherwise the simulator would skip a power loss
 * that min.insync.replicas does not survive, and the two runs would have different faults.
 */
export function withPreset(text: string, name: Preset): string {
  const p = presets[name];
  const producers = mapLines(unbounded(withoutEnd(text)), "producer", (line) =>
    withField(withField(line, "acks", p.acks), "idempotent", p.idempotent));
  return mapLines(withSetting(producers, "topic", "unclean", p.unclean), "topic", (line) =>
    withField(line, "min.isr", String(Math.min(p.minISR, Number(fieldsOf(line).rf)))));
}

/** One run of a comparison as a schedule of its own. */
export function alone(text: string, name: Preset): string {
  return withPreset(text, name).split("\n").filter((line) => line !== mark).join("\n");
}

/** The settings that the presets change, with Kafka's keys. */
export function settingsOf(text: string): string[] {
  const acks = setting(text, "producer", "acks");
  return [
    `acks=${acks === "-1" ? "all" : acks}`,
    `min.insync.replicas=${setting(text, "topic", "min.isr")}`,
    `unclean election ${setting(text, "topic", "unclean") === "true" ? "on" : "off"}`,
  ];
}

/** When the default partition begins and how long it lasts, in seconds. */
export const defaultPartition = { at: 5, seconds: 15 };

/** Clients with these timeouts find the reachable brokers within seconds. */
const timeouts = { "request.timeout": "2s", "dial.timeout": "1s" };

/** Puts broker 1, which leads the first partition, on one side with a producer and a consumer. */
function withDefaultPartition(text: string): string {
  let changed = withPlacement(text);
  for (const verb of ["producer", "consumer"] as const) {
    changed = withClients(changed, verb, Math.max(2, linesOf(changed, verb).length));
  }
  for (const [key, value] of Object.entries(timeouts)) changed = withCluster(changed, key, value);
  const { at, seconds } = defaultPartition;
  return withFault(goingOn(changed, at + seconds), "split", "target=n1 side=n1,p0,c0", at, seconds);
}

/** The schedule as a comparison. One without faults gets a network partition. */
export function comparisonOf(text: string): string {
  const faulty = faults(text).length > 0 ? text : withDefaultPartition(text);
  return `${mark}\n${withPreset(faulty, "CP")}`;
}
