// The cluster as a picture: producers, brokers and consumers, on their sides of a partition.

import type { ComponentChildren, RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Arcs } from "./arcs.tsx";
import { Button } from "./button.tsx";
import { Clients } from "./clients.tsx";
import { Controller, Lane } from "./lanes.tsx";
import type { Run } from "./run.ts";
import { voters } from "./shape.ts";
import { sidesOf, type Side } from "./sides.ts";
import { canPlay, failRack } from "./state.ts";

/** isCompact: half as wide, without messages and without the buttons of each broker. */
interface Props { run: Run; isCompact?: boolean }

function Nodes({ run, isCompact, names }: Props & { names: string[] }) {
  const c = run.cluster.value;
  const controllers = [...c.controllers.values()].filter((n) => names.includes(n.name));
  return (
    <>
      {[...c.brokers.values()].filter((b) => names.includes(b.name))
        .map((b) => <Lane key={b.id} run={run} broker={b} isCompact={isCompact} />)}
      {controllers.length > 0 && (
        <div class="controllers">
          {controllers.map((n) => <Controller key={n.id} run={run} node={n} />)}
        </div>
      )}
    </>
  );
}

function Rack({ rack, names, ...props }: Props & { rack: string; names: string[] }) {
  const c = props.run.cluster.value;
  const all = [...c.brokers.values(), ...c.controllers.values()].filter((n) => n.rack === rack);
  const isDown = all.every((n) => n.state === "down");
  return (
    <section class={`rack ${isDown ? "failed" : ""}`} aria-label={`Rack ${rack}`}>
      <h2>
        Rack {rack} <span>{isDown && "✕ down"}</span>
        {canPlay.value && (
          <Button idle={isDown} label={`Fail rack ${rack}`}
            onClick={() => { failRack(all.map((n) => n.name)); }}>Fail rack</Button>
        )}
      </h2>
      <Nodes {...props} names={names} />
    </section>
  );
}

/** Nodes, grouped by rack if they have one. */
function Racks({ names, ...props }: Props & { names: string[] }) {
  const hosts = props.run.recording.hosts.filter((h) => names.includes(h.name));
  const inRack = (rack: string): string[] =>
    hosts.filter((h) => (h.rack ?? "") === rack).map((h) => h.name);
  return (
    <div class="lanes">
      {[...new Set(hosts.map((h) => h.rack ?? ""))].map((rack) => (rack
        ? <Rack key={rack} {...props} rack={rack} names={inRack(rack)} />
        : <Nodes key="" {...props} names={inRack("")} />))}
    </div>
  );
}

/** Producers on the left of the children, consumers on the right. */
function Between({ run, clients, children }: Props & {
  clients: string[]; children: ComponentChildren;
}) {
  return (
    <div class="between">
      <Clients run={run} kinds={["p", "x"]} names={clients} />
      {children}
      <Clients run={run} kinds={["c", "m"]} names={clients} />
    </div>
  );
}

/** Only the side with a majority of the controllers can elect leaders and change an ISR. */
function quorumOf(run: Run, side: Side): string {
  if (side.nodes.length === 0) return "reaches no broker";
  const all = voters(run.recording.schedule);
  const here = all.filter((v) => side.nodes.includes(v)).length;
  if (all.length === 0) return "";
  const share = `${String(here)} of ${String(all.length)} controllers`;
  return `${share}: ${2 * here > all.length ? "has the quorum" : "no quorum"}`;
}

function SideView({ side, index, ...props }: Props & { side: Side; index: number }) {
  const name = `Side ${String.fromCharCode(65 + index)}`;
  const racks = <Racks {...props} names={side.nodes} />;
  return (
    <>
      {index > 0 && <p class="divide">✂ network partition</p>}
      <section class="side" aria-label={name}>
        <h2>{name} <span>{quorumOf(props.run, side)}</span></h2>
        {side.clients.length > 0 ? <Between {...props} clients={side.clients}>{racks}</Between> : racks}
      </section>
    </>
  );
}

/** A button that moves to another side is a new element; it gets the focus back. */
function useKeptFocus(root: RefObject<HTMLElement | null>, layout: string): void {
  const label = root.current?.contains(document.activeElement)
    ? document.activeElement?.getAttribute("aria-label") : null;
  useLayoutEffect(() => {
    if (!label) return;
    root.current?.querySelector<HTMLElement>(`[aria-label="${CSS.escape(label)}"]`)
      ?.focus({ preventScroll: true });
  }, [layout]);
}

export function Brokers(props: Props) {
  const { run, isCompact } = props;
  const c = run.cluster.value;
  const nodes = [...c.brokers.values(), ...c.controllers.values()].map((n) => n.name);
  const clients = (["p", "x", "c", "m"] as const).flatMap((k) => run.clients(k)).map((h) => h.name);
  const { sides, shared } = sidesOf(nodes, clients, c.troubles);
  const layout = JSON.stringify(sides);
  const root = useRef<HTMLDivElement>(null);
  useKeptFocus(root, layout);
  const isWhole = sides.length <= 1;
  const inner = isWhole ? <Racks {...props} names={nodes} /> : (
    <div class="sides">
      {sides.map((side, i) => <SideView key={i} {...props} side={side} index={i} />)}
      {shared.length > 0 && <p class="count">Clients outside the sides reach both.</p>}
    </div>
  );
  const outer = isWhole ? clients : shared;
  return (
    <div ref={root} class={`cluster ${isCompact ? "compact" : ""}`}>
      {outer.length > 0 ? <Between run={run} clients={outer}>{inner}</Between> : inner}
      {!isCompact && <Arcs layout={layout} />}
    </div>
  );
}
