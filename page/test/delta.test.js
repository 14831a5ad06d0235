// The delta coding of the simulator. It has to be built: `make page`.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { Zstd } from "@hpcc-js/wasm-zstd";
import { decompress } from "fzstd";
import { flatten } from "../build/flatten.js";
import { decode, encode } from "../src/delta.js";

const built = (name) => readFile(new URL(`../out/${name}`, import.meta.url));

test("the download unpacks to the linker's module, with its data in one segment", async () => {
  for (const name of ["simulator", "interpreter"]) {
    const unpacked = decode(decompress(await built(`${name}.zst`)));
    assert.ok(flatten(await built(`${name}.wasm`)).equals(unpacked), name);
  }
});

// The predictions follow Go's code generator. A new release of Go can make them miss.
test("delta coding saves 12 % of the compressed size", async () => {
  const zstd = await Zstd.load();
  const module = await built("simulator.wasm");
  const plain = zstd.compress(module, 3).length;
  const coded = zstd.compress(encode(flatten(module)), 3).length;
  assert.ok(coded < 0.88 * plain, `${coded} bytes with delta coding, ${plain} without`);
});
