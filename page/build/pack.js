// Packs a WebAssembly module as src/worker.ts unpacks it: node pack.js FROM TO LEVEL
import { readFile, writeFile } from "node:fs/promises";
import { Zstd } from "@hpcc-js/wasm-zstd";
import { encode } from "../src/delta.js";
import { flatten } from "./flatten.js";

const [from, to, level] = process.argv.slice(2);
const zstd = await Zstd.load();
await writeFile(to, zstd.compress(encode(flatten(await readFile(from))), Number(level)));
