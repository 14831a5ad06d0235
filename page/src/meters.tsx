// What the clients got from the whole run. sim/measure defines each metric.

import { FatesView } from "./fates.tsx";
import { count, duration, percent, seconds } from "./format.ts";
import type { Reader, Recording, Service, Writer } from "./recording.ts";
import type { Run } from "./run.ts";
import { faults, microseconds, setting } from "./schedule.ts";
import { noticed } from "./story.ts";

/** The availability below which the bar changes its colour. */
const low = 0.9;

/** The time within which a request counts as available. Older recordings used the timeout. */
function deadlineOf(r: Recording): string {
  const us = r.deadline ?? microseconds(setting(r.schedule, "cluster", "request.timeout") || "5s");
  return `${String(us / 1e6)}\u00a0s`;
}

function Availability({ name, of }: { name: string; of: Service }) {
  return (
    <>
      <th scope="row">{name}</th>
      <td>
        <meter min={0} max={1} low={low} optimum={1} value={of.availability} aria-hidden="true" />
        {" "}{percent(of.availability)}
      </td>
      <td>{seconds(of.unavailable)}</td>
    </>
  );
}

function ProducerRow({ name, w }: { name: string; w: Writer }) {
  const anomalies = [
    w.lost > 0 && `${count(w.lost, "acknowledged record")} lost`,
    w.duplicates > 0 && count(w.duplicates, "duplicate"),
    w.reordered > 0 && `${String(w.reordered)} out of order`,
  ].filter(Boolean);
  return (
    <tr>
      <Availability name={name} of={w} />
      <td>{w.acked > 0 ? `${duration(w.p50)}, ${duration(w.p99)}` : "–"}</td>
      <td class={w.lost > 0 ? "bad" : ""}>{anomalies.join(", ") || "✓ no record lost"}</td>
    </tr>
  );
}

function staleness(r: Reader): string {
  const behind = `up to ${duration(r.stale)} behind`;
  if (r.staleReads) return `${percent(r.staleReads)} stale reads, ${behind}`;
  return r.stale > noticed ? behind : "✓ no stale reads";
}

function ConsumerRow({ name, r }: { name: string; r: Reader }) {
  return (
    <tr>
      <Availability name={name} of={r} />
      <td>–</td>
      <td class={r.staleReads ? "bad" : ""}>{staleness(r)}</td>
    </tr>
  );
}

export function MeterTable({ run }: { run: Run }) {
  const r = run.recording;
  const nameOf = (kind: string, i: number): string => run.name(`${kind}${String(i)}`);
  return (
    <div class="scroll" tabIndex={0} role="region" aria-label="Metrics">
      <table>
        <caption>The whole run</caption>
        <thead>
          <tr>
            <th scope="col">Client</th>
            <th scope="col">Availability <small>within {deadlineOf(r)}</small></th>
            <th scope="col">Longest wait</th>
            <th scope="col">Latency <small>median, p99</small></th>
            <th scope="col">Consistency</th>
          </tr>
        </thead>
        <tbody>
          {r.writers?.map((w, i) => <ProducerRow key={nameOf("p", i)} name={nameOf("p", i)} w={w} />)}
          {r.readers?.map((c, i) => <ConsumerRow key={nameOf("c", i)} name={nameOf("c", i)} r={c} />)}
        </tbody>
      </table>
    </div>
  );
}

export function Definitions({ run }: { run: Run }) {
  const r = run.recording;
  const deadline = deadlineOf(r);
  const hasFaults = faults(r.schedule).length > 0;
  const faulty = r.deadline ? "while a fault was active" : "from the first fault to the last";
  const during = hasFaults ? faulty : "during the run";
  const hasLongFetches = r.deadline && microseconds(setting(r.schedule, "consumer", "wait")) > 5e5;
  return (
    <dl class="definitions">
      <dt>Availability</dt>
      <dd>
        Share of the requests begun {during} that succeeded within {deadline}
        {hasLongFetches ? " (fetches: within fetch.max.wait.ms plus 0.5\u00a0s)" : ""}. The bar
        changes colour below {percent(low)}.
      </dd>
      <dt>Longest wait</dt>
      <dd>Longest time without a successful response{hasFaults && ", from the first fault on"}.</dd>
      <dt>Latency</dt>
      <dd>Time from creating a batch to its acknowledgement, with retries, over the whole run.</dd>
      <dt>Lost</dt>
      <dd>Acknowledged, but not in the log after all brokers have recovered.</dd>
      <dt>Stale read</dt>
      <dd>
        An empty fetch response {during}, although the consumer lacked a record acknowledged more
        than {deadline} before. <i>Behind</i> is the age of the consumer's newest record compared
        with the newest acknowledged one.
      </dd>
    </dl>
  );
}

export function Meters({ run }: { run: Run }) {
  return (
    <section class="meters" data-thing="meters" aria-labelledby="meters-name">
      <h2 id="meters-name">Client metrics</h2>
      <FatesView recording={run.recording} />
      <MeterTable run={run} />
      <Definitions run={run} />
    </section>
  );
}
