// The Kafka frame behind a message, field by field.

import { useEffect, useRef } from "preact/hooks";
import { close, frame, open, step, type Field, type Frame } from "./traffic.ts";
import { nameOf } from "./state.ts";
import { seconds } from "./format.ts";

function Value({ field }: { field: Field }) {
  return <>{field.value !== undefined && <code>{field.value}</code>}{field.type && <small> {field.type}</small>}</>;
}

function Row({ field }: { field: Field }) {
  const about = field.about && <p>{field.about}</p>;
  if (!field.fields?.length) {
    return <li><b>{field.name}</b> <Value field={field} />{about}</li>;
  }
  return (
    <li>
      <details open>
        <summary><b>{field.name}</b> <Value field={field} /></summary>
        {about}
        <Rows fields={field.fields} />
      </details>
    </li>
  );
}

function Rows({ fields }: { fields: Field[] }) {
  return <ul>{fields.map((f, i) => <Row key={i} field={f} />)}</ul>;
}

function Fields({ frame: f }: { frame: Frame }) {
  return (
    <>
      <details>
        <summary>Header</summary>
        <Rows fields={f.header} />
      </details>
      <h3>{f.name}, version {f.version}</h3>
      <Rows fields={f.body} />
    </>
  );
}

export function FrameView() {
  const dialog = useRef<HTMLDialogElement>(null);
  const m = open.value;
  useEffect(() => {
    if (m && !dialog.current?.open) dialog.current?.showModal();
    if (!m) dialog.current?.close();
  }, [m]);
  const f = frame.value;
  return (
    <dialog ref={dialog} class="frame" aria-labelledby="frame-name" onClose={close}>
      {m && (
        <>
          <h2 id="frame-name">{m.what} <span>{nameOf(m.from)} → {nameOf(m.to)}</span></h2>
          <p class="count">
            sent at {seconds(m.at, 4)}, {m.bytes} bytes, {m.took < 0 ? <b class="bad">never arrived</b> : `arrived ${m.took < 1_000_000 ? `${(m.took / 1000).toFixed(2)} ms` : seconds(m.took)} later`}
          </p>
          <div class="controls">
            <button type="button" onClick={() => { step(-1); }}>Previous message</button>
            <button type="button" onClick={() => { step(1); }}>Next message</button>
            <button type="button" onClick={close}>Close</button>
          </div>
          <div class="fields" tabIndex={0} role="region" aria-label="Fields">
            {f === null && <p>Replaying the run up to this message…</p>}
            {typeof f === "string" && <p class="bad" role="alert">{f}</p>}
            {f !== null && typeof f !== "string" && <Fields frame={f} />}
          </div>
        </>
      )}
    </dialog>
  );
}
