// Decodes the programs in the single file, as build/programs.go writes them.

/** The bytes of a text that has seven bits in each character. */
export function fromSeptets(text: string): Uint8Array {
  const bytes = new Uint8Array(Math.floor(text.length * 7 / 8));
  for (let i = 0, at = 0, bits = 0, count = 0; i < text.length; i++) {
    bits = bits << 7 | text.charCodeAt(i) & 0x7f;
    count += 7;
    if (count >= 8) {
      count -= 8;
      bytes[at++] = bits >> count;
    }
  }
  return bytes;
}
