// Partitions the network: the user chooses the nodes and clients of one side.

import { useSignal } from "@preact/signals";
import { Button } from "./button.tsx";
import { isNode, kindOf } from "./hosts.ts";
import { run, strikeWith } from "./state.ts";

/** How long a partition lasts, in seconds: long enough for an election and for clients to follow. */
const lasting = 15;

export function Partition() {
  const chosen = useSignal(["n1", "p0", "c0"]);
  const r = run.value;
  if (!r) return null;
  const hosts = r.recording.hosts.filter((h) => isNode(h.name) || kindOf(h.name))
    .sort((a, b) => a.id - b.id).map((h) => h.name);
  const side = hosts.filter((h) => chosen.value.includes(h));
  const toggle = (host: string): void => {
    chosen.value = side.includes(host) ? side.filter((h) => h !== host) : [...side, host];
  };
  const isValid = side.length > 0 && side.length < hosts.length;
  const split = (): void => {
    strikeWith("split", [`target=${side[0]} side=${side.join(",")}`], lasting);
  };
  return (
    <fieldset class="settings">
      <legend>Network partition</legend>
      <span>On one side:</span>
      {hosts.map((h) => (
        <label key={h}>
          <input type="checkbox" checked={side.includes(h)} onChange={() => { toggle(h); }} />
          {" "}{r.name(h)}
        </label>
      ))}
      <Button idle={!isValid} onClick={split}>Partition the network for {lasting}&nbsp;s</Button>
      {!isValid && <span class="count">Each side needs at least one node or client.</span>}
    </fieldset>
  );
}
