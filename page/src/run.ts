// A run is a recording with what the UI derives from it. The comparison shows two at once.

import { computed, type ReadonlySignal } from "@preact/signals";
import { Film, type Cluster } from "./cluster.ts";
import { hostName, kindOf, type ClientKind } from "./hosts.ts";
import {
  happenings, sights, type Happening, type Host, type Recording, type Sight,
} from "./recording.ts";
import { withoutUncommitted } from "./uncommitted.ts";

export class Run {
  readonly recording: Recording;
  readonly events: Happening[];
  readonly seen: Sight[];
  /** The cluster at the moment that the UI shows. */
  readonly cluster: ReadonlySignal<Cluster>;

  constructor(recording: Recording, now: ReadonlySignal<number>) {
    this.recording = recording;
    this.events = withoutUncommitted(recording, happenings(recording));
    this.seen = sights(recording);
    const film = new Film(recording, this.events);
    this.cluster = computed(() => film.at(now.value));
  }

  /** The time to show, in µs: that of the clients, or up to a later violation or wrong call. */
  get span(): number {
    const r = this.recording;
    return r.verdict === "violation" ? r.end : Math.max(r.length, r.rule?.call?.at ?? 0);
  }

  /** Whether a student's code did not compile, so that no node has started. */
  get hasNotBegun(): boolean {
    return this.recording.rule !== undefined && this.recording.messages.length === 0;
  }

  /** The UI's name for a host, given by its id or by its name in schedules. */
  name(host: number | string): string {
    const { hosts } = this.recording;
    const name = typeof host === "string" ? host : hosts.find((h) => h.id === host)?.name;
    return hostName(name ?? "world", hosts);
  }

  /** The clients of one kind. External clients are one host, which counts as a consumer. */
  clients(kind: ClientKind): Host[] {
    return this.recording.hosts
      .filter((h) => kindOf(h.name) === kind || kind === "c" && h.name === "clients")
      .sort((a, b) => a.id - b.id);
  }
}
