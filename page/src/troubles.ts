// The faults of a schedule that are active at a moment, and the links that they cut.

import { isNode } from "./hosts.ts";
import type { Happening } from "./recording.ts";
import { faults, fieldsOf } from "./schedule.ts";

/** An active fault. Hosts are named as in schedules: n1, p0. */
interface Trouble { kind: string; host: string; peer: string; side: string[]; size: number }

export class Troubles {
  readonly #lines: Map<string, Record<string, string | undefined>>;
  readonly #nodes: string[];
  readonly #active = new Map<string, Trouble>();

  constructor(schedule: string, nodes: string[]) {
    this.#lines = new Map(faults(schedule).map(fieldsOf).map((f) => [f.label ?? "", f]));
    this.#nodes = nodes;
  }

  /** Takes an event such as "kill/0 begins on n1" or "kill/0 ends". */
  see(e: Happening): void {
    const [label, what, , on] = e.note.split(" ");
    const f = this.#lines.get(label);
    if (what === "ends") this.#active.delete(label);
    if (what !== "begins" || !f) return;
    this.#active.set(label, {
      kind: f.kind ?? "", host: on || (f.target ?? ""), peer: f.peer ?? "",
      side: f.side?.split(",") ?? [], size: Number(f.size ?? 0),
    });
  }

  stateOf(host: string): "isolated" | "paused" | "killed" | null {
    for (const t of this.#active.values()) {
      if (t.host !== host) continue;
      if (t.kind === "isolate" || t.kind === "isolate-from-nodes") return "isolated";
      if (t.kind === "pause") return "paused";
      if (t.kind === "kill") return "killed";
    }
    return null;
  }

  /** Whether no message gets from one host to another. */
  isCut(from: string, to: string): boolean {
    return from !== to && [...this.#active.values()].some((t) => this.#cuts(t, from, to));
  }

  #cuts(t: Trouble, from: string, to: string): boolean {
    const isTarget = t.host === from || t.host === to;
    const areNodes = isNode(from) && isNode(to);
    switch (t.kind) {
      case "partition-one-way": return t.host === from && t.peer === to;
      case "partition": return isTarget && (t.peer === from || t.peer === to) && t.host !== t.peer;
      case "isolate": return isTarget;
      case "isolate-from-nodes": return isTarget && isNode(t.host === from ? to : from);
      case "bridge":
        return areNodes && !isTarget
          && isAcross(this.#nodes.filter((n) => n !== t.host), t.size, from, to);
      case "split":
        if (t.side.length > 0) return t.side.includes(from) !== t.side.includes(to);
        return areNodes && isAcross(this.#nodes, t.size, from, to);
      default: return false;
    }
  }
}

/** A bit for each node selects its side. If all are on one side, the last is on the other. */
function isAcross(nodes: string[], bits: number, a: string, b: string): boolean {
  const selected = nodes.filter((_, i) => (bits >> i & 1) === 1);
  const side = selected.length % nodes.length === 0 ? nodes.slice(-1) : selected;
  return side.includes(a) !== side.includes(b);
}
