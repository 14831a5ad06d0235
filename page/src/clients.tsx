// Producers, consumers and group members, each with its progress.

import { Button } from "./button.tsx";
import { count, seconds } from "./format.ts";
import { kindOf, type ClientKind } from "./hosts.ts";
import type { Host } from "./recording.ts";
import type { Run } from "./run.ts";
import { canPlay, now, strike } from "./state.ts";
import { noticed, staleReads } from "./story.ts";

interface Props { run: Run; host: Host }

/** How many records a client has had acknowledged or has read by now, and when the last ones. */
function progress({ run, host }: Props): { records: number; last: number } {
  let records = 0;
  let last = 0;
  for (const s of run.seen) {
    if (s.at > now.value) break;
    if (s.host !== host.id || s.records === 0) continue;
    records += s.records;
    last = s.at;
  }
  return { records, last };
}

/** What a lesson calls a client: "producer", "producer 2". */
function thingOf({ run, host }: Props): string {
  return run.name(host.name).toLowerCase().replace(/ 1$/, "");
}

function Client(props: Props) {
  const name = props.run.name(props.host.name);
  const { records, last } = progress(props);
  const waits = now.value - last > noticed;
  const kind = kindOf(props.host.name);
  const lacks = kind === "p" ? "no ack" : "no records";
  const isStale = staleReads(props.run, props.host.id)
    .some((s) => s.from <= now.value && now.value <= s.to);
  const state = waits ? `${lacks} for ${seconds(now.value - last)}` : "✓ active";
  const done = kind ? `${String(records)} ${kind === "p" ? "acked" : "read"}` : count(records, "record");
  return (
    <section class={`client ${waits || isStale ? "waits" : ""}`} data-thing={thingOf(props)}
      data-host={props.host.id} aria-label={name}>
      <h2>{name}</h2>
      <p class="count">{done}</p>
      <p class="count state">{isStale ? "stale reads" : state}</p>
    </section>
  );
}

function Member({ run, host }: Props) {
  const c = run.cluster.value;
  const name = run.name(host.name);
  const group = c.groups.find((g) => g.members.includes(host.id));
  const assigned = [...group?.owners ?? []].filter(([, o]) => o.has(host.id)).map(([p]) => p).sort();
  const isDown = c.troubles.stateOf(host.name) === "killed";
  return (
    <section class={`client member ${isDown ? "down waits" : ""}`} data-host={host.id}
      aria-label={name}>
      <h2>
        {name}
        {canPlay.value && (
          <Button idle={isDown} label={`Kill ${name}`}
            onClick={() => { strike("kill", host.name); }}>Kill</Button>
        )}
      </h2>
      <p class="count state">{isDown ? "✕ down" : group && (assigned.join(", ") || "no partitions")}</p>
    </section>
  );
}

function TransactionalProducer({ run, host }: Props) {
  const name = run.name(host.name);
  return <section class="client" data-host={host.id} aria-label={name}><h2>{name}</h2></section>;
}

const cards = { p: Client, c: Client, m: Member, x: TransactionalProducer };

/** The clients of some kinds, if they are among the names. */
export function Clients({ run, kinds, names }: { run: Run; kinds: ClientKind[]; names: string[] }) {
  return (
    <div class="clients">
      {kinds.flatMap((kind) => {
        const Card = cards[kind];
        return run.clients(kind).filter((h) => names.includes(h.name))
          .map((h) => <Card key={h.id} run={run} host={h} />);
      })}
    </div>
  );
}
