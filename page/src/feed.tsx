// The latest events, as sentences.

import { computed } from "@preact/signals";
import { seconds } from "./format.ts";
import { sentenceOf } from "./sentences.ts";
import { now, run } from "./state.ts";

const told = computed(() => {
  const r = run.value;
  if (!r) return [];
  return r.events.filter((e) => e.at >= 0).map((e) => ({ at: e.at, text: sentenceOf(r, e) }))
    .filter((e) => e.text);
});

const shown = 4;

export function Feed() {
  const latest = told.value.filter((e) => e.at <= now.value).slice(-shown).reverse();
  return (
    <ol class="feed" data-thing="feed" aria-label="The latest events">
      {latest.map((e, i) => <li key={i}><span>{seconds(e.at)}</span> {e.text}</li>)}
    </ol>
  );
}
