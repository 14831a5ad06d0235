// The result of an attack: safe, live and how available, or what each scene of the open lab cost.

import { useEffect, useRef } from "preact/hooks";
import { attack, openRun, type Report, type Scene } from "./attack.ts";
import { count, percent, seconds } from "./format.ts";
import { draft } from "./lab-state.ts";
import { goOn, schedule } from "./state.ts";

function Answer({ to, is, look = "" }: { to: string; is: string; look?: string }) {
  return <div><dt>{to}</dt><dd class={look}>{is}</dd></div>;
}

/** An attack ends with its first failure, so it answers only the question that failed. */
function Answers({ report: r }: { report: Report }) {
  const yesOrNo = (failure: Report["outcome"]): { is: string; look?: string } => {
    if (r.outcome === "passed") return { is: "✓ yes", look: "good" };
    return r.outcome === failure ? { is: "✗ no", look: "bad" } : { is: "not decided" };
  };
  return (
    <dl class="answers">
      <Answer to="Safe" {...yesOrNo("unsafe")} />
      <Answer to="Live" {...yesOrNo("not live")} />
      <Answer to="Available"
        is={r.outcome === "passed" ? percent(r.availability) : "not measured"} />
    </dl>
  );
}

function Costs({ report: r }: { report: Report }) {
  return (
    <dl class="answers">
      <Answer to="Lost" is={count(r.lost, "record")} />
      <Answer to="Without service" is={seconds(r.unavailable)} />
    </dl>
  );
}

/** The scene plays from its start, and the result moves up to make room for it. */
function open(scene: Scene, button: HTMLElement): void {
  button.closest("section")?.scrollIntoView();
  goOn();
  void openRun(scene.schedule);
}

function Scenes({ report }: { report: Report }) {
  if (!report.scenes?.length) return null;
  return (
    <table class="scenes">
      <thead>
        <tr>
          <th scope="col">Scene</th>
          <th scope="col">Lost records</th>
          <th scope="col">Without service</th>
          <th scope="col">Run</th>
        </tr>
      </thead>
      <tbody>
        {report.scenes.map((s) => (
          <tr key={s.schedule} aria-current={s.schedule === schedule.value}>
            <th scope="row">{s.title}</th>
            <td class={s.lost > 0 ? "bad" : ""}>{s.lost}</td>
            <td>{seconds(s.unavailable)}</td>
            <td>
              <button type="button" aria-label={`Open: ${s.title}`}
                onClick={(e) => { open(s, e.currentTarget); }}>Open</button>
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Summary({ report: r }: { report: Report }) {
  const failing = r.schedule;
  return (
    <div>
      {r.outcome !== "measured" && <p role="status">{r.message}</p>}
      {r.scene && <p>{r.scene}</p>}
      <p class="count">
        {count(r.runs, "run")}, digest <span class="digest">{r.digest}</span>.{" "}
        {failing
          ? (
            <button type="button" onClick={() => { void openRun(failing); }}>
              Show the shortest failing run: {r.faults ? count(r.faults, "fault") : "no fault"}
            </button>
          )
          : "Hand in the link in the address bar."}
      </p>
    </div>
  );
}

export function AttackResult() {
  const section = useRef<HTMLElement>(null);
  const a = attack.value;
  const report = a?.state === "done" && a.report?.outcome !== "error" ? a.report : null;
  const isOutdated = a?.rule.code !== draft.value.code;
  useEffect(() => {
    // A student who has continued to type keeps the editor in view.
    if (isOutdated) return;
    section.current?.scrollIntoView({ block: report?.schedule ? "start" : "nearest" });
  }, [report]);
  if (!report) return null;
  return (
    <section ref={section} class="result" aria-label="Result of the attack">
      {report.outcome === "measured" ? <Costs report={report} /> : <Answers report={report} />}
      <Summary report={report} />
      {isOutdated && <p class="count outdated">The code has changed since this attack.</p>}
      <Scenes report={report} />
    </section>
  );
}
