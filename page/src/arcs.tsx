// Arcs from lane to lane: the messages of the last moments. A click opens the frame; the list of messages does so by keyboard.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { latest, look } from "./traffic.ts";
import type { Message } from "./recording.ts";
import { now, recording } from "./state.ts";

/** How long a message stays to be seen, in simulated µs: on its way it is for less than one. */
const lasting = 400_000;
const most = 24;

interface Point { x: number; y: number }
interface Place { left: number; right: number; y: number }

/** Where the hosts are on the page. */
function usePlaces(svg: preact.RefObject<SVGSVGElement | null>, layout: string): Map<number, Place> {
  const [places, setPlaces] = useState(new Map<number, Place>());
  useLayoutEffect(() => {
    const all = svg.current!.parentElement!;
    const measure = (): void => {
      const origin = all.getBoundingClientRect();
      setPlaces(new Map([...all.querySelectorAll<HTMLElement>("[data-host]")].map((e) => {
        const box = e.getBoundingClientRect();
        return [Number(e.dataset.host), { left: box.left - origin.left, right: box.right - origin.left, y: box.top - origin.top + Math.min(box.height / 2, 60) }];
      })));
    };
    const observer = new ResizeObserver(measure);
    observer.observe(all);
    measure();
    return () => { observer.disconnect(); };
  }, [recording.value?.hosts, layout]);
  return places;
}

/** As wide as the page may be for clients to stand below the lanes, in pixels: lanes.css has the same. */
const narrow = 760;

/** How far a bow may go from the side: on a phone there is little room beside the lanes. */
const bowOf = (height: number): number => (innerWidth <= narrow ? 12 : 14 + height / 14);

/** From the side of one host to that of the other; between two above each other, a bow beside them. */
function path(a: Place, b: Place, isBack: boolean): string {
  const from: Point = { x: 0, y: a.y };
  const to: Point = { x: 0, y: b.y };
  const shift = isBack ? 7 : -7; // a request and its answer are two arcs
  if (a.right <= b.left) [from.x, to.x] = [a.right, b.left];
  else if (b.right <= a.left) [from.x, to.x] = [a.left, b.right];
  else {
    const closer = Math.abs(a.left - b.left) - Math.abs(a.right - b.right);
    const isLeft = Math.abs(closer) < 1 ? isBack : closer < 0;
    [from.x, to.x] = isLeft ? [a.left, b.left] : [a.right, b.right];
    const side = (isLeft ? Math.min : Math.max)(from.x, to.x);
    const bow = (isLeft ? -1 : 1) * bowOf(Math.abs(to.y - from.y));
    return `M${String(from.x)},${String(from.y)} C${String(side + bow)},${String(from.y)} ${String(side + bow)},${String(to.y)} ${String(to.x)},${String(to.y)}`;
  }
  const middle = (from.x + to.x) / 2;
  return `M${String(from.x)},${String(from.y + shift)} C${String(middle)},${String(from.y + shift)} ${String(middle)},${String(to.y + shift)} ${String(to.x)},${String(to.y + shift)}`;
}

function Arc({ message: m, places }: { message: Message; places: Map<number, Place> }) {
  const a = places.get(m.from);
  const b = places.get(m.to);
  if (!a || !b) return null;
  const line = path(a, b, m.what.includes(" response"));
  const kind = m.took < 0 ? "lost" : m.what.split(" ")[0].toLowerCase();
  return (
    <g class={`arc ${kind}`} style={{ opacity: Math.max(0.2, 1 - (now.value - m.at) / lasting) }} onClick={() => { void look(m); }}>
      <title>{m.what}</title>
      <path class="touch" d={line} />
      <path class="line" d={line} marker-end="url(#arrow)" />
    </g>
  );
}

/** layout changes whenever hosts move to other places. */
export function Arcs({ layout }: { layout: string }) {
  const svg = useRef<SVGSVGElement>(null);
  const places = usePlaces(svg, layout);
  return (
    <svg ref={svg} class="arcs" aria-hidden="true">
      <defs><marker id="arrow" viewBox="0 0 6 6" refX="5" refY="3" markerWidth="5" markerHeight="5" orient="auto"><path d="M0,0 L6,3 L0,6 z" /></marker></defs>
      {latest(most, now.value - lasting).map((m) => <Arc key={`${String(m.from)}/${String(m.to)}/${String(m.number)}`} message={m} places={places} />)}
    </svg>
  );
}
