// Delta coding for a WebAssembly module from Go's linker, so that zstd finds more repetitions.
//
// Equal Go statements compile to different bytes, because each call holds its own return address and
// each branch its own nesting depth. encode replaces such a number with its difference from a
// prediction, and decode restores it. Both work in place.
//
// A number keeps its length, and no number that steers the walk is replaced. So both directions take
// the same path through any module, and a wrong prediction costs only size.

import { codeFunctions } from "./functable.js";

/** Prepares a module for compression. The result is not valid WebAssembly. */
export function encode(module) {
  walk(new Cursor(module, false));
  return module;
}

/** Restores the module that encode was given. */
export function decode(module) {
  walk(new Cursor(module, true));
  return module;
}

// Section IDs and opcodes, from https://webassembly.github.io/spec/core/binary/.
const ELEMENTS = 9, CODE = 10;
export const DATA = 11;
const BLOCK = 0x02, LOOP = 0x03, IF = 0x04, END = 0x0b, BR = 0x0c, BR_IF = 0x0d, BR_TABLE = 0x0e;
const CALL = 0x10, CALL_INDIRECT = 0x11, LOCAL_GET = 0x20, LOCAL_SET = 0x21, GLOBAL_SET = 0x24;
const FIRST_LOAD = 0x28, LAST_STORE = 0x3e, MEMORY_SIZE = 0x3f, MEMORY_GROW = 0x40;
const I32_CONST = 0x41, I64_CONST = 0x42, F32_CONST = 0x43, F64_CONST = 0x44;
const PREFIX = 0xfc, MEMORY_COPY = 10, MEMORY_FILL = 11;

/** A Go program counter is (FIRST_FUNCTION + the function's index) << 16 | the block in it. */
const FIRST_FUNCTION = 0x1000;

function walk(c) {
  c.at = 8; // the magic number and the version
  while (c.at < c.bytes.length) {
    const id = c.byte();
    const end = c.end();
    if (id === ELEMENTS) elements(c);
    if (id === CODE) for (let i = 0, n = c.number(); i < n; i++) body(c, i);
    if (id === DATA) data(c);
    c.at = end;
  }
}

/** Go's one table lists all functions in order. */
function elements(c) {
  c.at += 3; // one segment, table 0, i32.const
  c.number();
  c.at++; // end
  for (let n = c.number(), last = 0; n > 0; n--) last = c.above(last);
}

/** The build has made one segment of the data. */
function data(c) {
  c.at += 5; // one segment, memory 0, i32.const 0, end
  const end = c.end();
  codeFunctions(c.bytes.subarray(c.at, end), c.decoding);
}

function body(c, index) {
  const end = c.end();
  for (let locals = c.number(); locals > 0; locals--) {
    c.number();
    c.at++; // the type
  }
  let depth = 0;
  let pc = (FIRST_FUNCTION + index) << 16; // the last return address
  let recent = 0; // the last three opcodes
  while (c.at < end) {
    const op = c.byte();
    recent = (recent << 8 | op) & 0xffffff;
    if (op === BLOCK || op === LOOP || op === IF) {
      c.at++; // the type
      depth++;
    } else if (op === END) {
      depth--;
    } else if (op === BR || op === BR_IF) {
      c.below(depth); // nearly all branches go to the function's outermost blocks
    } else if (op === BR_TABLE) {
      for (let n = c.number(), last = 0; n >= 0; n--) last = c.above(last);
    } else if (isReturnAddress(c, recent)) {
      pc = c.above(pc);
    } else if (op === I32_CONST && isJumpTarget(c)) {
      c.above(pc & 0xffff);
    } else {
      skipOperands(c, op);
    }
  }
  c.at = end;
}

/** A call moves the stack pointer, and stores a constant of five bytes there. */
function isReturnAddress(c, recent) {
  return recent === (GLOBAL_SET << 16 | LOCAL_GET << 8 | I64_CONST) && c.afterNumber() === c.at + 5;
}

/** A jump sets local 0 to the next block, and branches to the function's dispatch loop. */
function isJumpTarget(c) {
  const next = c.afterNumber();
  return c.bytes[next] === LOCAL_SET && c.bytes[next + 1] === 0 && c.bytes[next + 2] === BR;
}

function skipOperands(c, op) {
  if (op >= LOCAL_GET && op <= GLOBAL_SET || op === I32_CONST || op === I64_CONST || op === CALL) {
    c.at = c.afterNumber();
  } else if (op >= FIRST_LOAD && op <= LAST_STORE || op === CALL_INDIRECT) {
    c.at = c.afterNumber();
    c.at = c.afterNumber();
  } else if (op === MEMORY_SIZE || op === MEMORY_GROW) {
    c.at++;
  } else if (op === F32_CONST || op === F64_CONST) {
    c.at += op === F32_CONST ? 4 : 8;
  } else if (op === PREFIX) {
    const second = c.number();
    if (second === MEMORY_COPY) c.at += 2;
    if (second === MEMORY_FILL) c.at++;
  }
}

/** A position in a module. Its numbers are LEB128: seven bits a byte, the eighth says "more". */
export class Cursor {
  constructor(bytes, decoding) {
    this.bytes = bytes;
    this.decoding = decoding;
    this.at = 0;
  }

  byte() {
    return this.bytes[this.at++];
  }

  afterNumber() {
    let at = this.at;
    while (this.bytes[at++] & 0x80);
    return at;
  }

  /** Reads the low 32 bits of a number. */
  number() {
    let value = 0;
    for (let shift = 0, more = true; more; shift += 7) {
      const byte = this.byte();
      if (shift < 32) value |= (byte & 0x7f) << shift;
      more = byte >= 0x80;
    }
    return value;
  }

  /** Reads a size, and returns where that many bytes end. */
  end() {
    const size = this.number();
    return this.at + size;
  }

  /** Codes a number as its distance above base, and returns the original number. */
  above(base) {
    const start = this.at;
    const value = this.number();
    this.#replace(start, this.decoding ? value + base : value - base);
    if (!this.decoding) return value;
    this.at = start;
    return this.number();
  }

  /** Codes a number as its distance below base, which is the same step in both directions. */
  below(base) {
    const start = this.at;
    this.#replace(start, base - this.number());
  }

  /** Overwrites the number just read with as many low bits of value as it holds, 32 at most. */
  #replace(start, value) {
    for (let at = start, mask = -1; at < this.at; at++, value >>>= 7, mask >>>= 7) {
      const bits = mask & 0x7f;
      this.bytes[at] = this.bytes[at] & ~bits | value & bits;
    }
  }
}
