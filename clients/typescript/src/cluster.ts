// A Kafka cluster for a test: it starts in milliseconds, and the test decides what breaks.
//
//   const cluster = await Cluster.start({ topics: ["orders:3"] });
//   const kafka = new Kafka({ brokers: cluster.brokers });
//   …
//   await cluster.kill("leader:orders/0");
//   await cluster.waitForLeader("orders");
//   await cluster.stop();
//
// Any client will do. A Cluster runs the program lockstep: $LOCKSTEP, or the one on the PATH. Nodes are named
// n1, n2 and so on, or by their role: "controller", "leader:orders/0". Under "lockstep test" the cluster has
// the faults of that run.

import { type ChildProcess, spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import type { Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ask } from "./control.js";
import { countFailures, hasFailed, type TestContext } from "./failures.js";
import { findProgram } from "./program.js";
import { type Access, clientConfig, type KafkaJsConfig, kafkaJsConfig, type Mechanism, password } from "./security.js";

export type { KafkaJsConfig, Mechanism, TestContext };

/** The host of all clients, for cut and isolate. */
export const clients = "clients";

export interface Options {
  /** Default: 3. */
  brokers?: number;
  /** "name" or "name:partitions" */
  topics?: string[];
  /** Keys of server.properties. */
  settings?: Record<string, string | number | boolean>;
  seed?: number;
  /** How fast time passes: like the wall clock, N times as fast, or only on advance. */
  time?: "wall" | "manual" | number;
  /** The brokers accept only TLS. */
  tls?: boolean;
  sasl?: Mechanism | Mechanism[];
  /** Names of SASL users, or passwords by name. The super user "admin" always exists. */
  users?: string[] | Record<string, string>;
  /** Rules such as "allow billing read,write topic:orders". */
  acls?: string[];
}

/** Selects the next requests of an API. */
export interface Requests {
  /** Such as "Produce". */
  api: string;
  /** A client id, where a final * matches any rest. Default: all. */
  client?: string;
  /** A topic that the request names. Default: any. */
  topic?: string;
  /** -1: all until heal. Default: one, or all for countRequests. */
  count?: number;
}

export interface Fault extends Partial<Requests> {
  label?: string;
  kind: string;
  target?: string;
  peer?: string;
  size?: number;
  for?: string;
  error?: string;
  applied?: boolean;
  delay?: string;
  hits?: number;
}

export interface Records {
  acknowledged: number;
  lost: number;
  missing: { topic: string; partition: number; offset: number; records: number; acks: string }[];
}

export interface State {
  now: string;
  clock: string;
  wrong?: string;
  controller?: string;
  brokers: { id: number; name: string; address: string; state: string }[];
  topics: { name: string; partitions: { index: number; leader: number; isr: number[]; replicas: number[]; highWatermark: number }[] }[];
  groups: { id: string; state: string; members: number; committed: { topic: string; partition: number; offset: number }[] }[];
  faults: Fault[];
}

/** The line that lockstep serve prints. */
interface Notice {
  brokers: string;
  control: string;
  underTest?: boolean;
  security?: Access;
}

/** Runs body with a fresh cluster, and keeps the recording if body throws. */
export async function withCluster<T>(options: Options, body: (cluster: Cluster) => T | Promise<T>): Promise<T> {
  const cluster = await Cluster.start(options);
  let result: T;
  try {
    result = await body(cluster);
  } catch (failure) {
    await cluster.stop({ passed: false });
    throw failure;
  }
  await cluster.stop();
  return result;
}

export class Cluster {
  /** The address of each broker. */
  readonly brokers: string[];
  /** The address of the control API. */
  readonly control: string;
  private stopped?: Promise<string>;
  private readonly earlierFailures = countFailures();

  private constructor(
    private readonly process: ChildProcess,
    private readonly exited: Promise<unknown>,
    private readonly notice: Notice,
  ) {
    this.brokers = notice.brokers.split(",");
    this.control = notice.control;
  }

  static async start(o: Options = {}): Promise<Cluster> {
    const args = ["serve", "--attached", "--port=0", `--seed=${String(o.seed ?? 1)}`, `--time=${String(o.time ?? "wall")}`];
    if (o.brokers !== undefined) args.push(`--brokers=${String(o.brokers)}`);
    for (const topic of o.topics ?? []) args.push(`--topic=${topic}`);
    for (const [key, value] of Object.entries(o.settings ?? {})) args.push(`--set=${key}=${String(value)}`);
    if (o.tls) args.push("--tls");
    for (const mechanism of [o.sasl ?? []].flat()) args.push(`--sasl=${mechanism}`);
    const users = Array.isArray(o.users) ? o.users : Object.entries(o.users ?? {}).map((user) => user.join(":"));
    for (const user of users) args.push(`--user=${user}`);
    for (const rule of o.acls ?? []) args.push(`--acl=${rule}`);
    const program = findProgram();
    const process = spawn(program, args, { env: globalThis.process.env }); // Jest gives a test a copy
    await once(process, "spawn").catch((why: unknown) => {
      throw new Error(`cannot run ${program}: put lockstep on the PATH, or set $LOCKSTEP to its path`, { cause: why });
    });
    const closed = once(process, "close");
    const exited = once(process, "exit");
    let said = "";
    process.stderr.on("data", (text: Buffer) => { said += text.toString(); });
    for await (const line of createInterface(process.stdout)) {
      // A test that has failed before its stop has nothing more to wait for.
      // The cluster ends with its standard input, that is with this program.
      for (const handle of [process, process.stdin as Socket, process.stdout as Socket, process.stderr as Socket]) handle.unref();
      return new Cluster(process, exited, JSON.parse(line) as Notice);
    }
    await closed;
    throw new Error(said.trim());
  }

  /**
   * Stops the cluster, if it is running, and returns its recording, which "lockstep replay" runs
   * again. If a test has failed since the start, it also keeps the recording in a file. Under
   * node:test that needs the test's context: t.after(() => cluster.stop(t)).
   */
  stop(test?: TestContext): Promise<string> {
    this.stopped ??= this.end(hasFailed(test) || countFailures() > this.earlierFailures);
    return this.stopped;
  }

  private async end(failed: boolean): Promise<string> {
    if (failed) await this.keepRecording();
    this.process.ref();
    try {
      return (await this.ask("POST", "/stop")) as string;
    } catch (why) {
      this.process.kill();
      if (failed) return ""; // the error would hide the test's own
      throw why;
    } finally {
      await this.exited;
    }
  }

  /** A PEM file with the CA to trust; undefined without TLS. */
  get caFile(): string | undefined { return this.notice.security?.caFile; }

  /** The password of a SASL user. */
  password(user: string): string { return password(this.notice.security, user); }

  /** The properties with which clients built on librdkafka connect, by default as the first user. */
  clientConfig(user?: string): Record<string, string> { return clientConfig(this.brokers, this.notice.security, user); }

  /** The same for KafkaJS: new Kafka(cluster.kafkaJsConfig()). */
  kafkaJsConfig(user?: string): KafkaJsConfig { return kafkaJsConfig(this.brokers, this.notice.security, user); }

  /** Saves the run so far after a failure, and names the file on standard error. */
  async keepRecording(): Promise<void> {
    try {
      if (this.notice.underTest) {
        await this.ask("POST", "/failed"); // lockstep test keeps it
        return;
      }
      const file = join(tmpdir(), `lockstep-${randomBytes(6).toString("hex")}.txt`);
      await writeFile(file, await this.recording(), { flag: "wx", mode: 0o600 });
      process.stderr.write(`see what happened in the cluster with: lockstep explain ${file} or lockstep replay ${file}\n`);
    } catch (why) {
      process.stderr.write(`there is no recording: ${String(why)}\n`);
    }
  }

  /** The run so far, which "lockstep replay" runs again. */
  async recording(): Promise<string> { return (await this.ask("GET", "/recording")) as string; }

  /** Sends a request to the control API, which /openapi.json describes. */
  ask(method: string, path: string, body?: unknown): Promise<unknown> {
    return ask(this.control, method, path, body);
  }

  /** Injects any fault of "lockstep faults", and returns the name of the affected host. */
  async strike(fault: Fault): Promise<string> {
    return ((await this.ask("POST", "/faults", fault)) as Fault).target ?? "";
  }

  /** Kills a broker's process. Its written data survives, and heal restarts it. */
  kill(node: string): Promise<string> { return this.strike({ kind: "kill", target: node }); }

  /** Cuts the machine's power: data that was not fsynced is lost. */
  losePower(node: string): Promise<string> { return this.strike({ kind: "power-loss", target: node, size: 1 }); }

  /** Pauses a broker's process until heal. */
  freeze(node: string): Promise<string> { return this.strike({ kind: "pause", target: node }); }

  /** Drops all messages between two hosts until heal. */
  async cut(a: string, b: string): Promise<void> { await this.strike({ kind: "partition", target: a, peer: b }); }

  /** Partitions a host from all others until heal. */
  async isolate(host: string): Promise<void> { await this.strike({ kind: "isolate", target: host }); }

  /**
   * Holds the requests and responses of a client id until heal. A final * matches any rest. Like
   * the other faults of clients and requests, it returns a label for heal and hits.
   */
  stallClient(client: string): Promise<string> { return this.label({ kind: "stall-client", client }); }

  /** Closes the connections of a client id, and each new one, until heal. */
  cutClient(client: string): Promise<string> { return this.label({ kind: "cut-client", client }); }

  /** Like stallClient, but at heal even the requests that the client gave up on arrive. */
  zombieClient(client: string): Promise<string> { return this.label({ kind: "zombie-client", client }); }

  /** Responds with an error such as "NOT_ENOUGH_REPLICAS"; if applied, after the broker handled them. */
  failRequests(requests: Requests, error: string, { applied = false } = {}): Promise<string> {
    return this.label({ ...requests, kind: "fail-request", error, applied });
  }

  /** Makes requests reach the broker late, such as by "5s". */
  delayRequests(requests: Requests, delay: string): Promise<string> {
    return this.label({ ...requests, kind: "delay-request", delay });
  }

  /** Lets the broker apply requests, and closes the connection in place of the response. */
  loseResponses(requests: Requests): Promise<string> { return this.label({ ...requests, kind: "lose-response" }); }

  /** Only counts requests, for hits and waitForHits. */
  countRequests(requests: Requests): Promise<string> { return this.label({ ...requests, kind: "count-requests" }); }

  private async label(fault: Fault): Promise<string> {
    return ((await this.ask("POST", "/faults", fault)) as { label: string }).label;
  }

  /** How many requests a fault has hit, also after its end. */
  async hits(label: string): Promise<number> {
    return ((await this.ask("GET", `/hits?of=${encodeURIComponent(label)}`)) as { hits: number }).hits;
  }

  /** Waits until a fault has hit a number of requests. */
  async waitForHits(label: string, count = 1): Promise<void> {
    await this.ask("POST", "/wait", { for: "hits", fault: label, count });
  }

  /** Ends the faults of a host, a client id or a label, or all faults. */
  async heal(what = ""): Promise<void> { await this.ask("DELETE", `/faults?of=${encodeURIComponent(what)}`); }

  /** Kills a broker and restarts it at once, at the same address. */
  async restart(node: string): Promise<void> { await this.ask("POST", "/restart", { node }); }

  /** Moves the leadership of a partition, such as "orders/0", to another broker. */
  async moveLeader(partition: string): Promise<void> { await this.ask("POST", "/move-leader", { partition }); }

  /** Advances simulated time at once, such as by "30s". Timeouts expire. */
  async advance(duration: string): Promise<void> { await this.ask("POST", "/time", { advance: duration }); }

  /** Moves the wall clocks of all brokers, such as by "168h": records expire. */
  async jump(duration: string): Promise<void> { await this.ask("POST", "/time", { jump: duration }); }

  /** Waits until every broker is ready, every partition has a leader and every ISR is full. */
  async waitUntilWell(): Promise<void> { await this.ask("POST", "/wait", { for: "well" }); }

  /** Waits until a live broker leads a partition, or every partition of a topic. */
  async waitForLeader(of: string): Promise<void> { await this.ask("POST", "/wait", { for: "leader", partition: of }); }

  /** Waits until a consumer group is stable with the given number of members. */
  async waitForGroup(group: string, members: number): Promise<void> {
    await this.ask("POST", "/wait", { for: "group", group, count: members });
  }

  /** Waits until a group has committed at least an offset in a partition such as "orders/0". */
  async waitForCommit(group: string, partition: string, offset: number): Promise<void> {
    await this.ask("POST", "/wait", { for: "committed", group, partition, offset });
  }

  /** The current state of the cluster. */
  async state(): Promise<State> { return (await this.ask("GET", "/state")) as State; }

  /** The records that were acknowledged to clients, and those of them that are lost. */
  async records(): Promise<Records> { return (await this.ask("GET", "/records")) as Records; }
}
