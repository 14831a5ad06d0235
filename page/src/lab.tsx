// The panel of labs: the assignment, the editor, and the attack.

import { useEffect, useRef } from "preact/hooks";
import { attack, startAttack, stopAttack } from "./attack.ts";
import { Button } from "./button.tsx";
import { Editor } from "./editor.tsx";
import { AttackResult } from "./lab-result.tsx";
import {
  closeLab, draft, edit, isOpening, lab, labProblem, labs, openLab, resetToStarter, restoreEarlier,
  rule, type Lab,
} from "./lab-state.ts";
import { Prose } from "./prose.tsx";
import { recording } from "./state.ts";

function Problem() {
  return labProblem.value ? <p class="bad" role="alert">{labProblem.value}</p> : null;
}

export function LabChooser() {
  return (
    <details class="lessons labs">
      <summary>Labs</summary>
      <p>Write one rule of the broker in a few lines, and the simulator attacks it.</p>
      <ol>
        {labs.map((l) => (
          <li key={l.id}>
            <button type="button" onClick={() => { void openLab(l); }}>{l.title}</button>
          </li>
        ))}
      </ol>
      {isOpening.value && <p role="status">Opening the lab…</p>}
      <Problem />
    </details>
  );
}

/** The line of the editor's text that the attack or the run on the screen blames; 0 if none. */
function blamedLine(): number {
  const { code } = draft.value;
  const a = attack.value;
  if (a?.report?.outcome === "error") return a.rule.code === code ? a.report.line ?? 0 : 0;
  // In the open lab a call may lose records, and is no mistake.
  const played = recording.value?.verdict === "violation" ? recording.value.rule : undefined;
  return played?.code === code ? played.call?.line ?? 0 : 0;
}

function Progress() {
  const a = attack.value;
  const r = a?.report;
  if (a?.state === "runs") {
    return (
      <p class="attacking">
        <progress aria-label="Attack" {...r && r.runs < r.of ? { value: r.runs, max: r.of } : {}} />
        {r ? `${String(r.runs)} of ${String(r.of)} runs` : "Starting…"}
      </p>
    );
  }
  if (a?.state === "stopped") return <p role="status">The attack was stopped, with no result.</p>;
  if (r?.outcome !== "error") return null;
  return <p class="bad mistake" role="alert">{r.message}</p>;
}

function Workbench({ of }: { of: Lab }) {
  const { code, attacked, earlier } = draft.value;
  const isAttacking = attack.value?.state === "runs";
  const start = (): void => { void startAttack(); };
  return (
    <div class="workbench">
      <Editor code={code} marked={blamedLine()} onEdit={edit} onSubmit={start} />
      <div class="controls">
        <button type="button" class="primary" onClick={isAttacking ? stopAttack : start}>
          {isAttacking ? "Stop the attack" : "Attack"}
        </button>
        <Button idle={code === of.starter} onClick={resetToStarter}>Reset to the starter</Button>
        {earlier.length > 0 && (
          <button type="button" onClick={restoreEarlier}>Restore earlier code</button>
        )}
      </div>
      <Progress />
      <Problem />
      {code !== attacked && !isAttacking && (
        <p class="count">The address does not have this code until you attack it.</p>
      )}
    </div>
  );
}

export function LabPanel() {
  const heading = useRef<HTMLHeadingElement>(null);
  const l = lab.value;
  useEffect(() => { heading.current?.focus(); }, [l]);
  if (!l) return null;
  const task = rule.value?.task ?? "0";
  return (
    <>
      <section class="lab" aria-label="Lab">
        <div class="head">
          <h2 ref={heading} tabIndex={-1}>
            Lab {labs.indexOf(l) + 1}: {l.title} {task !== "0" && <span>Task {task}</span>}
          </h2>
          <button type="button" onClick={closeLab}>Close the lab</button>
        </div>
        <div class="assignment">
          <Prose text={l.text} />
          {l.hint && <details key={l.id}><summary>Hint</summary><Prose text={l.hint} /></details>}
        </div>
        <Workbench of={l} />
      </section>
      <AttackResult />
    </>
  );
}
