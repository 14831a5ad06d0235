// Host names as the UI shows them. In schedules they are n1, n101, p0, c0, m0, x0.

import type { Host } from "./recording.ts";

export type ClientKind = "p" | "c" | "m" | "x";

const roles: Record<ClientKind, string> = {
  p: "Producer", c: "Consumer", m: "Member", x: "Transactional producer",
};

/** The id of the first dedicated controller. A cluster has at most nine. */
export const firstController = 101;

export const isNode = (host: string): boolean => /^n\d+$/.test(host);

/** The kind of a workload's client; null for nodes and for the simulator's own clients. */
export function kindOf(host: string): ClientKind | null {
  return (/^([pcmx])\d+$/.exec(host)?.[1] as ClientKind | undefined) ?? null;
}

/** "Broker 2" for n2, "Producer 2" for p1. The only client of its kind has no number. */
export function hostName(host: string, hosts: Host[]): string {
  const number = Number(host.slice(1));
  if (isNode(host)) {
    const isController = number >= firstController && number < firstController + 9;
    return `${isController ? "Controller" : "Broker"} ${String(number)}`;
  }
  const kind = kindOf(host);
  if (!kind) return host;
  const isOnly = hosts.filter((h) => kindOf(h.name) === kind).length === 1;
  return isOnly ? roles[kind] : `${roles[kind]} ${String(number + 1)}`;
}
