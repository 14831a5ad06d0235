// A code editor: a textarea with line numbers, indentation and one marked line.

import { useRef } from "preact/hooks";

const indent = "    ";

/** Types over the selection. Unlike an assignment to value, the browser's undo reverts this. */
function type(area: HTMLTextAreaElement, text: string): void {
  if (document.execCommand(text ? "insertText" : "delete", false, text)) return;
  area.setRangeText(text, area.selectionStart, area.selectionEnd, "end");
  area.dispatchEvent(new Event("input"));
}

const lineStart = (text: string, at: number): number => text.slice(0, at).lastIndexOf("\n") + 1;

/** Indents or outdents the lines that the selection touches. */
function shiftLines(area: HTMLTextAreaElement, isOutward: boolean): void {
  const { value, selectionStart: from, selectionEnd: to } = area;
  const start = lineStart(value, from);
  const end = `${value}\n`.indexOf("\n", Math.max(from, to - 1));
  const before = value.slice(start, end);
  const after = isOutward ? before.replace(/^(\t| {1,4})/gm, "") : before.replace(/^/gm, indent);
  if (after === before) return;
  area.setSelectionRange(start, end);
  type(area, after);
  const cursor = Math.max(start, from + after.length - before.length);
  if (from === to) area.setSelectionRange(cursor, cursor);
  else area.setSelectionRange(start, start + after.length);
}

/** Begins a line with the indentation of the current one, and with more after a colon. */
function breakLine(area: HTMLTextAreaElement): void {
  const line = area.value.slice(lineStart(area.value, area.selectionStart), area.selectionStart);
  type(area, `\n${/^[ \t]*/.exec(line)![0]}${/^[^#]*:\s*$/.test(line) ? indent : ""}`);
}

interface Props {
  code: string;
  /** The line to mark, from 1; 0 marks none. */
  marked: number;
  onEdit: (code: string) => void;
  onSubmit: () => void;
}

const leastRows = 12;

export function Editor({ code, marked, onEdit, onSubmit }: Props) {
  // Tab indents only between a click or a keystroke in the editor and Escape. So a user who moves
  // through the page with Tab passes the editor.
  const tabIndents = useRef(false);
  const onKeyDown = (e: KeyboardEvent & { currentTarget: HTMLTextAreaElement }): void => {
    const area = e.currentTarget;
    if (e.isComposing || e.key === "Shift") return;
    if (e.key !== "Tab") tabIndents.current = e.key !== "Escape";
    const isOwn = e.key === "Enter" || e.key === "Tab" && tabIndents.current && !e.ctrlKey;
    if (!isOwn || e.altKey) return;
    e.preventDefault();
    if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) onSubmit();
    else if (e.key === "Enter") breakLine(area);
    else if (!e.shiftKey && area.selectionStart === area.selectionEnd) type(area, indent);
    else shiftLines(area, e.shiftKey);
  };
  const lines = code.split("\n").length;
  const line = Math.min(marked, lines);
  return (
    <>
      <div class="editor">
        {line > 0 && <div class="marked" data-line={line} style={{ "--line-number": line }} />}
        <pre aria-hidden="true">{Array.from({ length: lines }, (_, i) => i + 1).join("\n")}</pre>
        <textarea aria-label="Your code" aria-describedby="editor-keys" value={code} wrap="off"
          rows={Math.max(leastRows, lines + 1)} spellcheck={false} autocapitalize="off"
          autocomplete="off" autocorrect="off" onKeyDown={onKeyDown}
          onInput={(e) => { onEdit(e.currentTarget.value); }}
          onPointerDown={() => { tabIndents.current = true; }}
          onBlur={() => { tabIndents.current = false; }} />
      </div>
      <p id="editor-keys" class="count keys">
        <kbd>Tab</kbd> indents, <kbd>Esc</kbd> then <kbd>Tab</kbd> leaves the editor,{" "}
        <kbd>Ctrl</kbd>+<kbd>Enter</kbd> attacks
      </p>
    </>
  );
}
