// A consumer group as kafka-consumer-groups --describe shows it, at the moment of the timeline.

import type { Cluster } from "./cluster.ts";
import { subscribes, type Group } from "./groups.ts";
import type { Run } from "./run.ts";

/** The leader's high watermark; null while the partition has no leader. */
function highWatermark(c: Cluster, partition: string): number | null {
  const leader = c.brokers.get(c.partitions.get(partition)?.leader ?? -1);
  return leader?.logs.get(partition)?.highWatermark ?? null;
}

function Offsets({ run, group: g, partition }: { run: Run; group: Group; partition: string }) {
  const owners = [...g.owners.get(partition) ?? []].map((id) => run.name(id));
  const committed = g.committed.get(partition) ?? null;
  const end = highWatermark(run.cluster.value, partition);
  // A new leader's high watermark can be below the committed offset for a moment.
  const lag = end === null || committed === null ? null : Math.max(0, end - committed);
  return (
    <tr>
      <th scope="row">{partition}</th>
      <td class={owners.length === 0 ? "bad" : ""}>{owners.join(", ") || "✕ none"}</td>
      <td>{committed ?? "–"}</td>
      <td>{end ?? "–"}</td>
      <td>{lag ?? "–"}</td>
    </tr>
  );
}

function stateOf(g: Group): string {
  if (g.state === "Rebalancing") return `↻ Rebalancing: ${g.reason}`;
  return `${g.state}, ${g.isClassic ? "generation" : "group epoch"} ${String(g.epoch)}`;
}

function GroupTable({ run, group: g }: { run: Run; group: Group }) {
  const partitions = [...run.cluster.value.partitions.keys()].filter((p) => subscribes(g, p));
  return (
    <section class={`group ${g.state.toLowerCase()}`} data-thing="group"
      aria-label={`Consumer group ${g.id}`}>
      <h2>Consumer group {g.id} <span>{stateOf(g)}</span></h2>
      <table>
        <thead>
          <tr>
            <th scope="col">Partition</th>
            <th scope="col">Consumer</th>
            <th scope="col">Committed offset</th>
            <th scope="col">High watermark</th>
            <th scope="col">Lag <small>high watermark − committed offset</small></th>
          </tr>
        </thead>
        <tbody>
          {partitions.map((p) => <Offsets key={p} run={run} group={g} partition={p} />)}
        </tbody>
      </table>
    </section>
  );
}

export function Groups({ run }: { run: Run }) {
  return <>{run.cluster.value.groups.map((g) => <GroupTable key={g.id} run={run} group={g} />)}</>;
}
