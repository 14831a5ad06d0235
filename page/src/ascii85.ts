// Decodes the programs in the single file, as build/programs.go writes them.

const firstDigit = "!".charCodeAt(0);

/** The bytes of an Ascii85 text in which "~" stands for "<". */
export function fromAscii85(embedded: string): Uint8Array {
  const text = embedded.replaceAll("~", "<").replaceAll("z", "!!!!!");
  const padding = (5 - text.length % 5) % 5;
  const padded = text + "u".repeat(padding);
  const words = new DataView(new ArrayBuffer(padded.length / 5 * 4));
  for (let i = 0; i < padded.length; i += 5) {
    let word = 0;
    for (let j = i; j < i + 5; j++) word = word * 85 + padded.charCodeAt(j) - firstDigit;
    words.setUint32(i / 5 * 4, word);
  }
  return new Uint8Array(words.buffer, 0, words.byteLength - padding);
}
