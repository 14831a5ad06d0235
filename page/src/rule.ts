// The line of a schedule that holds a student's code: rule lab=1-commit task=7 code="def\x20…".

import { linesOf } from "./schedule.ts";

export interface Rule {
  lab: string;
  /** Identifies a student in a class. It has 64 bits, more than a number holds exactly. */
  task: string;
  code: string;
}

/** Whether a text has such a line, so that only a worker with the interpreter can run it. */
export const hasRule = (text: string): boolean => /^[ \t]*rule[ \t]+\w+=/m.test(text);

/** The rule of a normalized schedule; null if it has none. */
export function ruleOf(text: string): Rule | null {
  const fields = linesOf(text, "rule").at(-1)?.split(" ");
  if (!fields) return null;
  const value = (key: string): string =>
    fields.findLast((f) => f.startsWith(`${key}=`))?.slice(key.length + 1) ?? "";
  return { lab: value("lab"), task: value("task") || "0", code: unquoted(value("code")) };
}

const controls: Record<string, string | undefined> = {
  a: "\x07", b: "\b", f: "\f", n: "\n", r: "\r", t: "\t", v: "\v",
};

/** A run of escaped bytes, which together are UTF-8; a code point; or one escaped character. */
const escapes = /((?:\\x[\da-fA-F]{2}|\\[0-3][0-7]{2})+)|\\(u[\da-fA-F]{4}|U[\da-fA-F]{8})|\\(.)/g;

/** The text of a Go string literal. The simulator rejects a malformed one; this never fails. */
function unquoted(literal: string): string {
  const decode = (_: string, bytes?: string, point?: string, character = ""): string => {
    if (bytes) {
      const values = bytes.split("\\").slice(1)
        .map((b) => (b.startsWith("x") ? parseInt(b.slice(1), 16) : parseInt(b, 8)));
      return new TextDecoder("utf-8", { ignoreBOM: true }).decode(Uint8Array.from(values));
    }
    if (point) return String.fromCodePoint(Math.min(parseInt(point.slice(1), 16), 0x10ffff));
    return controls[character] ?? character;
  };
  return literal.replace(/^"|"$/g, "").replace(escapes, decode);
}
