// Compresses a file with zstd: node pack.js FROM TO
// Level 20 has a window of 32 MiB, the largest that fzstd can decompress.
import { readFile, writeFile } from "node:fs/promises";
import { Zstd } from "@hpcc-js/wasm-zstd";

const [from, to] = process.argv.slice(2);
const zstd = await Zstd.load();
await writeFile(to, zstd.compress(await readFile(from), 20));
