// What the fields of a task accept. The page has to be built: `make page`.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

const { outputFiles: [bundle] } = await build({
  entryPoints: [fileURLToPath(new URL("../src/spelling.ts", import.meta.url))],
  bundle: true, format: "esm", write: false, loader: { ".txt": "text" },
});
const { spellingOf } = await import(`data:text/javascript,${encodeURIComponent(bundle.text)}`);
const lessons = JSON.parse(await readFile(new URL("../out/lessons.txt", import.meta.url), "utf8"));

function spelling(lessonNumber, key) {
  const { task } = lessons[lessonNumber - 1];
  return spellingOf(task.settings.find((s) => s.key === key), task.schedule);
}

// A lesson, a key, the value in the schedule, and texts that mean it. null: they are rejected.
const cases = [
  [3, "acks", "-1", ["all", "ALL", " all ", "-1"]],
  [3, "acks", "-1", ["acks=all", "ACKS = all", 'acks: "all"', "acks=all."]],
  [3, "acks", "0", ["0", "acks=0"]],
  [3, "acks", null, ["", " ", "2", "al", "all idempotent=true", "retries=1", "acks="]],
  [3, "idempotent", null, ["true"]], // producer 1 has acks=1
  [10, "idempotent", "true", ["true"]],
  [4, "lag", "1000ms", ["1000", "1s", "1\u00a0s", "1 Second", "1000 ms"]],
  [4, "lag", "500ms", ["replica.lag.time.max.ms=500", "lag=0.5s"]],
  [4, "lag", "90000ms", ["1m30s", "1.5 minutes", "1 min 30 sec"]],
  [4, "lag", "1100ms", ["1.1 s"]],
  [4, "lag", null, ["499", "-1", "1.5", "1,5 s", "600.5 ms", "1 0", "1 MB", "2147483648", "soon"]],
  [5, "min.isr", "1", ["1", "min.insync.replicas=1", "min.isr=1"]],
  [5, "min.isr", null, ["0", "4", "1.0", "all"]],
  [8, "flush.messages", "1", ["1", "flush.messages=1"]],
  [8, "flush.messages", "0", ["never", "0", "9223372036854775807"]],
  [8, "flush.messages", null, ["-1", "1s"]],
  [9, "voters", "9", ["9"]],
  [9, "voters", null, ["1", "10"]], // a fault names the second controller
  [17, "voters", null, ["6"]], // it has five controllers
  [11, "timeout", null, ["0", "16 min"]],
  [12, "version", null, ["0", "3"]],
  [14, "link.delay", "2ms", ["2 ms", "2ms", "2 MS", "2 milliseconds", "link.delay=2ms"]],
  [14, "link.delay", "500µs", ["500 us", "500 µs", "500 microseconds"]],
  [14, "link.delay", null, ["2", "-2 ms"]],
  [15, "replicas", "1,2,3", ["1,2,3", "1, 2, 3", "1 2 3", "1, 2 and 3", "replicas=1,2,3"]],
  [15, "replicas", null, ["1,2", "1,2,2", "1,2,7", "1,2,3,4", "r1,r2,r3", "1,2,3/1,2,3"]],
  [16, "session", null, ["99", "31 min"]],
  [18, "clock.max.skew.ms", "300000", ["300000", "5 minutes", "clock.max.skew.ms=300000"]],
  [18, "clock.max.skew.ms", "0", ["0"]],
];

test("a field reads the spellings of its lesson, and rejects other text", () => {
  for (const [lesson, key, value, texts] of cases) {
    for (const text of texts) {
      assert.equal(spelling(lesson, key).read(text), value, `lesson ${lesson}, ${key}: "${text}"`);
    }
  }
});

test("each field of each task accepts the text that it shows", () => {
  for (const { id, task } of lessons) {
    for (const setting of task.settings) {
      const { read, show = String } = spellingOf(setting, task.schedule);
      assert.equal(show(read(show(setting.value))), show(setting.value), `${id}, ${setting.key}`);
    }
  }
});
