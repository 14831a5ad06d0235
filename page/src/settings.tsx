// The cluster's shape, the settings that decide what a fault costs, and those that would change it.

import { count, seconds } from "./format.ts";
import { isComparison } from "./presets.ts";
import { faults, linesOf, setting, withSetting } from "./schedule.ts";
import {
  brokersOf, racksOf, range, withBrokers, withClients, withMembers, withRacks, withTopics,
} from "./shape.ts";
import { helper } from "./simulator.ts";
import { act, busy, schedule } from "./state.ts";
import { change, search, turns, type Turn } from "./turn.ts";

type Option = [value: string, text: string];

/** A list that also offers the schedule's value, whatever it is. to makes the changed schedule. */
function Choice({ label, value, options, to }: {
  label: string; value: string; options: Option[]; to: (value: string) => string;
}) {
  const all = options.some(([v]) => v === value) ? options : [...options, [value, value]];
  return (
    <label>{label}{" "}
      <select value={value} onChange={(e) => { void act(to(e.currentTarget.value)); }}>
        {all.map(([v, text]) => <option key={v} value={v}>{text}</option>)}
      </select>
    </label>
  );
}

function Amount({ label, value, among, to }: {
  label: string; value: number; among: number[]; to: (n: number) => string;
}) {
  const options = among.map((n): Option => [String(n), n === 0 ? "none" : String(n)]);
  return <Choice label={label} value={String(value)} options={options} to={(v) => to(Number(v))} />;
}

/** The simulator's limit. */
const mostBrokers = 9;

const topicNumber = (text: string, key: string): number => Number(setting(text, "topic", key));

function Shape({ text }: { text: string }) {
  const brokers = brokersOf(text);
  const hasGroup = linesOf(text, "group").length > 0;
  const members = hasGroup ? Number(setting(text, "group", "members") || 2) : 0;
  return (
    <fieldset class="settings">
      <legend>Cluster and clients</legend>
      <Amount label="Brokers" value={brokers} among={range(mostBrokers, 1)}
        to={(n) => withBrokers(text, n)} />
      <Amount label="Racks" value={racksOf(text)} among={[0, 2, 3].filter((n) => n <= brokers)}
        to={(n) => withRacks(text, n)} />
      <Amount label="Replication factor" value={topicNumber(text, "rf")} among={range(brokers, 1)}
        to={(n) => withTopics(text, "rf", n)} />
      <Amount label="Partitions" value={topicNumber(text, "partitions")} among={range(6, 1)}
        to={(n) => withTopics(text, "partitions", n)} />
      <Amount label="Producers" value={linesOf(text, "producer").length} among={range(3, 1)}
        to={(n) => withClients(text, "producer", n)} />
      <Amount label="Consumers" value={linesOf(text, "consumer").length} among={range(4)}
        to={(n) => withClients(text, "consumer", n)} />
      <Amount label="Group members" value={members} among={range(5)}
        to={(n) => withMembers(text, n)} />
      {hasGroup && (
        <Choice label="group.protocol" value={setting(text, "group", "protocol")}
          options={[["", "classic"], ["consumer", "consumer (KIP-848)"]]}
          to={(v) => withSetting(text, "group", "protocol", v)} />
      )}
    </fieldset>
  );
}

function Other({ turn: t }: { turn: Turn }) {
  return (
    <li>
      <button type="button" onClick={() => { void act(t.schedule); }}>Try {t.name}</button>{" "}
      {t.lost > 0 ? <strong class="bad">{count(t.lost, "record")} lost</strong> : "no record lost"},
      longest wait {seconds(t.wait)}
    </li>
  );
}

function TurnOver() {
  const { tried, found, state } = turns.value;
  if (busy.value || faults(schedule.value).length === 0) return null;
  return (
    <div class="turns" data-thing="turns" aria-live="polite">
      {found.length > 0 && <p>With one setting changed, the same faults have another result:</p>}
      <ul>{found.map((t) => <Other key={t.name} turn={t} />)}</ul>
      {state === "waits" && (
        <button type="button" onClick={() => { void search(true); }}>Try other settings</button>
      )}
      {state === "searches" && (
        <p class="count">
          Trying other settings…{" "}
          <button type="button" onClick={() => { helper.value?.stop(); }}>Stop trying</button>
        </p>
      )}
      {state === "done" && tried > 0 && found.length === 0 && (
        <p>None of {tried} other settings alone changes the result.</p>
      )}
    </div>
  );
}

const acks: Option[] = [
  ["-1", "all: the whole ISR"], ["1", "1: the leader"], ["0", "0: no acknowledgement"],
];

const unclean: Option[] = [["false", "false"], ["true", "true"]];

function Durability({ text }: { text: string }) {
  return (
    <fieldset class="settings" data-thing="settings">
      <legend>Settings</legend>
      <Choice label="acks" value={setting(text, "producer", "acks") || "-1"} options={acks}
        to={(v) => change(text, "producer", "acks", v)} />
      <Amount label="min.insync.replicas" value={topicNumber(text, "min.isr")}
        among={range(topicNumber(text, "rf"), 1)}
        to={(n) => change(text, "topic", "min.isr", String(n))} />
      <Choice label="unclean.leader.election.enable" options={unclean}
        value={setting(text, "topic", "unclean") || "false"}
        to={(v) => change(text, "topic", "unclean", v)} />
      <TurnOver />
    </fieldset>
  );
}

export function Settings() {
  const text = schedule.value;
  return <>{!isComparison(text) && <Durability text={text} />}<Shape text={text} /></>;
}
