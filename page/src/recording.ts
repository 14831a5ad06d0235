// A recording is what the simulator says of a run: page/recording in Go writes it.

export interface Recording {
  build: string;
  schedule: string;
  digest: string;
  verdict: string;
  reason: string;
  length: number; // µs, as all times
  end: number;
  hosts: Host[];
  words: string[];
  events: number[];
  messages: number[];
  leftOut?: number;
  clients: number[];
  fates: number[];
  writers: Writer[] | null;
  readers: Reader[] | null;
  causes?: { at: number; host: string; what: string; why: string }[];
  acked: number[];
  lost: number[] | null;
  deadline?: number; // of availability; older recordings used the request timeout
  batches?: number[]; // for each row of fates, the batch that it is about
  rule?: PlayedRule;
  staleStretches?: { from: number; to: number }[][]; // by consumer
}

/** A student's rule in a run. call and lost are absent unless something went wrong. */
export interface PlayedRule {
  code: string;
  call?: Call;
  lost?: { partition: string; offset: number; epoch: number; text: string };
}

export interface Argument { name: string; value: unknown }

export interface Call {
  at: number;
  host: number | string;
  function: string;
  args: Argument[] | null;
  result: string;
  line?: number;
  printed?: string[] | null;
}

export interface Host { id: number; name: string; isBroker?: boolean; rack?: string }

/** Reads a recording as Go packs it: JSON, deflated, in base64. */
export async function unpack(text: string): Promise<Recording> {
  const packed = await (await fetch(`data:application/octet-stream;base64,${text}`)).blob();
  const json = await new Response(packed.stream().pipeThrough(new DecompressionStream("deflate-raw"))).text();
  return JSON.parse(json) as Recording;
}

/** What a client got, as sim/measure in Go defines it. */
export interface Service { availability: number; unavailable: number }
export interface Writer extends Service { p50: number; p99: number; acked: number; lost: number; duplicates: number; reordered: number }
export interface Reader extends Service { stale: number; staleReads?: number }

/** A row of the table of events. */
export interface Happening {
  at: number;
  kind: string;
  host: number;
  peer: number;
  partition: string;
  offset: number;
  length: number;
  epoch: number;
  note: string;
}

const eventColumns = 9;
const messageColumns = 7;
const clientColumns = 4;

export function happenings(r: Recording): Happening[] {
  const all: Happening[] = [];
  for (let i = 0; i < r.events.length; i += eventColumns) {
    const [at, kind, host, peer, partition, offset, length, epoch, note] = r.events.slice(i, i + eventColumns);
    all.push({ at, kind: r.words[kind], host, peer, partition: r.words[partition], offset, length, epoch, note: r.words[note] });
  }
  return all;
}

/** A frame on its way; took is negative if it never arrived, and number counts those from one host to the other. */
export interface Message { at: number; took: number; from: number; to: number; number: number; what: string; bytes: number }

export function messages(r: Recording): Message[] {
  const all: Message[] = [];
  for (let i = 0; i < r.messages.length; i += messageColumns) {
    const [at, took, from, to, number, what, bytes] = r.messages.slice(i, i + messageColumns);
    all.push({ at, took, from, to, number, what: r.words[what], bytes });
  }
  return all;
}

/** What a client saw: "acked", "read", or the name of an error. */
export interface Sight { at: number; host: number; what: string; records: number }

export function sights(r: Recording): Sight[] {
  const all: Sight[] = [];
  for (let i = 0; i < r.clients.length; i += clientColumns) {
    const [at, host, what, records] = r.clients.slice(i, i + clientColumns);
    all.push({ at, host, what: r.words[what], records });
  }
  return all;
}
