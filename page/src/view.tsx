// What one run shows, whether the UI simulates it or only has its recording.

import { Brokers } from "./brokers.tsx";
import { Causes } from "./causes.tsx";
import { Controls } from "./controls.tsx";
import { Blame } from "./curve.tsx";
import { Feed } from "./feed.tsx";
import { FrameView } from "./frame.tsx";
import { Groups } from "./group.tsx";
import { Key } from "./key.tsx";
import { Messages } from "./messages.tsx";
import { Meters } from "./meters.tsx";
import { run } from "./state.ts";
import { Tables } from "./table.tsx";
import { Timeline } from "./tape.tsx";

/** What a lesson points at moves up, so that it is on the screen with the lesson's text. */
interface Props { pointed?: string }

export function Picture({ pointed }: Props) {
  const r = run.value;
  if (r?.hasNotBegun) return <Controls />;
  const timeline = <Timeline runs={r ? [{ label: "", run: r }] : []} />;
  const hasCall = Boolean(r?.recording.rule?.call); // the timeline is then next to that call
  return (
    <>
      {hasCall && timeline}
      {r && pointed === "meters" && <Meters run={r} />}
      {r && pointed === "group" && <Groups run={r} />}
      {r && <><Brokers run={r} /><Key /></>}
      {r && pointed !== "group" && <Groups run={r} />}
      {!hasCall && timeline}
      <Controls />
      <Feed />
    </>
  );
}

export function Details({ pointed }: Props) {
  const r = run.value;
  if (!r || r.hasNotBegun) return null;
  return (
    <>
      <Causes />
      <Blame />
      {pointed !== "meters" && <Meters run={r} />}
      <Messages />
      <Tables run={r} />
      <FrameView />
    </>
  );
}
