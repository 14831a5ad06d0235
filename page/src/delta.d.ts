// delta.js is JavaScript because the build runs it in Node.js, too.

export function encode(module: Uint8Array): Uint8Array;
export function decode(module: Uint8Array): Uint8Array;
