// An engine asks the simulator in a worker, one question at a time. What takes too long can be stopped: the worker ends.

import source from "../out/worker.txt";
import { startIn } from "./programs.ts";
import { hasRule } from "./rule.ts";
import type { Simulator } from "./simulator.ts";
import type { Answer, ProgramName, Question } from "./worker.ts";

const script = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));

/** After this time a question has no answer, in ms: a link may ask for anything. */
const longest = 120_000;

export class Engine implements Simulator {
  readonly #withInterpreter: boolean;
  #worker: Worker | null = null;
  #started = new Set<ProgramName>(); // in that worker
  #end: (() => void) | null = null; // of the question that is under way
  #turn = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** Without the option, an engine starts the interpreter when a schedule has a rule. */
  constructor({ withInterpreter = false } = {}) {
    this.#withInterpreter = withInterpreter;
  }

  ask<T>(name: string, ...args: unknown[]): Promise<T | null> {
    const turn = this.#turn;
    const answer = this.#last.then(() => (turn === this.#turn ? this.#put<T>(name, args) : null));
    this.#last = answer.catch(() => null);
    return answer;
  }

  /** The worker, once the programs that a question needs run in it. */
  async #prepared(args: unknown[]): Promise<Worker> {
    const interprets = this.#withInterpreter
      || args.some((a) => typeof a === "string" && hasRule(a));
    const needed: ProgramName[] = interprets ? ["simulator", "interpreter"] : ["simulator"];
    const worker = this.#worker ??= new Worker(script);
    for (const name of needed.filter((n) => !this.#started.has(n))) {
      await startIn(worker, name);
      this.#started.add(name);
    }
    return worker;
  }

  #discard(): void {
    this.#worker?.terminate();
    this.#worker = null;
    this.#started.clear();
  }

  async #put<T>(name: string, args: unknown[]): Promise<T | null> {
    const turn = this.#turn;
    const worker = await this.#prepared(args);
    if (turn !== this.#turn) return null;
    return new Promise((resolve, reject) => {
      this.#end = () => {
        clearTimeout(timer);
        this.#discard();
        this.#end = null;
        resolve(null);
      };
      const timer = setTimeout(() => {
        reject(new Error("The run took more than two minutes, and was stopped."));
        this.#end?.();
      }, longest);
      worker.onmessage = ({ data }: MessageEvent<Answer>) => {
        clearTimeout(timer);
        this.#end = null;
        if ("hasCrashed" in data) this.#discard();
        if ("error" in data) reject(new Error(data.error));
        else if ("json" in data) resolve(JSON.parse(new TextDecoder().decode(data.json)) as T);
      };
      worker.postMessage({ name, args } satisfies Question);
    });
  }

  stop(): void {
    this.#turn++;
    this.#end?.();
  }

  /** Stops, and gives the worker's memory back. */
  close(): void {
    this.stop();
    this.#last = this.#last.then(() => { this.#discard(); }); // a program may still be starting
  }
}
