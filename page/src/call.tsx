// The call of a student's rule that went wrong in the run, and the record that was lost.

import { seconds } from "./format.ts";
import type { Argument, Call, PlayedRule } from "./recording.ts";
import { ruleOf } from "./rule.ts";
import { nameOf, recording, schedule, showWrongCall } from "./state.ts";

type Fields = Record<string, unknown>;

const isFields = (value: unknown): value is Fields =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** A value as the student's code would write it. */
function literal(value: unknown): string {
  if (typeof value === "boolean") return value ? "True" : "False";
  if (Array.isArray(value)) return `[${value.map(literal).join(", ")}]`;
  return value === null || value === undefined ? "None" : JSON.stringify(value);
}

interface Row { name: string; fields: Fields }

const isTable = (value: unknown): value is Fields[] =>
  Array.isArray(value) && value.length > 0 && value.every(isFields);

/** One row for each object in a value, named as the student's code reaches it: log.epochs[0]. */
function rowsOf({ name, value }: Argument): Row[] {
  if (isTable(value)) {
    return value.flatMap((v, i) => rowsOf({ name: `${name}[${String(i)}]`, value: v }));
  }
  if (!isFields(value)) return [];
  const all = Object.entries(value);
  return [
    { name, fields: Object.fromEntries(all.filter(([, v]) => !isTable(v))) },
    ...all.flatMap(([key, v]) => rowsOf({ name: `${name}.${key}`, value: v })),
  ];
}

/** The rows of all arguments. Those with the same fields share a table. */
function tablesOf(args: Argument[]): Row[][] {
  const tables = new Map<string, Row[]>();
  for (const row of args.flatMap(rowsOf)) {
    const columns = Object.keys(row.fields).join();
    tables.set(columns, [...tables.get(columns) ?? [], row]);
  }
  return [...tables.values()];
}

function ArgumentTable({ rows }: { rows: Row[] }) {
  const columns = Object.keys(rows[0].fields);
  return (
    <table>
      <thead><tr><td />{columns.map((c) => <th key={c} scope="col">{c}</th>)}</tr></thead>
      <tbody>
        {rows.map(({ name, fields }) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            {columns.map((c) => <td key={c}>{literal(fields[c])}</td>)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Arguments({ args }: { args: Argument[] }) {
  const plain = args.filter((a) => rowsOf(a).length === 0);
  return (
    <div class="scroll arguments" tabIndex={0} role="region" aria-label="Arguments">
      {tablesOf(args).map((rows) => <ArgumentTable key={rows[0].name} rows={rows} />)}
      {plain.map((a) => <p key={a.name}><b>{a.name}</b> = {literal(a.value)}</p>)}
    </div>
  );
}

function Heading({ call }: { call: Call }) {
  const when = call.at < 0 ? "before the clients began" : `at ${seconds(call.at, 3)}`;
  const names = (call.args ?? []).map((a) => a.name).join(", ");
  return (
    <h2>
      ƒ {nameOf(call.host)} called <code>{call.function}({names})</code>{" "}
      <button type="button" title="Move to this moment" onClick={showWrongCall}>{when}</button>
    </h2>
  );
}

function Effects({ rule: { call, lost, code } }: { rule: PlayedRule }) {
  const source = call?.line ? code.split("\n").at(call.line - 1) : undefined;
  return (
    <dl>
      {call?.result && <><dt>Result</dt><dd><code>{call.result}</code></dd></>}
      {source && <><dt>Line {call?.line}</dt><dd><code>{source.trim()}</code></dd></>}
      {call?.printed?.length
        ? <><dt>Printed</dt><dd><pre tabIndex={0}>{call.printed.join("\n")}</pre></dd></>
        : null}
      {lost && (
        <>
          <dt>Lost</dt>
          <dd class="bad" title={lost.text}>
            offset {lost.offset} of {lost.partition}, from epoch {lost.epoch}
          </dd>
        </>
      )}
    </dl>
  );
}

export function WrongCall() {
  const rule = recording.value?.rule;
  if (!rule?.call && !rule?.lost) return null;
  if (rule.code !== ruleOf(schedule.value)?.code) return null; // the next run is under way
  return (
    <section class="call" aria-label="The call that went wrong">
      {rule.call && <><Heading call={rule.call} /><Arguments args={rule.call.args ?? []} /></>}
      <Effects rule={rule} />
    </section>
  );
}
