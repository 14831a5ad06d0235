// Go's linker leaves runs of zeros out of a module's data, in up to 100,000 segments. Delta coding
// needs the tables in that data whole, and zstd makes nothing of the zeros.
import { Cursor, DATA } from "../src/delta.js";

/** Returns an equivalent module, whose data is one segment at address 0. */
export function flatten(module) {
  const c = new Cursor(module, false);
  c.at = 8; // the magic number and the version
  while (c.byte() !== DATA) c.at = c.end();
  const sizeAt = c.at, end = c.end();
  const segments = Array.from({ length: c.number() }, () => {
    c.at += 2; // memory 0, i32.const
    const address = c.number();
    c.at++; // end
    const size = c.number();
    c.at += size;
    return { address, bytes: module.subarray(c.at - size, c.at) };
  });
  const last = segments.at(-1);
  const memory = Buffer.alloc(last.address + last.bytes.length);
  for (const { address, bytes } of segments) memory.set(bytes, address);
  const head = [1, 0, 0x41, 0, 0x0b, ...leb128(memory.length)]; // one segment, memory 0, address 0
  const sizes = Buffer.from([...leb128(head.length + memory.length), ...head]);
  return Buffer.concat([module.subarray(0, sizeAt), sizes, memory, module.subarray(end)]);
}

function leb128(n) {
  return n < 0x80 ? [n] : [n & 0x7f | 0x80, ...leb128(n >>> 7)];
}
