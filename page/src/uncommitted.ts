// A controller that is cut off from the quorum keeps deciding until it resigns. Its records are
// never committed, so the UI must not show them as changes of the cluster.

import { isNode } from "./hosts.ts";
import type { Happening, Recording } from "./recording.ts";
import { voters } from "./shape.ts";
import { Troubles } from "./troubles.ts";

const decisions = new Set([
  "partition-changed", "unclean-election", "broker-fenced", "broker-unfenced",
]);

/** The events without the decisions of controllers that resigned before they regained a quorum. */
export function withoutUncommitted(r: Recording, events: Happening[]): Happening[] {
  const all = voters(r.schedule);
  if (all.length === 0) return events;
  const troubles = new Troubles(r.schedule, r.hosts.map((h) => h.name).filter(isNode));
  const lacksQuorum = (id: number): boolean => {
    const host = `n${String(id)}`;
    const reached = all.filter((v) => !troubles.isCut(host, v) && !troubles.isCut(v, host));
    return 2 * reached.length <= all.length;
  };
  const dropped = new Set<Happening>();
  let pending: Happening[] = [];
  for (const e of events) {
    if (e.kind === "fault") {
      troubles.see(e);
      pending = pending.filter((p) => lacksQuorum(p.host));
    } else if (decisions.has(e.kind) && lacksQuorum(e.host)) pending.push(e);
    else if (e.kind === "controller-resigned") {
      for (const p of pending) if (p.host === e.host) dropped.add(p);
    }
  }
  return events.filter((e) => !dropped.has(e));
}
