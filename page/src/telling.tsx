// The result of the run, at the top of the UI.

import { computed } from "@preact/signals";
import { isComparison } from "./presets.ts";
import { ruleOf } from "./rule.ts";
import { faults } from "./schedule.ts";
import { membersOf } from "./shape.ts";
import { canPlay, run, schedule, trouble } from "./state.ts";
import { story } from "./story.ts";

const told = computed(() => (run.value ? story(run.value) : null));

function Invitation({ played }: { played: string }) {
  if (membersOf(played) > 0) {
    return (
      <>
        The members of a consumer group share the partitions and commit their offsets.{" "}
        {canPlay.value && <strong>Kill a member.</strong>}
      </>
    );
  }
  return (
    <>
      A producer sends records, brokers replicate them, a consumer reads them.{" "}
      {canPlay.value && <strong>Kill a broker.</strong>}
    </>
  );
}

/** The reason without its first cause, for which the UI shows the call that went wrong. */
function RuleFailure({ reason }: { reason: string }) {
  const isMistake = reason.startsWith("rule broken: ");
  const title = isMistake ? "The code has a mistake:" : "A guarantee was violated:";
  const text = reason.replace(/^\w+ broken: /, "").replace(/; first cause: .*/s, "");
  return <><strong class="bad">{title}</strong> {text}</>;
}

function Result() {
  const r = run.value?.recording;
  const s = told.value;
  if (!r || !s) return <>The cluster is starting…</>;
  const isOutdated = faults(schedule.value).length !== faults(r.schedule).length
    || ruleOf(schedule.value)?.code !== ruleOf(r.schedule)?.code;
  if (canPlay.value && (isOutdated || isComparison(schedule.value))) {
    return <>Running the schedule…</>;
  }
  if (r.verdict === "violation" && r.rule) return <RuleFailure reason={r.reason} />;
  if (r.verdict === "violation") {
    return <><strong class="bad">A guarantee was violated.</strong> {r.reason}</>;
  }
  if (r.reason.startsWith("the run was cut short")) {
    return <><strong>Inconclusive:</strong> {r.reason}.</>;
  }
  if (faults(r.schedule).length === 0) return <Invitation played={r.schedule} />;
  if (r.reason.startsWith("no fault")) {
    return <><strong>The fault had no effect.</strong> Try it at another moment.</>;
  }
  return <>{s.clients} <strong class={s.isLoss ? "bad" : "good"}>{s.fate}</strong></>;
}

export function Telling() {
  if (trouble.value) return <p class="story bad" role="alert">{trouble.value}</p>;
  return <p class="story" aria-live="polite"><Result /></p>;
}
