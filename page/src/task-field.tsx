// The field of one setting that a task lets a student change.

import { useEffect, useId, useRef, useState } from "preact/hooks";
import type { Setting } from "./lesson-state.ts";
import { linesOf, setting } from "./schedule.ts";
import { spellingOf } from "./spelling.ts";
import { act, schedule, trouble } from "./state.ts";
import { change } from "./turn.ts";

/** Input that is not in the schedule. It lasts while the field's basis stays the same. */
interface Draft { typed: string; basis: string; isRejected: boolean }

interface Entry { currentTarget: { value: string } }

const plainText = { spellcheck: false, autocapitalize: "off", autocomplete: "off" } as const;

function Rejection({ id, text }: { id: string; text: string }) {
  const element = useRef<HTMLParagraphElement>(null);
  useEffect(() => { // the task's panel scrolls on a small screen
    if (text) element.current?.scrollIntoView({ block: "nearest" });
  }, [text]);
  return <p ref={element} id={id} class="bad" role="alert">{text}</p>;
}

function rejection(typed: string, allowed: string): string {
  const value = typed.trim() ? `"${typed.trim()}"` : "An empty value";
  return `✗ ${value} is not allowed. Use ${allowed}.`;
}

export function TaskField({ of }: { of: Setting }) {
  const id = useId();
  const text = schedule.value;
  const { owner, name, allowed, options, read, show } = spellingOf(of, text);
  const value = setting(text, of.verb, of.key) || of.value;
  const shown = show?.(value) ?? value;
  const basis = options ? text : value; // another setting can make a list's option valid
  const [draft, setDraft] = useState<Draft | null>(null);
  if (draft && draft.basis !== basis) setDraft(null);
  const [applied, setApplied] = useState(""); // the schedule that this field made last

  const edit = ({ currentTarget: { value: typed } }: Entry): void => {
    setDraft({ typed, basis, isRejected: false });
  };
  const apply = ({ currentTarget: { value: typed } }: Entry): void => {
    const to = read(typed);
    setDraft(to === null ? { typed, basis, isRejected: true } : null);
    if (to === null) return;
    void act(change(schedule.value, of.verb, of.key, to));
    setApplied(schedule.value);
  };
  const failure = applied === text && trouble.value ? `✗ ${trouble.value}` : "";
  const problem = draft?.isRejected ? rejection(draft.typed, allowed) : failure;
  const common = { "aria-invalid": problem !== "", "aria-describedby": id, onChange: apply };
  const isShared = of.verb !== "property" && linesOf(text, of.verb).length > 1;
  const control = options
    ? <select {...common} value={shown}>{options.map((o) => <option key={o}>{o}</option>)}</select>
    : <input {...common} {...plainText} value={draft?.typed ?? shown} size={8} onInput={edit} />;
  return (
    <div>
      <label>{owner} {name}{isShared && ` (of every ${owner})`} {control}</label>
      <Rejection id={id} text={problem} />
    </div>
  );
}
