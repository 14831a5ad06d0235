// Paste a configuration, get its verdict: what is lost, and for how long nothing works, when something dies.

import { signal } from "@preact/signals";
import { fromFragment } from "./schedule.ts";
import { act, canPlay, goOn, now } from "./state.ts";
import { textOf } from "./textfile.ts";
import { ask, isAsking, mistake, progress, stop, type File, type Report, type Row, type Step } from "./verdictwork.ts";

const pasted = signal("");
const chosen = signal<File[]>([]);

async function choose(input: HTMLInputElement): Promise<void> {
  chosen.value = await Promise.all([...(input.files ?? [])].map(async (f) => (
    { name: f.name, text: await textOf(f) })));
}

function submit(e: SubmitEvent): void {
  e.preventDefault();
  const form = new FormData(e.currentTarget as HTMLFormElement);
  const number = (name: string) => Number(form.get(name));
  const files = pasted.value.trim() ? [{ name: "the pasted text", text: pasted.value }, ...chosen.value] : chosen.value;
  void ask({ files, brokers: number("brokers"), racks: number("racks"), acks: String(form.get("acks")) });
}

/** Shows the run behind a number from shortly before the trouble on. */
async function show(link: string): Promise<void> {
  const text = await fromFragment(link);
  if (text === null) return;
  const at = Number(/^fault .* at=([\d.]+)s/m.exec(text)?.[1] ?? 0);
  now.value = Math.max(at - 2, 0) * 1e6;
  goOn();
  scrollTo({ top: 0, behavior: "smooth" });
  await act(text);
}

function See({ of, link }: { of: string; link: string | undefined }) {
  return link ? <> <button type="button" aria-label={`See it: ${of}`} onClick={() => { void show(link); }}>See it</button></> : null;
}

function Line({ row }: { row: Row }) {
  const writes = row.reads ? row.writes?.text : row.writes && `no commits: ${row.writes.text}`;
  return (
    <tr>
      <th scope="row">{row.title}</th>
      <td>{writes ?? "…"}<See of={row.title} link={row.writes?.link} /></td>
      <td>{row.reads?.text ?? ""}</td>
      <td class={row.lost?.seen ? "bad" : ""}>{row.lost?.text ?? ""}<See of={`what is lost when ${row.title}`} link={row.lost?.link} /></td>
    </tr>
  );
}

function Advice({ step, isFirst, titles }: { step: Step; isFirst: boolean; titles: Map<string, string> }) {
  const began = step.allPower ? "Against a power loss of all brokers" : isFirst ? "Most effective change" : "Next";
  return (
    <li>
      {began}: <strong>{step.key}={step.value}</strong> {step.where}
      <ul>
        {step.effects.map((e) => (
          <li key={e.trouble + e.what}>
            when {titles.get(e.trouble)}, {e.what === "lost" ? e.what : `no ${e.what}`}: {e.after}, instead of {e.before}
          </li>
        ))}
        {step.latency && <li>{step.latency}</li>}
      </ul>
    </li>
  );
}

function Answer({ report }: { report: Report }) {
  const steps = report.advice?.steps ?? [];
  const titles = new Map(report.troubles.map((row) => [row.trouble, row.title]));
  return (
    <>
      <p>Model: Apache Kafka, with its defaults. The command <code>lockstep verdict</code> models Lockstep.</p>
      <p>{report.configuration}</p>
      <p><small>Election rule: {report.electionRule} (<code>unclean.recovery.rule</code>)</small></p>
      {report.otherTiming && <p><small>{report.otherTiming.text}</small></p>}
      <div class="scroll">
        <table>
          <thead><tr><th scope="col">Failure</th><th scope="col">No writes for</th><th scope="col">No reads for</th><th scope="col">Acknowledged records lost</th></tr></thead>
          <tbody>{report.troubles.map((row) => <Line key={row.trouble} row={row} />)}</tbody>
        </table>
      </div>
      <ul class="advice">{steps.map((s, i) => <Advice key={s.key} step={s} isFirst={i === 0} titles={titles} />)}</ul>
      <p class="note">Modelled: {report.settings.map((s) => `${s.key}=${s.value} (${s.from})`).join(", ")}</p>
      {report.notes?.map((n) => <p class="note" key={n}>{n}</p>)}
      {report.notModelled?.length ? <p class="note">Not modelled: {report.notModelled.join(", ")}</p> : null}
    </>
  );
}

function Form() {
  return (
    <form onSubmit={submit}>
      <label>Your server.properties
        <textarea rows={6} spellcheck={false} value={pasted.value} onInput={(e) => { pasted.value = e.currentTarget.value; }} />
      </label>
      <p class="note">Or several files, a producer's too. The files stay in your browser.</p>
      <label>Files <input type="file" multiple onChange={(e) => { void choose(e.currentTarget); }} /></label>
      <label>Brokers <input name="brokers" type="number" min="0" placeholder="from file" /></label>
      <label>Racks <input name="racks" type="number" min="0" placeholder="from file" /></label>
      <label>Producer acks{" "}
        <select name="acks">
          <option value="">from the producer's file</option><option value="all">acks=all</option><option value="1">acks=1</option><option value="0">acks=0</option>
        </select>
      </label>
      <button type="submit">Get the verdict</button>
      {isAsking.value && <button type="button" onClick={stop}>Stop</button>}
    </form>
  );
}

export function Verdict() {
  if (!canPlay.value) return null;
  const p = progress.value;
  return (
    <details class="verdict">
      <summary>Check your own configuration</summary>
      <Form />
      {mistake.value && <p class="bad" role="alert">{mistake.value}</p>}
      {isAsking.value && <p role="status">{p ? `${String(p.done)} runs of at least ${String(p.known)} are done.` : "Starting the first runs…"}</p>}
      {p && <Answer report={p.report} />}
    </details>
  );
}
