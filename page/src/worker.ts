// The worker asks the production core, compiled to WebAssembly, what a schedule does.

import { decompress } from "fzstd";
import { decode } from "./delta.js";
import "./wasm_exec.js"; // Go's own; the build copies it here

declare const Go: new () => { importObject: WebAssembly.Imports; run(i: WebAssembly.Instance): Promise<void> };
declare const lockstep: Record<string, (...args: unknown[]) => Uint8Array | string>;

/** The program as it came, or as another worker has compiled it. */
export type Program = { packed: Uint8Array } | { compiled: WebAssembly.Module };

/** What the page asks: the program first, then its functions. */
export type Question = Program | { name: string; args: unknown[] };

/** What it hears: the program once it runs, then JSON, or what is wrong. */
export type Answer = { compiled: WebAssembly.Module } | { json: Uint8Array } | { error: string };

function say(answer: Answer, transfer: Transferable[] = []): void {
  postMessage(answer, { transfer });
}

async function start(program: Program): Promise<void> {
  const compiled = "compiled" in program ? program.compiled : await WebAssembly.compile(decode(decompress(program.packed)) as Uint8Array<ArrayBuffer>);
  Object.assign(globalThis, { lockstepReady: () => { say({ compiled }); } });
  const go = new Go();
  void go.run(await WebAssembly.instantiate(compiled, go.importObject));
}

function answer(name: string, args: unknown[]): void {
  const result = lockstep[name](...args);
  if (typeof result === "string") say({ error: result });
  else say({ json: result }, [result.buffer]);
}

addEventListener("message", ({ data }: MessageEvent<Question>) => {
  if ("name" in data) answer(data.name, data.args);
  else start(data).catch((e: unknown) => { say({ error: String(e) }); });
});
