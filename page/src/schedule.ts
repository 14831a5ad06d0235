// A schedule is text, one line for each thing that decides the run. All that is done by hand is a line, too:
// so to go back is to run again, and a link is the text.

import text from "./first.txt";

/** What runs when the page opens: three brokers, a topic, a producer and a consumer. */
export const first = text;

/** What can be done to a broker, with how long it lasts. */
export const strikes = {
  kill: { verb: "Kill", kind: "kill", seconds: 8 },
  power: { verb: "Cut power", kind: "power-loss", seconds: 8 },
  cut: { verb: "Isolate", kind: "isolate-from-nodes", seconds: 8 }, // clients still reach it
  freeze: { verb: "Pause", kind: "pause", seconds: 8 },
} as const;

export type Strike = keyof typeof strikes;

/** Adds a fault at a time, in seconds; what it strikes is written as in a schedule: "target=n1". */
export function withFault(text: string, kind: string, whom: string, at: number, seconds: number): string {
  let number = faults(text).length + 1;
  while (text.includes(`label=hand/${String(number)} `)) number++;
  return `${withoutEnd(text).trimEnd()}\nfault label=hand/${String(number)} kind=${kind} at=${at.toFixed(2)}s for=${String(seconds)}s ${whom}\n`;
}

/** Whether the schedule is the task of a lesson, in which a student may change only some things. */
export const isTask = (text: string): boolean => /^scenario lesson\//m.test(text);

/** The schedule in which the simulator injects every power loss, even one that loses data. */
export function unbounded(text: string): string {
  if (/^unbounded true$/m.test(text)) return text;
  return `${mapLines(withoutEnd(text), "unbounded", () => null)}unbounded true\n`;
}

/** Time for what comes of a fault when it has ended, in seconds. */
const aftermath = 10;

/** The schedule, going on for long enough to show what comes of a fault that ends at a time, in seconds. A task keeps its length. */
export function goingOn(text: string, end: number): string {
  const length = microseconds(/^for (\S+)$/m.exec(text)?.[1] ?? "0s") / 1e6;
  return isTask(text) || length >= end + aftermath ? text : text.replace(/^for .*$/m, `for ${String(Math.ceil(end + aftermath))}s`);
}

const hasVerb = (line: string, verb: string): boolean => line.split(" ", 1)[0] === verb;

/** The lines that begin with a verb. */
export function linesOf(text: string, verb: string): string[] {
  return text.split("\n").filter((line) => hasVerb(line, verb));
}

/** Replaces each line that begins with a verb; null removes the line. */
export function mapLines(text: string, verb: string, to: (line: string) => string | null): string {
  return text.split("\n").flatMap((line) => (hasVerb(line, verb) ? to(line) ?? [] : line)).join("\n");
}

/** The text with Unix line ends and single blanks, as the functions here expect it. */
export function normalized(text: string): string {
  return text.split(/\r?\n/)
    .map((line) => (line.startsWith("#") ? line : line.trim().replace(/\s+/g, " "))).join("\n");
}

/** The lines of faults. */
export function faults(text: string): string[] {
  return linesOf(text, "fault");
}

/** Takes the last fault away. */
export function withoutLastFault(text: string): string {
  const lines = withoutEnd(text).split("\n");
  const at = lines.findLastIndex((line) => line.startsWith("fault "));
  return at < 0 ? text : lines.toSpliced(at, 1).join("\n");
}

/** The schedule without the faults that begin after a time, in µs. */
export function upTo(text: string, time: number): string {
  const isLater = (line: string): boolean => line.startsWith("fault ") && microseconds(fieldsOf(line).at ?? "0s") > time;
  return withoutEnd(text).split("\n").filter((line) => !isLater(line)).join("\n");
}

/** The fields of a line, by key. */
export function fieldsOf(line: string): Record<string, string | undefined> {
  return Object.fromEntries(line.split(" ").slice(1).map((f) => f.split("=", 2)));
}

const units: Record<string, number> = { h: 3600e6, m: 60e6, s: 1e6, ms: 1e3, "µs": 1, ns: 1e-3 };

/** A duration as Go writes it: 1m2.5s. */
export function microseconds(duration: string): number {
  return [...duration.matchAll(/([\d.]+)(h|ms|m|s|µs|ns)/g)].reduce((sum, [, n, unit]) => sum + Number(n) * units[unit], 0);
}

/** Whether a key belongs on a line of its verb. Each property has a line of its own. */
const belongsOn = (line: string, key: string): boolean =>
  !hasVerb(line, "property") || key in fieldsOf(line);

/** The value of a key on the first line that begins with a verb; empty if there is none. */
export function setting(text: string, verb: string, key: string): string {
  const line = text.split("\n").find((l) => l.startsWith(`${verb} `) && belongsOn(l, key)) ?? "";
  const field = line.split(" ").find((f) => f.startsWith(`${key}=`)) ?? "";
  return field.slice(key.length + 1);
}

/** Sets a key of a line; an empty value removes the key. */
export function withField(line: string, key: string, value: string): string {
  const fields = line.split(" ").filter((f) => !f.startsWith(`${key}=`));
  return [...fields, ...value ? [`${key}=${value}`] : []].join(" ");
}

/** Changes a key on all lines that begin with a verb. */
export function withSetting(text: string, verb: string, key: string, value: string): string {
  return mapLines(withoutEnd(text), verb, (line) =>
    (belongsOn(line, key) ? withField(line, key, value) : line));
}

/** The digest that a schedule says its run ends with; empty if it says none. */
export function digestOf(text: string): string {
  return /^digest (\w+)$/m.exec(text)?.[1] ?? "";
}

/** The schedule without what it says of an earlier run. */
export function withoutEnd(text: string): string {
  return `${text.split("\n").filter((line) => !/^(build|digest|outcome) /.test(line)).join("\n").trimEnd()}\n`;
}

/** The schedule with the build that ran it and the digest of that run, for a link. */
export function signed(text: string, build: string, digest: string): string {
  return `build ${build}\n${withoutEnd(text)}digest ${digest}\n`;
}

/** The text as the fragment of a link, which the command line reads, too. */
export async function toFragment(text: string): Promise<string> {
  const stream = new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"));
  const bytes = new Uint8Array(await new Response(stream).arrayBuffer());
  const base64 = btoa(Array.from(bytes, (b) => String.fromCharCode(b)).join(""));
  return `#s=${base64.replaceAll("+", "-").replaceAll("/", "_").replace(/=+$/, "")}`;
}

/** A link's text is short; more is no schedule that a person has made. */
const longest = 1 << 20;

/** The text in a fragment; null if it holds none. What chat programs add to a link, such as a full stop, means nothing. */
export async function fromFragment(fragment: string): Promise<string | null> {
  const found = /#s(?:=|%3D)([\w-]+)/i.exec(fragment);
  if (!found) return null;
  const binary = atob(found[1].replaceAll("-", "+").replaceAll("_", "/"));
  const stream = new Blob([Uint8Array.from(binary, (c) => c.charCodeAt(0))]).stream();
  const reader = stream.pipeThrough(new DecompressionStream("deflate-raw")).getReader();
  const parts: Uint8Array[] = [];
  let size = 0;
  for (;;) {
    const { done, value } = await reader.read();
    if (done) break;
    size += value.length;
    if (size > longest) throw new Error("the link holds more than 1 MiB");
    parts.push(value);
  }
  return new Blob(parts as BlobPart[]).text();
}
