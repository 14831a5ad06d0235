// The pictures' twin: what has happened up to now, as a table.

import { roleOf, stateOf } from "./lanes.tsx";
import { sentenceOf } from "./sentences.ts";
import type { Run } from "./run.ts";
import { now } from "./state.ts";
import { seconds } from "./format.ts";

/** Events that say only that records flow. */
const routine = new Set(["appended", "written", "high-watermark", "raft-high-watermark", "metadata-applied", "connection-lost", "offset-committed"]);

const longest = 200;

/** The lanes' twin. */
function Replicas({ run }: { run: Run }) {
  const c = run.cluster.value;
  const rows = [...c.brokers.values()].flatMap((b) => [...b.logs].map(([name, log]) => ({ b, log, p: c.partitions.get(name) })));
  return (
    <details class="table">
      <summary>Replicas, as a table</summary>
      <div class="scroll" tabIndex={0} role="region" aria-label="Replicas">
        <table>
          <thead><tr><th scope="col">Broker</th><th scope="col">State</th><th scope="col">Partition</th><th scope="col">Role</th><th scope="col">Log end offset</th><th scope="col">High watermark</th><th scope="col">Leader epochs</th></tr></thead>
          <tbody>
            {rows.map(({ b, log, p }) => p && (
              <tr key={`${b.name}/${p.name}`}>
                <td>{run.name(b.name)}</td><td>{stateOf(c, b) || "up"}</td><td>{p.name}</td><td>{roleOf(p, b)}</td><td>{log.end}</td><td>{Math.min(log.highWatermark, log.end)}</td>
                <td>{log.stretches.map((s) => `${String(s.epoch)} from ${String(s.from)}`).join(", ")}</td>
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    </details>
  );
}

export function Tables({ run }: { run: Run }) {
  return <><Replicas run={run} /><Events run={run} /></>;
}

function Events({ run }: { run: Run }) {
  const all = run.events.filter((e) => e.at >= 0 && e.at <= now.value && !routine.has(e.kind)).slice(-longest).reverse();
  return (
    <details class="table">
      <summary>Events, as a table</summary>
      <div class="scroll" tabIndex={0} role="region" aria-label="Events">
        <table>
          <thead><tr><th scope="col">Time</th><th scope="col">Host</th><th scope="col">Event</th><th scope="col">Partition</th><th scope="col">Details</th></tr></thead>
          <tbody>
            {all.map((e, i) => <tr key={i}><td>{seconds(e.at)}</td><td>{run.name(e.host)}</td><td>{sentenceOf(run, e) || e.kind}</td><td>{e.partition}</td><td>{e.note}</td></tr>)}
          </tbody>
        </table>
      </div>
    </details>
  );
}
