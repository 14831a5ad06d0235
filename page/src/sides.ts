// The sides of a network partition, derived from the links that are cut.

import type { Troubles } from "./troubles.ts";

/** Nodes that reach each other, and the clients that reach only these nodes. */
export interface Side { nodes: string[]; clients: string[] }

export interface Sides {
  sides: Side[]; // one if the network is not partitioned
  shared: string[]; // clients that reach more than one side
}

/** Two hosts are apart if their link is cut in both directions. */
export function sidesOf(nodes: string[], clients: string[], troubles: Troubles): Sides {
  const reaches = (a: string, b: string): boolean => !troubles.isCut(a, b) || !troubles.isCut(b, a);
  const sides: Side[] = [];
  for (const node of nodes) {
    if (sides.some((s) => s.nodes.includes(node))) continue;
    const found = new Set([node]);
    for (const a of found) for (const b of nodes) if (reaches(a, b)) found.add(b);
    sides.push({ nodes: nodes.filter((n) => found.has(n)), clients: [] });
  }
  const shared: string[] = [];
  const alone: string[] = [];
  for (const client of clients) {
    const reached = sides.filter((s) => s.nodes.some((n) => reaches(client, n)));
    if (reached.length === 1) reached[0].clients.push(client);
    else (reached.length === 0 ? alone : shared).push(client);
  }
  if (alone.length > 0) sides.push({ nodes: [], clients: alone });
  return { sides, shared };
}
