// Opens a file: a report with the recording of a run that is too long for the page, or a schedule to play.

import { signal } from "@preact/signals";
import { act, begin, now, playing, showPacked, showWrongCall, trouble } from "./state.ts";
import { textOf } from "./textfile.ts";

export const isOver = signal(false); // a file is held over the page

/** The recording in a report that lockstep wrote. */
const recordingIn = /<script type="text\/plain" id="recording">([\w+/=]+)<\/script>/;

export async function openFile(file: File): Promise<void> {
  const text = await textOf(file);
  const packed = recordingIn.exec(text)?.[1];
  now.value = 0;
  playing.value = false;
  trouble.value = "";
  if (packed) await showPacked(packed);
  else if (/^cluster /m.test(text)) await act(text).then(showWrongCall);
  else if (text.includes("#s=")) await begin(text); // what a student hands in
  else trouble.value = `${file.name} is not a Lockstep report, a schedule or a link.`;
}

addEventListener("dragover", (e) => { e.preventDefault(); isOver.value = true; });
addEventListener("dragleave", () => { isOver.value = false; });
addEventListener("drop", (e) => {
  e.preventDefault();
  isOver.value = false;
  const file = e.dataTransfer?.files[0];
  if (file) void openFile(file);
});

export function Open() {
  return (
    <label class={`file ${isOver.value ? "over" : ""}`}>
      Open a report or a schedule, or drop it here{" "}
      <input type="file" accept=".html,.txt" onChange={(e) => { const file = e.currentTarget.files?.[0]; if (file) void openFile(file); }} />
    </label>
  );
}
