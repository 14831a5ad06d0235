// The labs' sample answers in a real browser, compared with the native command.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { fileURLToPath, pathToFileURL } from "node:url";
import { labs, Student } from "./lab-driver.js";

const root = fileURLToPath(new URL("../..", import.meta.url));
const dir = mkdtempSync(join(tmpdir(), "lockstep-"));
test.after(() => rmSync(dir, { recursive: true }));
execFileSync("go", ["build", "-pgo=off", "-o", dir, "./cmd/lockstep"], { cwd: root });

/** The command's output. Its exit code is 1 for a wrong answer. */
const lockstep = (...args) => spawnSync(join(dir, "lockstep"), args, { encoding: "utf8" }).stdout;

const answersOf = (id) => join(root, "internal/lab/testdata", id);

/** The outcome on the screen, in the words with which the names of the answers' files begin. */
async function outcome(student) {
  if (await student.mistake.count() > 0) return "error";
  const [safe, live] = await student.answers();
  if (safe === "✗ no") return "unsafe";
  return live === "✗ no" ? "not-live" : "right";
}

for (const { id } of labs) {
  test(`${id}: each answer has its outcome and the native digest`, async (t) => {
    const s = await Student.at();
    await s.openLab(id);
    for (const name of readdirSync(answersOf(id))) {
      if (name === "classes.star") continue; // it sorts the calls of a rule, and is no answer
      const file = join(answersOf(id), name);
      const began = Date.now();
      await s.attackWithoutRun(readFileSync(file, "utf8"));
      const result = Date.now() - began;
      await s.runIsShown();
      t.diagnostic(`${id}/${name}: result after ${result} ms, run after ${Date.now() - began} ms`);
      const is = await outcome(s);
      assert.ok(name.startsWith(is), `${name} is ${is}`);
      const native = JSON.parse(lockstep("lab", id, file, "--json"));
      if (is === "error") assert.equal(await s.mistake.textContent(), native.message, name);
      else assert.equal(await s.result.locator(".digest").textContent(), native.digest, name);
      if (is === "right") continue;
      const faults = s.schedule.match(/^fault /gm)?.length ?? 0;
      assert.ok(faults === native.faults && faults <= 4, `${name} fails with ${faults} faults`);
      assert.match(await s.tab.locator(".story").textContent(), /violated|mistake/, name);
    }
  });
}

async function reportOf(schedule) {
  writeFileSync(join(dir, "schedule.txt"), schedule);
  lockstep("report", join(dir, "schedule.txt"), "--out", join(dir, "run.html"));
  return Student.at(pathToFileURL(join(dir, "run.html")).href);
}

test("the command grades the address, and its report shows the call", async () => {
  const s = await Student.at();
  await s.openLab("1-commit");
  await s.attack(readFileSync(join(answersOf("1-commit"), "unsafe-majority.star"), "utf8"));
  assert.equal(JSON.parse(lockstep("lab", s.tab.url(), "--json")).digest,
    await s.result.locator(".digest").textContent());
  const reader = await reportOf(s.schedule);
  assert.equal(await reader.call.innerText(), await s.call.innerText());
  await reader.isUsable("report");
});

test("a report shows stale reads", async () => {
  const s = await Student.at();
  await s.click("Compare AP and CP");
  await s.tab.locator(".difference", { hasText: /^AP / }).waitFor();
  await s.isUsable("stale");
  const reader = await reportOf(s.schedule);
  await reader.tab.locator(".row .stale").waitFor();
});
