// The worker asks the production core, compiled to WebAssembly, what a schedule does.

import { decompress } from "fzstd";
import { decode } from "./delta.js";
import "./wasm_exec.js"; // Go's own; the build copies it here

declare const Go: new () => { importObject: WebAssembly.Imports; run(i: WebAssembly.Instance): Promise<void> };
declare const lockstep: Record<string, (...args: unknown[]) => Uint8Array | string | undefined>;

/** The program as it came, or as another worker has compiled it. */
export type Program = { packed: Uint8Array } | { compiled: WebAssembly.Module };

/** The simulator, and the interpreter of students' code, which only labs need. */
export type ProgramName = "simulator" | "interpreter";

/** What the page asks: to start a program, or to call a function of the simulator. */
export type Question = { start: ProgramName; program: Program } | { name: string; args: unknown[] };

/** What it hears: the program once it runs, JSON, or an error. A crashed worker is of no use. */
export type Answer =
  | { compiled: WebAssembly.Module }
  | { json: Uint8Array }
  | { error: string; hasCrashed?: boolean };

function say(answer: Answer, transfer: Transferable[] = []): void {
  postMessage(answer, { transfer });
}

function crash(e: unknown): void {
  say({ error: `The simulator failed: ${String(e)}`, hasCrashed: true });
}

/** The global function that each program calls once it has offered its own. */
const ready = { simulator: "lockstepReady", interpreter: "lockstepInterpreterReady" };

async function start(name: ProgramName, program: Program): Promise<void> {
  const compiled = "compiled" in program
    ? program.compiled
    : await WebAssembly.compile(decode(decompress(program.packed)) as Uint8Array<ArrayBuffer>);
  Object.assign(globalThis, { [ready[name]]: () => { say({ compiled }); } });
  const go = new Go();
  void go.run(await WebAssembly.instantiate(compiled, go.importObject));
}

function answer(name: string, args: unknown[]): void {
  try {
    const result = lockstep[name](...args);
    if (result === undefined) crash("it has exited");
    else if (typeof result === "string") say({ error: result });
    else say({ json: result }, [result.buffer]);
  } catch (e) {
    crash(e);
  }
}

addEventListener("message", ({ data }: MessageEvent<Question>) => {
  if ("name" in data) answer(data.name, data.args);
  else start(data.start, data.program).catch(crash);
});
