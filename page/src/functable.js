// Delta coding for the table by which Go's runtime finds a function's name, lines and stack maps.
//
// The table compresses badly, because most of its numbers are growing offsets.
// runtime/symtab.go and runtime/runtime2.go have its layout.

const HEADER = [0xf1, 0xff, 0xff, 0xff, 0, 0, 1, 8];
const COUNT_AT = 8, TABLE_AT = 64; // in the header

// In the record of a function.
const NAME_AT = 4, PC_TABLES_AT = [16, 20, 24], PC_COUNT_AT = 28, LINE_AT = 36, DATA_COUNT_AT = 43;
const RECORD_SIZE = 44;

/** Marks an offset that is coded as its distance from the highest one before it. */
const RISE = 1 << 30;

/** Codes the table in an image of the program's memory, in place. An image may have no table. */
export function codeFunctions(memory, decoding) {
  const header = findHeader(memory);
  if (header < 0) return;
  const w = new Words(memory, decoding);
  const table = header + w.get(header + TABLE_AT), count = w.get(header + COUNT_AT);
  const pcTables = { highest: 0 }, data = { highest: 0 };
  let next = 0, name = 0, line = 0;
  for (let i = 0; i < count; i++) {
    const entry = w.above(table + 8 * i, i);
    const record = table + w.above(table + 8 * i + 4, next);
    w.above(record, entry);
    name = w.above(record + NAME_AT, name);
    line = w.above(record + LINE_AT, line);
    for (const at of PC_TABLES_AT) w.offset(record + at, pcTables);
    let at = record + RECORD_SIZE;
    for (let n = w.get(record + PC_COUNT_AT); n > 0; n--, at += 4) w.offset(at, pcTables);
    for (let n = memory[record + DATA_COUNT_AT]; n > 0; n--, at += 4) w.offset(at, data);
    next = at - table + 7 & ~7;
  }
}

function findHeader(memory) {
  let at = memory.indexOf(HEADER[0]);
  while (at >= 0 && HEADER.some((byte, i) => memory[at + i] !== byte)) {
    at = memory.indexOf(HEADER[0], at + 1);
  }
  return at;
}

/** Numbers of 32 bits. */
class Words {
  constructor(memory, decoding) {
    this.view = new DataView(memory.buffer, memory.byteOffset, memory.length);
    this.decoding = decoding;
  }

  get(at) {
    return this.view.getInt32(at, true);
  }

  /** Codes a number as its distance above base, and returns the original number. */
  above(at, base) {
    const value = this.get(at);
    this.view.setInt32(at, this.decoding ? value + base : value - base, true);
    return this.decoding ? this.get(at) : value;
  }

  /** Codes an offset into a pool. The linker adds an entry at the pool's end, or shares an old one. */
  offset(at, pool) {
    if (this.get(at) >= (this.decoding ? RISE : pool.highest)) {
      pool.highest = this.above(at, pool.highest - RISE);
    }
  }
}
