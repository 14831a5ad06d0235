// A lane for each broker, with its replicas' logs as cells: the colour and the number are the leader's epoch, what is filled is
// committed, hatched was cut off, and dashed is missing.

import { Button } from "./button.tsx";
import type { Broker, Cluster, Partition } from "./cluster.ts";
import { epochAt, type Log } from "./log.ts";
import type { Run } from "./run.ts";
import { strikes, type Strike } from "./schedule.ts";
import { canPlay, now, strike } from "./state.ts";

/** How many records a lane shows, the newest ones. */
const cells = { wide: 30, compact: 14 };

/** How long cut-off records stay to be seen, in simulated µs. */
const lasting = 3_000_000;

type Look = "kept" | "open" | "cut" | "missing";

interface Cell { offset: number; epoch: number; look: Look }

function cellsOf(log: Log, from: number, to: number): Cell[] {
  const wasCut = now.value - log.cutAt < lasting;
  return Array.from({ length: to - from }, (_, i) => {
    const offset = from + i;
    const epoch = epochAt(log.stretches, offset);
    if (epoch >= 0) return { offset, epoch, look: offset < log.highWatermark ? "kept" : "open" };
    const gone = wasCut ? epochAt(log.cut, offset) : -1;
    return { offset, epoch: gone, look: gone >= 0 ? "cut" : "missing" };
  });
}

function Cells({ log, to, most }: { log: Log; to: number; most: number }) {
  const from = Math.max(0, to - most);
  let last = -1;
  return (
    <div class="log" aria-hidden="true">
      {cellsOf(log, from, to).map((c) => {
        const isFirst = c.epoch !== last && c.epoch >= 0;
        last = c.epoch;
        return <i key={c.offset} class={`epoch${String(Math.max(0, c.epoch) % 6)} ${c.look}`}>{isFirst ? c.epoch : ""}</i>;
      })}
    </div>
  );
}

/** The end of the longest log of a partition, with what was cut off just now. */
function longest(c: Cluster, partition: string): number {
  const ends = [...c.brokers.values()].map((b) => {
    const log = b.logs.get(partition);
    if (!log) return 0;
    return now.value - log.cutAt < lasting ? Math.max(log.end, log.cut.at(-1)?.to ?? 0) : log.end;
  });
  return Math.max(...ends);
}

/** A replica's role according to the controller, which fences a broker only after a timeout. */
export function roleOf(p: Partition, broker: Broker): string {
  const unfenced = broker.state === "up" ? "" : ", not fenced";
  if (p.leader === broker.id) return `♛ leader${unfenced}`;
  if (broker.leads.has(p.name)) return "♕ stale leader";
  if (p.isr.includes(broker.id)) return `● in ISR${unfenced}`;
  return p.elr.includes(broker.id) ? "◐ in ELR" : "○ out of sync";
}

interface Props { run: Run; broker: Broker }

function Replica({ run, broker, partition: p, most }: Props & {
  partition: Partition; most: number;
}) {
  const log = broker.logs.get(p.name);
  if (!log) return null;
  return (
    <div class={`replica ${p.leader === broker.id ? "leads" : ""}`}>
      <span class="partition">{p.name}</span>
      <Cells log={log} to={longest(run.cluster.value, p.name)} most={most} />
      <span class="role">{roleOf(p, broker)}</span>
      <span class="count" title="log end offset">end {log.end}</span>
    </div>
  );
}

export function stateOf(c: Cluster, b: Broker): string {
  if (b.state === "down") return "✕ down";
  if (b.state === "starting") return "… starting";
  const trouble = c.troubles.stateOf(b.name);
  if (trouble === "paused") return "❄ paused";
  if (trouble === "isolated") return "✂ isolated";
  return b.isController ? "active controller" : "";
}

const meanings: Record<Strike, string> = {
  kill: "Kill the process; the page cache survives",
  power: "Cut the machine's power; data without fsync can be lost",
  cut: "Isolate it from the other nodes; clients still reach it",
  freeze: "Pause the process, like a long GC pause",
};

export function Strikes({ run, broker }: Props) {
  const isIdle = broker.state !== "up" || run.cluster.value.troubles.stateOf(broker.name) !== null;
  return (
    <div class="strikes">
      {(Object.keys(strikes) as Strike[]).map((how) => (
        <Button key={how} idle={isIdle} label={`${strikes[how].verb} ${run.name(broker.name)}`}
          title={`${meanings[how]} (${String(strikes[how].seconds)} s)`}
          onClick={() => { strike(how, broker.name); }}>{strikes[how].verb}</Button>
      ))}
    </div>
  );
}

function lookOf(c: Cluster, b: Broker): string {
  return b.state === "up" ? c.troubles.stateOf(b.name) ?? "up" : b.state;
}

export function Lane({ run, broker, isCompact }: Props & { isCompact?: boolean }) {
  const c = run.cluster.value;
  const name = run.name(broker.name);
  const hosted = [...c.partitions.values()].filter((p) => broker.logs.has(p.name));
  const isLeader = hosted.some((p) => p.leader === broker.id);
  return (
    <section class={`lane ${lookOf(c, broker)} ${isLeader ? "leader" : ""}`}
      data-thing={name.toLowerCase()} data-host={broker.id} aria-label={name}>
      <div class="head">
        <h2>{name} <span>{stateOf(c, broker)}</span></h2>
        {!isCompact && canPlay.value && <Strikes run={run} broker={broker} />}
      </div>
      {hosted.map((p) => (
        <Replica key={p.name} run={run} broker={broker} partition={p}
          most={isCompact ? cells.compact : cells.wide} />
      ))}
    </section>
  );
}

/** A dedicated controller. */
export function Controller({ run, node }: { run: Run; node: Broker }) {
  const c = run.cluster.value;
  return (
    <p class={`controller ${lookOf(c, node)}`} data-host={node.id}>
      {run.name(node.name)} <span>{stateOf(c, node).replace(" controller", "")}</span>
    </p>
  );
}
