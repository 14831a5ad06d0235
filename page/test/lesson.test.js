// Lessons in a real browser, finished by keyboard only. The page has to be built: `make page`.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { deflateRawSync } from "node:zlib";
import { chromium } from "playwright-core";

const page = new URL("../out/lockstep.html", import.meta.url);
const lessons = JSON.parse(await readFile(new URL("../out/lessons.txt", import.meta.url), "utf8"));
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium", args: ["--no-sandbox"] });
test.after(() => browser.close());

let context;
test.afterEach(() => context?.close());

async function open(fragment = "") {
  await context?.close();
  context = await browser.newContext({ viewport: { width: 1200, height: 900 }, reducedMotion: "reduce" });
  context.setDefaultTimeout(300_000); // a grade can take 12 s, and ten times as long in CI
  const tab = await context.newPage();
  tab.on("pageerror", (e) => { throw e; });
  await tab.goto(page.href + fragment);
  return tab;
}

/** Presses Tab, or Shift and Tab, until something with that name has the focus. */
async function reach(tab, name, key = "Tab") {
  for (let i = 0; i < 150; i++) {
    const is = await tab.evaluate(() => {
      const e = document.activeElement;
      return e?.getAttribute("aria-label") ?? e?.labels?.[0]?.textContent ?? e?.textContent ?? "";
    });
    if (name.test(is.trim())) return;
    await tab.keyboard.press(key);
  }
  assert.fail(`no Tab leads to ${name}`);
}

async function press(tab, name, key = "Enter") {
  await tab.getByText(name).first().waitFor();
  await reach(tab, name);
  await tab.keyboard.press(key);
}

/** Opens a lesson and goes through its steps up to the task, answering all questions. */
async function takeLesson(tab, title, answers) {
  await press(tab, /^Lessons$/);
  await press(tab, title);
  await tab.getByRole("region", { name: "Lesson" }).waitFor();
  const left = [...answers];
  for (let i = 0; i < 10 && await tab.getByText("Your task", { exact: true }).count() === 0; i++) {
    if (left.length > 0 && await tab.getByText(left[0]).count() > 0) {
      await press(tab, left.shift());
      await tab.getByRole("img", { name: "Right", exact: true }).waitFor();
      await isAccessible(tab);
    }
    await press(tab, /^(Next|To your task)$/);
  }
  assert.deepEqual(left, [], "questions that were not asked");
}

/** The accessibility check has no serious finding. */
async function isAccessible(tab) {
  await tab.evaluate(await readFile(new URL("../node_modules/axe-core/axe.min.js", import.meta.url), "utf8"));
  const { violations } = await tab.evaluate(() => window.axe.run(".lesson"));
  const serious = violations.filter((v) => v.impact === "serious" || v.impact === "critical");
  assert.deepEqual(serious.map((v) => `${v.id} ${v.nodes.map((n) => n.html).join(" ")}`), []);
}

async function solved(tab) {
  await tab.getByText("✓ Solved!").waitFor();
  await tab.getByText("Hand in the link in the address bar").waitFor();
}

test("the standby's step has the figures of its run", async () => {
  const tab = await open();
  await press(tab, /^Lessons$/);
  await press(tab, /^One, two or three sites$/);
  for (let i = 0; i < 3; i++) await press(tab, /^Next$/);
  await tab.getByText(/a write of producer 3 after \d\.\d s\./).waitFor();
  await press(tab, /^No\. It lacks those after its last cut\.$/);
  await tab.getByText(/It lacks [1-9] of them/).waitFor();
  await isAccessible(tab);
  await tab.getByRole("region", { name: "Rack r3" }).waitFor();
  assert.equal(await tab.getByText(/Broker \d\d/).count(), 0); // a follower is no broker
});

test("a broker is taken away by keyboard, and the checkers see it", async () => {
  const tab = await open();
  await takeLesson(tab, /^Replication and the ISR$/, [/^The other two replicas still have them\.$/]);
  await reach(tab, /^Moment$/);
  await tab.keyboard.press("Home");
  await tab.keyboard.press("PageUp");
  await tab.keyboard.press("PageUp");
  await tab.keyboard.press("Tab"); // a digit on the tape is not for a broker
  await tab.keyboard.press("1"); // it leads, so this is not yet what the task wants
  await tab.getByText("✗ Not yet.").waitFor();
  await tab.getByText("✗ leaders of orders-0 = 1: it is 2").waitFor();
  await reach(tab, /^Restart the task$/, "Shift+Tab");
  await tab.keyboard.press("Enter");
  await tab.getByText("✗ Not yet.").waitFor({ state: "detached" });
  await reach(tab, /^Moment$/);
  await tab.keyboard.press("Home");
  await tab.keyboard.press("PageUp");
  await tab.keyboard.press("Tab");
  await tab.keyboard.press("3");
  await solved(tab);
});

test("a setting is changed by keyboard, and saves all records", async () => {
  const tab = await open();
  await takeLesson(tab, /^Durability and fsync$/, [/^Only the records that had reached a disk\.$/]);
  await reach(tab, /^topic flush\.messages/);
  await tab.keyboard.press("ControlOrMeta+A");
  await tab.keyboard.type("1");
  await tab.keyboard.press("Enter");
  await solved(tab);
});

test("a list is changed by keyboard, and no record is there twice", async () => {
  const tab = await open();
  await takeLesson(tab, /^Retries and idempotent producers$/, [/^Retry, at the risk/]);
  await reach(tab, /^producer enable\.idempotence/);
  await tab.keyboard.press("ArrowDown");
  await solved(tab);
  const answer = new URL(tab.url()).hash; // it opens as the same task, with the answer
  const again = await open(answer);
  await solved(again);
});

test("a student's link has the lesson of whoever teaches", async () => {
  const cluster = "for 5s\nsettle 1m\ntopic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1048576\nproducer interval=250ms\n";
  const lesson = `lesson: Mine\nschedule:\nseed 1\n${cluster}at 2s:\nSee.\ntask: Have two replicas in sync.\nchange: faults\ngoal: least in sync = 2`;
  const text = `${lesson.replace(/^/gm, "#| ")}\nscenario lesson/mine\nseed 77\n${cluster}`;
  const tab = await open(`#s=${deflateRawSync(text).toString("base64url")}`);
  await tab.getByText("Have two replicas in sync.").waitFor();
  await tab.keyboard.press("1");
  await solved(tab);
});

test("a lesson of one's own says where it is wrong, and opens when it is right", async () => {
  const tab = await open();
  await press(tab, /^Lessons$/);
  const text = "lesson: Mine\nschedule:\nseed 1\nfor 5s\nsettle 1m\ntopic name=orders partitions=1 rf=3 min.isr=2 segment.bytes=1048576\n"
    + "producer interval=250ms\nat 2s:\nlook: writer\nThere are {acked} orders.\n";
  const file = (t) => ({ name: "mine.txt", mimeType: "text/plain", buffer: Buffer.from(t) });
  await tab.getByLabel("Open your own lesson").setInputFiles(file(text.replace("acked", "akced")));
  await tab.getByText('lesson, line 10: {akced}: no run has "akced"').waitFor();
  await tab.getByLabel("Open your own lesson").setInputFiles(file(text));
  await tab.getByText(/^There are \d+ orders\.$/).waitFor();
  assert.match(await tab.locator("style").last().textContent(), /producer/);
});

test("a lesson that points at the group or the metrics shows them with its text", async () => {
  for (const thing of ["group", "meters"]) {
    const stepOf = (l) => l.steps.findIndex((s) => s.look === thing);
    const lesson = lessons.find((l) => stepOf(l) >= 0);
    const tab = await open();
    await tab.getByText("Lessons", { exact: true }).click();
    await tab.getByRole("button", { name: lesson.title }).click();
    for (let i = 0; i < stepOf(lesson); i++) await tab.getByRole("button", { name: "Next" }).click();
    const box = await tab.locator(`[data-thing="${thing}"]`).boundingBox();
    assert.ok(box.y < 600, `${thing} begins at ${box.y} px`);
  }
});

const linkTo = (schedule) => `#s=${deflateRawSync(schedule).toString("base64url")}`;

async function openTask(id) {
  const tab = await open(linkTo(lessons.find((l) => l.id === id).task.schedule));
  await tab.getByText("Your task", { exact: true }).waitFor();
  return tab;
}

/** The field whose label has a name. The label of a list also has the text of its options. */
const field = (tab, name) => tab.locator(".changes label", { hasText: name }).locator("input, select");

async function enter(tab, name, text) {
  const input = field(tab, name);
  if (await input.evaluate((e) => e.tagName) === "SELECT") return input.selectOption(text);
  await input.fill(text);
  return input.press("Enter");
}

/** Waits until a field is marked as invalid, and described by an alert with a text. */
async function rejects(tab, name, text) {
  const alert = tab.locator(".changes").getByRole("alert").filter({ hasText: text });
  await alert.waitFor();
  assert.equal(await field(tab, name).getAttribute("aria-invalid"), "true");
  assert.equal(await field(tab, name).getAttribute("aria-describedby"), await alert.getAttribute("id"));
  return alert;
}

// Each field of each task: its name, its first text, a student's answer, and its text after that.
const tasks = {
  "03-acks": [["acks", "1", "all", "all"], ["enable.idempotence", "false", "true", "true"]],
  "04-high-watermark": [["replica.lag.time.max.ms", "4000", "1000", "1000"]],
  "05-min-insync": [["min.insync.replicas", "2", "min.insync.replicas=1", "1"]],
  "06-partition": [["metadata.max.age.ms", "20000", "1 second", "1000"]],
  "07-unclean": [["unclean.leader.election.enable", "true", "false", "false"], ["min.insync.replicas", "1"]],
  "08-power": [["flush.messages", "never", "flush.messages=1", "1"]],
  "09-controllers": [["voters", "3", " 5 ", "5"]],
  "10-duplicates": [["enable.idempotence", "false", "true", "true"]],
  "11-transactions": [["transaction.timeout.ms", "10000", "1s", "1000"]],
  "12-version-2": [["transaction.version", "1", "2", "2"]],
  "13-cap": [["acks", "all", "acks=1", "1"]],
  "14-pacelc": [["acks", "1"], ["link.delay", "60 ms", "2 ms", "2 ms"]],
  "15-zones": [["replicas", "1,4,2", "1, 2, 3", "1,2,3"]],
  "16-rebalance": [["auto.commit.interval.ms", "5000", "100", "100"], ["session.timeout.ms", "6000", "2 s", "2000"]],
  "17-sites": [
    ["voters", "3", "5", "5"], ["acks", "1", "ACKS=ALL", "all"], ["min.insync.replicas", "2"],
    ["unclean.leader.election.enable", "false"],
  ],
  "18-bad-node": [["clock.max.skew.ms", "0", "300000", "300000"]],
  "19-half-broken": [["broker.fast.failover.enable", "false", "true", "true"]],
};

for (const { id, task } of lessons.filter((l) => l.task.settings.length > 0)) {
  test(`the task of ${id} is solved in its lesson's spelling`, async () => {
    assert.equal(tasks[id].length, task.settings.length);
    const tab = await openTask(id);
    for (const [name, first, answer, shown] of tasks[id]) {
      assert.equal(await field(tab, name).inputValue(), first);
      if (!answer) continue;
      await enter(tab, name, answer);
      assert.equal(await field(tab, name).inputValue(), shown);
    }
    await solved(tab);
  });
}

test("a value that is not allowed gets a message at its field, and no grade", async () => {
  const tab = await openTask("03-acks");
  await tab.setViewportSize({ width: 390, height: 600 });
  await enter(tab, "enable.idempotence", "true");
  await rejects(tab, "enable.idempotence", "Use false, or first set acks to all.");
  assert.equal(await field(tab, "enable.idempotence").inputValue(), "false");
  await enter(tab, "acks", "all");
  await solved(tab);
  const answer = tab.url();
  await enter(tab, "acks", "two");
  const alert = await rejects(tab, "acks", '"two" is not allowed. Use all, 1 or 0.');
  const [box, panel] = [await alert.boundingBox(), await tab.locator(".lesson").boundingBox()];
  assert.ok(box.y + box.height <= panel.y + panel.height, "the message is in view");
  assert.equal(await field(tab, "acks").inputValue(), "two");
  assert.ok(await tab.getByText("✓ Solved!").isHidden());
  assert.equal(tab.url(), answer);
  await isAccessible(tab);
  await enter(tab, "acks", "0"); // turns idempotence off for producer 2
  await tab.getByText("✗ Not yet.").waitFor();
  await enter(tab, "acks", "");
  await rejects(tab, "acks", "An empty value is not allowed.");
  await tab.getByRole("button", { name: "Restart the task" }).click();
  await tab.locator("[aria-invalid=true]").waitFor({ state: "detached" });
  assert.equal(await field(tab, "acks").inputValue(), "1");
});

test("the list of acks solves a task too, and Undo removes the grade", async () => {
  const tab = await openTask("17-sites");
  await enter(tab, "voters", "5");
  await tab.getByRole("combobox", { name: /^acks/ }).selectOption("-1");
  await solved(tab);
  for (let i = 0; i < 2; i++) await tab.getByRole("button", { name: "Undo" }).click();
  assert.equal(await field(tab, "voters").inputValue(), "3");
  assert.equal(await tab.locator(".grade").count(), 0);
});

test("the simulator's error appears at the field of any other setting", async () => {
  const cluster = "for 5s\ntopic name=orders partitions=1 rf=3 min.isr=2\nproducer records=1\n";
  const lesson = `lesson: Mine\nschedule:\n${cluster}at 2s:\nSee.\ntask: Do.\nchange: producer records\ngoal: lost = 0`;
  const tab = await open(linkTo(`${lesson.replace(/^/gm, "#| ")}\nscenario lesson/mine\nseed 1\n${cluster}`));
  await enter(tab, "records", "many");
  await rejects(tab, "records", "Use a whole number.");
  await enter(tab, "records", "0");
  await rejects(tab, "records", "records must be above 0");
  await enter(tab, "records", "2");
  await solved(tab);
});

test("the file alone has no link to the manual", async () => {
  const tab = await openTask("03-acks");
  assert.equal(await tab.getByRole("link", { name: /manual/i }).count(), 0);
});
