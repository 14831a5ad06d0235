// The timeline: one or two whole runs at a glance, and the moment that the UI shows.

import type { ComponentChildren } from "preact";
import { Curve } from "./curve.tsx";
import { lostWrites } from "./fates.ts";
import { seconds } from "./format.ts";
import { gapsOf, groupsOf, type Gap } from "./groups.ts";
import { marksOf, partitionsOf, reigns, signs } from "./marks.ts";
import type { Run } from "./run.ts";
import { now, playing, span } from "./state.ts";
import { noticed, staleReads, waits } from "./story.ts";

const percent = (at: number): string => `${String((100 * at) / span())}%`;

function place(from: number, to: number): { left: string; width: string } {
  return { left: percent(from), width: percent(Math.max(0, Math.min(to, span()) - from)) };
}

function Row({ name, children }: { name: string; children: ComponentChildren }) {
  return <><span class="row-name">{name}</span><div class="row">{children}</div></>;
}

function Leaders({ run, partition }: { run: Run; partition: string }) {
  return (
    <Row name={partition}>
      {reigns(run, partition).map((r) => (
        <b key={r.from} class={r.leader < 0 ? "nobody" : `epoch${String(r.epoch % 6)}`}
          style={place(r.from, r.to)}>{r.leader < 0 ? "no leader" : `♛${String(r.leader)}`}</b>
      ))}
    </Row>
  );
}

const meanings = {
  waited: "no service",
  lost: "acknowledged records that were lost later",
  stale: "stale reads: fetches succeed, but miss acknowledged records",
};

/** Stretches with a text, which is left out where it has no room. */
function Stretches({ all, look, text }: {
  all: Gap[]; look: keyof typeof meanings; text: (g: Gap) => string;
}) {
  return (
    <>
      {all.map((g) => (
        <b key={g.from} class={look} style={place(g.from, g.to)}
          title={`${seconds(g.from)} to ${seconds(g.to)}: ${meanings[look]}`}>
          {g.to - g.from > span() / 16 && text(g)}
        </b>
      ))}
    </>
  );
}

const lengthOf = (g: Gap): string => seconds(g.to - g.from);

function Service({ run, name, gaps, lost = [], stale = [] }: {
  run: Run; name: string; gaps: Gap[]; lost?: Gap[]; stale?: Gap[];
}) {
  return (
    <Row name={name}>
      <b class="served" style={place(0, run.recording.length)} />
      <Stretches all={stale} look="stale" text={() => "stale reads"} />
      <Stretches all={gaps} look="waited" text={lengthOf} />
      <Stretches all={lost} look="lost" text={() => "acked, then lost"} />
    </Row>
  );
}

/** How many partitions, producers, consumers and groups the timeline has room for. */
const shown = 3;

/** The rows of a run. They do not read the time, so playback does not draw them again. */
function Track({ run, label }: { run: Run; label: string }) {
  const r = run.recording;
  const clients = [...run.clients("p").slice(0, shown), ...run.clients("c").slice(0, shown)];
  return (
    <>
      <Row name={label || "events"}>
        {marksOf(run).map((m, i) => (
          <i key={i} class={`mark ${m.sort}`} style={{ left: percent(m.at) }}
            title={`${seconds(m.at)}: ${m.what}`}>{signs[m.sort].sign}</i>
        ))}
      </Row>
      {partitionsOf(run).slice(0, shown).map((p) => <Leaders key={p} run={run} partition={p} />)}
      {clients.map((c) => (
        <Service key={c.id} run={run} name={run.name(c.id)} gaps={waits(run, c.id)}
          lost={lostWrites(run, c.id)} stale={staleReads(run, c.id)} />
      ))}
      {groupsOf(r).slice(0, shown).map((g) => (
        <Service key={g.id} run={run} name={`Group ${g.id}`} gaps={gapsOf(g, run.events, r.length)} />
      ))}
      {!label && <Curve />}
    </>
  );
}

function Legend({ runs }: { runs: Run[] }) {
  const sorts = [...new Set(runs.flatMap(marksOf).map((m) => m.sort))];
  const hasGroups = runs.some((run) => run.clients("m").length > 0);
  const hasStale = runs.some((run) => run.recording.staleStretches?.some((s) => s.length > 0));
  return (
    <p class="legend">
      {sorts.map((s) => (
        <span key={s}><i class={`mark-sign ${s}`}>{signs[s].sign}</i> {signs[s].name}</span>
      ))}
      <span>
        <i class="swatch waited" /> no successful response for over {seconds(noticed, 0)}
        {hasGroups && "; group: a partition has no member"}
      </span>
      {hasStale && <span><i class="swatch stale" /> {meanings.stale}</span>}
    </p>
  );
}

function Needle() {
  return <div class="needle"><b style={{ left: percent(now.value) }} /></div>;
}

function Scrub() {
  return (
    <div class="scrub">
      <span class="time">{seconds(now.value)}</span>
      <input type="range" min="0" max={span()} step="100000" value={now.value} aria-label="Moment"
        aria-valuetext={seconds(now.value)}
        onInput={(e) => { playing.value = false; now.value = Number(e.currentTarget.value); }} />
    </div>
  );
}

/** A single run has an empty label. */
export function Timeline({ runs }: { runs: { label: string; run: Run }[] }) {
  return (
    <div class="tape" data-thing="timeline">
      <div class="tracks" aria-hidden="true">
        {runs.map(({ label, run }) => (
          <div key={label} class={`track ${label && "labelled"}`}><Track run={run} label={label} /></div>
        ))}
        <Needle />
      </div>
      <Scrub />
      <Legend runs={runs.map((r) => r.run)} />
    </div>
  );
}
