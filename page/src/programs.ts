// Starts the WebAssembly programs in workers. Each is fetched once, when a worker first needs it.

import { fromSeptets } from "./septets.ts";
import type { Answer, Program, ProgramName, Question } from "./worker.ts";

/** A program is a file next to the page, or an element of a page that is one file. */
async function load(name: ProgramName): Promise<Program> {
  const inside = document.getElementById(name)?.textContent;
  if (inside) return { packed: fromSeptets(inside) };
  const response = await fetch(`${name}.zst`).catch(() => null);
  if (!response?.ok) {
    throw new Error(`The ${name} could not be loaded. Check the connection, and try again.`);
  }
  return { packed: new Uint8Array(await response.arrayBuffer()) };
}

const programs: Partial<Record<ProgramName, Promise<Program>>> = {};

/** Gives a worker a program, and waits until it runs. After a failure it is fetched again. */
export async function startIn(worker: Worker, name: ProgramName): Promise<void> {
  try {
    const question: Question = { start: name, program: await (programs[name] ??= load(name)) };
    const answer = await new Promise<Answer>((resolve) => {
      worker.onmessage = ({ data }: MessageEvent<Answer>) => { resolve(data); };
      worker.postMessage(question);
    });
    if ("error" in answer) throw new Error(answer.error);
    if ("compiled" in answer) programs[name] = Promise.resolve(answer);
  } catch (e) {
    programs[name] = undefined;
    throw e;
  }
}
