// Runs the files of users/ as their users do.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";

/** Returns the output, and the recordings that the command has left. */
function run(t: TestContext, program: string, args: (directory: string) => string[]) {
  const directory = mkdtempSync(join(tmpdir(), "lockstep-e2e-"));
  t.after(() => { rmSync(directory, { recursive: true }); });
  const env = { ...process.env, TMPDIR: directory, NODE_TEST_CONTEXT: undefined };
  const { status, stdout, stderr } = spawnSync(program, args(directory), { env, encoding: "utf8" });
  assert.equal(status, 1, stdout + stderr);
  const files = readdirSync(directory).filter((name) => /^lockstep-.*\.txt$/.test(name));
  return { output: stdout + stderr, recordings: files.map((name) => join(directory, name)) };
}

for (const [runner, summary, ...args] of [
  ["Jest", "3 failed, 2 passed", "node_modules/jest/bin/jest.js", "--no-colors", "--testTimeout=60000",
    "--transform={}", "--testMatch=**/users/jest.test.cjs"],
  ["Vitest", "3 failed | 2 passed", "node_modules/vitest/vitest.mjs", "run", "--no-color", "--testTimeout=60000",
    "--hookTimeout=60000", "users/vitest"],
  ["node:test", "# pass 2\n# fail 3", "--test", "--test-reporter=tap", "users/node.js"],
]) {
  test(`each failure under ${runner} names one recording`, (t) => {
    const { output, recordings } = run(t, process.execPath, () => args);
    assert.ok(output.includes(summary), output);
    assert.equal(recordings.length, 3, output);
    for (const file of recordings) assert.ok(output.includes(`lockstep replay ${file}`), output);
  });
}

test("a cluster gets the faults of lockstep test", (t) => {
  const { output, recordings } = run(t, process.env.LOCKSTEP ?? "lockstep", (directory) => {
    const faults = join(directory, "a.faults");
    writeFileSync(faults, "at Produce 1 fault kind=fail-request for=1m error=POLICY_VIOLATION\n");
    return ["test", "--tls", `--replay=${faults}`, "--", process.execPath, "users/application.js"];
  });
  assert.match(output, /POLICY_VIOLATION/);
  assert.equal(recordings.length, 1, output);
});
