// The panel of lessons: what to see at this moment of the run, a question, and a task.

import { useEffect, useRef } from "preact/hooks";
import { at, attempt, beginTask, chosen, close, goTo, grade, inTask, lesson, lessons, loading, open, problem, step, type Step, type Task } from "./lesson-state.ts";
import { LessonLink } from "./manual.tsx";
import { TaskField } from "./task-field.tsx";
import { textOf } from "./textfile.ts";

async function openFile(file: File | undefined): Promise<void> {
  if (file) await open(await textOf(file));
}

/** All lessons, to choose from. */
function Chooser() {
  return (
    <details class="lessons">
      <summary>Lessons</summary>
      <ol>
        {lessons.map(({ id, title }) => <li key={id}><button type="button" onClick={() => { void open(id); }}>{title}</button></li>)}
      </ol>
      <label>Open your own lesson <input type="file" accept=".txt,text/plain" onChange={(e) => { void openFile(e.currentTarget.files?.[0]); }} /></label>
      {loading.value && <p role="status">Running the lesson…</p>}
    </details>
  );
}

function Question({ of }: { of: Step }) {
  return (
    <fieldset>
      <legend>{of.question}</legend>
      {of.answers.map((a, i) => {
        const isChosen = chosen.value.has(i);
        return (
          <div key={i} class="answer">
            <button type="button" aria-pressed={isChosen} onClick={() => { chosen.value = new Set([...chosen.value, i]); }}>{a.text}</button>
            <p role="status">{isChosen && <><b class={a.right ? "good" : "bad"} role="img" aria-label={a.right ? "Right" : "Not right"}>{a.right ? "✓" : "✗"}</b> {a.because}</>}</p>
          </div>
        );
      })}
    </fieldset>
  );
}

function Graded() {
  const g = grade.value;
  if (!g) return <p role="status">{loading.value ? "Checking your run…" : ""}</p>;
  return (
    <div class="grade" role="status">
      <p><strong class={g.passed ? "good" : "bad"}>{g.passed ? "✓ Solved! Hand in the link in the address bar." : "✗ Not yet."}</strong></p>
      <ul>
        {g.goals?.map((goal) => <li key={goal.goal}>{goal.met ? "✓" : "✗"} {goal.goal}: it is {goal.is}</li>)}
        {!g.passed && g.why?.filter((why) => !why.startsWith("the goal")).map((why) => <li key={why}>✗ {why}</li>)}
      </ul>
    </div>
  );
}

function TaskView({ task }: { task: Task }) {
  return (
    <>
      {task.text.map((p) => <p key={p}><strong>{p}</strong></p>)}
      {task.faults && <p>Move to a moment, and inject a fault there.</p>}
      <div class="changes" key={attempt.value}>
        {task.settings.map((s) => <TaskField key={s.verb + s.key} of={s} />)}
      </div>
      <Graded />
      {task.hint && <details><summary>Hint</summary><p>{task.hint}</p></details>}
    </>
  );
}

function Page() {
  const heading = useRef<HTMLHeadingElement>(null);
  const l = lesson.value!;
  const s = step.value;
  useEffect(() => { // what comes next by Tab is what there is to do
    if (at.value === 0 || s?.question || inTask.value) heading.current?.focus();
  }, [l, s]);
  const last = l.steps.length - (l.task ? 0 : 1);
  return (
    <section class={`lesson ${inTask.value ? "task" : "telling"}`} aria-label="Lesson">
      <h2 ref={heading} tabIndex={-1}>{l.title} <span>{inTask.value ? "Your task" : `${String(at.value + 1)} of ${String(l.steps.length)}`}</span></h2>
      {at.value === 0 && <p class="claim">{l.claim}</p>}
      {at.value === 0 && <p><small>{l.rule}</small></p>}
      <div aria-live="polite">{s?.text.map((p) => <p key={p}>{p}</p>)}</div>
      {s?.question && <Question of={s} />}
      {inTask.value && l.task && <TaskView task={l.task} />}
      <div class="controls">
        <button type="button" disabled={at.value === 0} onClick={() => { void goTo(at.value - 1); }}>Back</button>
        {inTask.value
          ? <button type="button" onClick={() => { void beginTask(); }}>Restart the task</button>
          : <button type="button" disabled={at.value >= last} onClick={() => { void goTo(at.value + 1); }}>{at.value === last - 1 && l.task ? "To your task" : "Next"}</button>}
        <button type="button" onClick={close}>Close the lesson</button>
        <LessonLink id={l.id} />
      </div>
    </section>
  );
}

export function Lessons() {
  return (
    <>
      {lesson.value ? <Page /> : <Chooser />}
      {problem.value && <p class="bad" role="alert">{problem.value}</p>}
    </>
  );
}
