// An engine asks the simulator in a worker, one question at a time. What takes too long can be stopped: the worker ends.

import source from "../out/worker.txt";
import type { Simulator } from "./simulator.ts";
import type { Answer, Program, Question } from "./worker.ts";

/** The program: beside the page, or, in a page that is one file, in it. */
async function load(): Promise<Program> {
  const inside = document.getElementById("program")?.textContent;
  const from = inside ? `data:application/zstd;base64,${inside}` : "simulator.zst";
  return { packed: new Uint8Array(await (await fetch(from)).arrayBuffer()) };
}

let program: Promise<Program> | null = null;

/** Gives a worker the program, and waits until it runs. */
async function start(): Promise<Worker> {
  const worker = new Worker(URL.createObjectURL(new Blob([source], { type: "text/javascript" })));
  program ??= load();
  const question: Question = await program;
  return new Promise((resolve, reject) => {
    worker.onmessage = ({ data }: MessageEvent<Answer>) => {
      if ("error" in data) {
        reject(new Error(data.error));
        return;
      }
      if ("compiled" in data) program = Promise.resolve(data);
      resolve(worker);
    };
    worker.postMessage(question);
  });
}

/** After this time a question has no answer, in ms: a link may ask for anything. */
const longest = 120_000;

export class Engine implements Simulator {
  #worker: Promise<Worker> | null = null;
  #end: (() => void) | null = null; // of the question that is under way
  #turn = 0;
  #last: Promise<unknown> = Promise.resolve();

  ask<T>(name: string, ...args: unknown[]): Promise<T | null> {
    const turn = this.#turn;
    const answer = this.#last.then(() => (turn === this.#turn ? this.#put<T>({ name, args }) : null));
    this.#last = answer.catch(() => null);
    return answer;
  }

  async #put<T>(question: Question): Promise<T | null> {
    const turn = this.#turn;
    this.#worker ??= start();
    const worker = await this.#worker;
    if (turn !== this.#turn) return null;
    return new Promise((resolve, reject) => {
      this.#end = () => {
        clearTimeout(timer);
        worker.terminate();
        this.#worker = null;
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
        if ("error" in data) reject(new Error(data.error));
        else if ("json" in data) resolve(JSON.parse(new TextDecoder().decode(data.json)) as T);
      };
      worker.postMessage(question);
    });
  }

  stop(): void {
    this.#turn++;
    this.#end?.();
  }

  /** Stops, and gives the worker's memory back. */
  close(): void {
    this.stop();
    void this.#worker?.then((w) => { w.terminate(); });
    this.#worker = null;
  }
}
