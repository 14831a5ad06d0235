// Translates the settings of a task between the spelling of lessons, which is Kafka's, and that of
// schedules: "min.insync.replicas" and "min.isr", "all" and "-1", "4000" and "4s".

import type { Setting } from "./lesson-state.ts";
import { faults, fieldsOf, linesOf, microseconds, setting } from "./schedule.ts";
import { brokersOf } from "./shape.ts";

/** The values of a setting. */
interface Values {
  /** Completes the sentence "Use …". */
  allowed: string;
  /** The options of a list. A setting without them has a text field. */
  options?: string[];
  /** Returns the schedule's value for a student's text, or null if it is not allowed. */
  read: (typed: string) => string | null;
  /** Returns the text for a schedule's value. The default is the value itself. */
  show?: (value: string) => string;
}

export interface Spelling extends Values { owner: string; name: string }

const maxInt32 = 2 ** 31 - 1;

const acks: Values = {
  allowed: "all, 1 or 0",
  read: (typed) => (/^all$/i.test(typed) ? "-1" : /^(-1|0|1)$/.exec(typed)?.[0] ?? null),
  show: (value) => (value === "-1" ? "all" : value),
};

const flag: Values = { allowed: "true or false", options: ["false", "true"], read: (v) => v };

function idempotence(text: string): Values {
  const waitsForAll = (line: string): boolean => (fieldsOf(line).acks ?? "-1") === "-1";
  if (linesOf(text, "producer").every(waitsForAll)) return flag;
  return {
    ...flag,
    allowed: "false, or first set acks to all",
    read: (typed) => (typed === "false" ? typed : null),
  };
}

function integer(least: number, most: number): Values {
  const [from, to] = [String(least), String(most)];
  const isInRange = (n: number): boolean => n >= least && n <= most;
  return {
    allowed: most === least + 1 ? `${from} or ${to}` : `a whole number from ${from} to ${to}`,
    read: (typed) => (/^\d+$/.test(typed) && isInRange(+typed) ? String(+typed) : null),
  };
}

/** Kafka's default is the largest long, and a schedule's is 0. Both mean never. */
const flushMessages: Values = {
  allowed: "a number of records from 1, or never",
  read: (typed) =>
    (/^(never|9223372036854775807)$/i.test(typed) ? "0" : integer(0, maxInt32).read(typed)),
  show: (value) => (value === "0" ? "never" : value),
};

const unitWords: [RegExp, string][] = [
  [/milliseconds?|msecs?/g, "ms"], [/microseconds?|[uμ]s/g, "µs"], [/seconds?|secs?/g, "s"],
  [/minutes?|mins?/g, "m"], [/hours?/g, "h"],
];

/** Returns a duration such as "1.5 seconds" as Go writes it, or null. */
function goDuration(typed: string): string | null {
  const short = unitWords.reduce((t, [word, unit]) => t.replace(word, unit), typed.toLowerCase());
  return /^((\d+\.?\d*|\.\d+) ?(h|ms|m|s|µs) ?)+$/.test(short) ? short.replaceAll(" ", "") : null;
}

const duration: Values = {
  allowed: "a duration with a unit, such as 5 ms or 1 s",
  read: goDuration,
  show: (value) => value.replace(/^([\d.]+)(\D+)$/, "$1 $2"),
};

const millisOf = (value: string): string => String(Math.round(microseconds(value)) / 1000);

/** A key that ends in ".ms". A schedule has a duration for it, or in a property a number. */
function millis(least: number, most = maxInt32, unit: "ms" | "" = "ms"): Values {
  return {
    allowed: `whole milliseconds from ${String(least)} to ${String(most)}, `
      + "or a duration such as 7 s",
    read: (typed) => {
      const withUnit = goDuration(typed);
      const ms = integer(least, most).read(withUnit ? millisOf(withUnit) : typed);
      return ms && ms + unit;
    },
    show: (value) => (unit ? millisOf(value) : value),
  };
}

function replicas(text: string): Values {
  const broker = integer(1, brokersOf(text));
  const rf = Number(setting(text, "topic", "rf"));
  const partitions = Number(setting(text, "topic", "partitions"));
  const readList = (typed: string): string | null => {
    const ids = typed.split(/,|\band\b| /i).filter(Boolean).map(broker.read);
    const isValid = ids.length === rf && new Set(ids).size === rf && !ids.includes(null);
    return isValid ? ids.join(",") : null;
  };
  return {
    allowed: `${String(rf)} different brokers from 1 to ${String(brokersOf(text))}, with commas`
      + (partitions > 1 ? `, for each of ${String(partitions)} partitions, with slashes` : ""),
    read: (typed) => {
      const lists = typed.split("/").map(readList);
      return lists.length === partitions && !lists.includes(null) ? lists.join("/") : null;
    },
  };
}

/** The simulator's limit. */
const mostVoters = 9;

/** Unless a schedule sets the number of controllers, only voters exist, and faults name some. */
function voters(text: string): Values {
  const controllers = Number(setting(text, "cluster", "controllers"));
  if (controllers > 0) return integer(1, controllers);
  const named = [...faults(text).join(" ").matchAll(/\bn10(\d)\b/g)].map(([, n]) => Number(n));
  return integer(Math.max(1, ...named), mostVoters);
}

/** The brokers' transaction.max.timeout.ms, and their limits for a group's session timeout. */
const maxTransactionMs = 900_000, minSessionMs = 100, maxSessionMs = 1_800_000;

/** The settings that the lessons name, by verb and key, with their limits in a schedule. */
function known(text: string): Record<string, [string, string, Values] | undefined> {
  const fetchWaitMs = Number(millisOf(setting(text, "cluster", "fetch.wait") || "500ms"));
  const rf = Number(setting(text, "topic", "rf"));
  return {
    "producer acks": ["producer", "acks", acks],
    "producer idempotent": ["producer", "enable.idempotence", idempotence(text)],
    "txn timeout": ["producer", "transaction.timeout.ms", millis(1, maxTransactionMs)],
    "group commit": ["consumer", "auto.commit.interval.ms", millis(1)],
    "group session": ["consumer", "session.timeout.ms", millis(minSessionMs, maxSessionMs)],
    "cluster metadata.age": ["client", "metadata.max.age.ms", millis(1)],
    "topic min.isr": ["topic", "min.insync.replicas", integer(1, rf)],
    "topic unclean": ["topic", "unclean.leader.election.enable", flag],
    "topic flush.messages": ["topic", "flush.messages", flushMessages],
    "topic replicas": ["topic", "replicas", replicas(text)],
    "cluster lag": ["broker", "replica.lag.time.max.ms", millis(fetchWaitMs)],
    "property clock.max.skew.ms": ["broker", "clock.max.skew.ms", millis(0, maxInt32, "")],
    "cluster voters": ["cluster", "voters", voters(text)],
    "transactions version": ["cluster", "transaction.version", integer(1, 2)],
  };
}

/** The values of any other setting, judged by its first value. The simulator checks the rest. */
function valuesLike(value: string): Values {
  if (flag.options?.includes(value)) return flag;
  if (goDuration(value)) return duration;
  const [allowed, pattern] = /^-?\d+$/.test(value)
    ? ["a whole number", /^-?\d+$/]
    : ["a value without spaces", /^\S+$/];
  return { allowed, read: (typed) => (pattern.test(typed) ? typed : null) };
}

/** Returns the spelling of a task's setting. text is the current schedule. */
export function spellingOf(s: Setting, text: string): Spelling {
  const [owner, name, values] = known(text)[`${s.verb} ${s.key}`]
    ?? [s.verb === "property" ? "broker" : s.verb, s.key, valuesLike(s.value)];
  const read = (typed: string): string | null => values.read(bare(typed, [name, s.key]));
  return { ...values, owner, name, read };
}

/** Returns the value of a text that may be pasted, such as ` acks = "all". `. */
function bare(typed: string, names: string[]): string {
  const text = typed.replace(/\s+/g, " ").trim().replace(/[.,;]$/, "");
  const pair = /^([\w.]+) ?[=:] ?(.*)$/.exec(text);
  const value = pair && names.includes(pair[1].toLowerCase()) ? pair[2] : text;
  return value.replace(/^["'`](.*)["'`]$/, "$1");
}
