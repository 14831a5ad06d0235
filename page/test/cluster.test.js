// The comparison, partitions, racks and consumer groups in a real browser. Run `make page` first.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { chromium } from "playwright-core";

const page = new URL("../out/lockstep.html", import.meta.url);
const read = (path) => readFile(new URL(path, import.meta.url), "utf8");
const first = await read("../src/first.txt");
const axe = await read("../node_modules/axe-core/axe.min.js");
const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
});
test.after(() => browser.close());

const laptop = { width: 1366, height: 768 };
const phone = { width: 360, height: 740 };

let context;
let tab;
test.afterEach(() => context?.close());

const linkTo = (schedule) => `#s=${deflateRawSync(schedule).toString("base64url")}`;
const linked = () => inflateRawSync(Buffer.from(tab.url().split("#s=")[1], "base64url")).toString();

async function open(fragment = "", prepare = () => {}) {
  await context?.close();
  context = await browser.newContext({ viewport: laptop, reducedMotion: "reduce" });
  context.setDefaultTimeout(120_000); // CI's machines may be busy
  tab = await context.newPage();
  tab.on("pageerror", (e) => { throw e; });
  await tab.addInitScript(prepare);
  await tab.goto(page.href + fragment);
}

/** Waits for the sentence at the top, and returns its match. */
async function says(pattern) {
  const story = tab.locator(".story", { hasText: pattern });
  return pattern.exec(await story.textContent());
}

/** Does something that changes the schedule, and waits until its run is shown. */
async function changes(action) {
  const before = tab.url();
  await action();
  await tab.waitForFunction((url) =>
    window.location.href !== url || document.querySelector(".story.bad"), before);
  await tab.getByRole("button", { name: "Stop the run" }).waitFor({ state: "detached" });
  assert.deepEqual(await tab.getByRole("alert").allTextContents(), []);
}

const click = (name) => changes(() => tab.getByRole("button", { name, exact: true }).click());
const choose = (label, value) =>
  changes(() => tab.getByRole("combobox", { name: label }).selectOption(String(value)));
const moveTo = (seconds) => tab.getByLabel("Moment").fill(String(Math.round(seconds * 1e6)));
const region = (name, within = tab) => within.getByRole("region", { name, exact: true });
const hostsIn = (where) => where.locator("section[data-host]")
  .evaluateAll((all) => all.map((e) => e.getAttribute("aria-label")));
const cells = (table) => table.locator("tbody tr")
  .evaluateAll((rows) => rows.map((r) => [...r.children].map((c) => c.textContent.trim())));

/** The state has no serious accessibility finding, and is no wider than a laptop or a phone. */
async function isUsable() {
  await tab.evaluate(axe);
  const { violations } = await tab.evaluate(() => window.axe.run({ exclude: [".messages"] }));
  const serious = violations.filter((v) => v.impact === "serious" || v.impact === "critical");
  assert.deepEqual(serious.map((v) => `${v.id} ${v.nodes.map((n) => n.html).join(" ")}`), []);
  for (const size of [phone, laptop]) {
    await tab.setViewportSize(size);
    // The arcs follow the new layout a frame later.
    await tab.waitForFunction(() => document.documentElement.scrollWidth <= window.innerWidth);
  }
}

const tradeOff = new RegExp("^AP keeps Producer 1 writing but loses (\\d+) acknowledged records; "
  + "CP loses no acknowledged record but makes it wait (\\d+\\.\\d\\ss)\\.$");

test("one click shows AP and CP side by side, and the link shows the same", async () => {
  await open();
  await click("Compare AP and CP");
  const [sentence, lost, waited] = await says(tradeOff);
  for (const pane of [region("AP"), region("CP")]) {
    assert.deepEqual(await hostsIn(region("Side A", pane)), ["Producer 1", "Broker 1", "Consumer 1"]);
    assert.deepEqual(await hostsIn(region("Side B", pane)),
      ["Producer 2", "Broker 2", "Broker 3", "Consumer 2"]);
    assert.match(await region("Side A", pane).innerText(), /no quorum[^]*stale leader/);
  }
  const [ap, cp] = await Promise.all((await region("Metrics").all()).map(cells));
  assert.deepEqual([ap[0][1], ap[0][4]], ["100\u00a0%", `${lost} acknowledged records lost`]);
  assert.deepEqual([cp[0][1], cp[0][2], cp[0][4]], ["0\u00a0%", waited, "✓ no record lost"]);
  assert.match(cp[2][4], /stale reads, up to/, "CP does not prevent stale reads");
  assert.match(await tab.locator(".definitions").innerText(), /succeeded within 1\ss/);
  assert.equal(await tab.locator(".track").first().locator(".lost").count(), 1);
  assert.equal(await tab.locator(".track").last().locator(".lost").count(), 0);
  const timeline = await tab.getByLabel("Moment").boundingBox();
  assert.ok(timeline.y + timeline.height < laptop.height, "the timeline is on the first screen");
  await isUsable();

  await open(new URL(tab.url()).hash);
  assert.equal((await says(tradeOff))[0], sentence);
  assert.equal(await tab.getByRole("status").count(), 0, "the digest is the link's");
  await click("Open AP alone");
  const [, acked] = await says(new RegExp(`${lost} of (\\d+) acknowledged records were lost`));
  await moveTo(30);
  const fates = (await tab.locator(".fates summary").innerText()).match(/\d+/g).map(Number);
  assert.equal(fates[2], Number(lost));
  assert.ok(Number(acked) - fates[0] - fates[1] - fates[2] <= 2, `${fates} of ${acked}`);
  await click("Undo");
  await says(tradeOff);
});

test("the timeline shows the stale reads of the consumer next to the isolated leader", async () => {
  const rowsWithStaleReads = () => tab.locator(".row:has(.stale)")
    .evaluateAll((rows) => rows.map((row) => row.previousSibling.textContent));
  await open();
  assert.doesNotMatch(await tab.locator(".legend").innerText(), /stale/);
  await click("Compare AP and CP");
  assert.deepEqual(await rowsWithStaleReads(), ["Consumer 1", "Consumer 1"]);
  assert.match(await tab.locator(".legend").innerText(), /stale reads: fetches succeed/);
  const title = await tab.locator(".row .stale").first().getAttribute("title");
  const [from, to] = title.match(/\d+\.\d/g).map(Number);
  assert.ok(from > 6 && to > from && to <= 20, `${title}; the partition lasts from 5 s to 20 s`);
  await click("Open AP alone");
  assert.deepEqual(await rowsWithStaleReads(), ["Consumer 1"]);
  await moveTo(to - 1);
  assert.match(await region("Consumer 1").innerText(), /stale reads/);
  assert.match(await region("Consumer 2").innerText(), /active/);
  await isUsable();
});

test("a comparison keeps the user's faults, and adds a new fault to both runs", async () => {
  await open(linkTo(`${first}fault label=a kind=isolate at=3s for=2s target=c0\n`));
  await says(/acknowledged/);
  await click("Compare AP and CP");
  await says(/^AP and CP do not differ here: neither loses/);
  await moveTo(12);
  await tab.getByLabel("Add a fault to both runs").selectOption("2");
  await click("Cut power Broker 2");
  await moveTo(13);
  for (const pane of [region("AP"), region("CP")]) {
    assert.match(await region("Broker 2", pane).innerText(), /✕ down/);
  }
});

test("a partition has the chosen sides, and a button keeps the focus when it moves", async () => {
  await open();
  await moveTo(3);
  await tab.getByRole("checkbox", { name: "Consumer" }).uncheck();
  await click("Partition the network for 15\u00a0s");
  await moveTo(17);
  assert.deepEqual(await hostsIn(region("Side A")), ["Producer", "Broker 1"]);
  assert.deepEqual(await hostsIn(region("Side B")), ["Broker 2", "Broker 3", "Consumer"]);
  await tab.getByText("Events, as a table").click();
  const events = await tab.locator("details.table").last().innerText();
  assert.match(events, /fences Broker 1/);
  assert.doesNotMatch(events, /fences Broker [23]/, "Broker 1 had no quorum to commit that");
  await isUsable();
  await moveTo(17.9);
  await tab.getByRole("button", { name: "Kill Broker 2" }).focus();
  await tab.keyboard.press("ArrowRight");
  await tab.keyboard.press("ArrowRight");
  await region("Side A").waitFor({ state: "detached" });
  assert.equal(await tab.locator(":focus").getAttribute("aria-label"), "Kill Broker 2");
});

test("older kinds of partitions are drawn as sides too", async () => {
  const faults = [
    "a kind=isolate-from-nodes at=2s for=2s target=n2",
    "b kind=split at=6s for=2s target=n1 size=3",
    "c kind=isolate at=10s for=2s target=p0",
    "d kind=partition at=14s for=2s target=n1 peer=n2",
  ].map((f) => `fault label=${f}\n`).join("");
  await open(linkTo((first + faults).replaceAll("\n", "\r\n")));
  await says(/acknowledged/);
  for (const [at, side] of [[3, ["Broker 2"]], [7, ["Broker 3"]], [11, ["Producer"]], [15, []]]) {
    await moveTo(at);
    assert.deepEqual(await hostsIn(region("Side B")), side, `at ${at} s`);
  }
  await moveTo(3);
  await tab.getByText("Clients outside the sides reach both.").waitFor();
  await isUsable();
});

test("a change during the page's start stays in force", async () => {
  await open("", () => { // the first recording unpacks only after the change
    const changed = new Promise((resolve) => { window.addEventListener("change", resolve); });
    const { fetch } = window;
    window.fetch = (...args) => changed.then(() => fetch(...args));
  });
  await choose("Brokers", 5);
  await region("Broker 5").waitFor();
  assert.equal(await tab.getByRole("combobox", { name: "Brokers" }).inputValue(), "5");
});

test("a report that opens during a run ends that run", async () => {
  await open("", () => { window.Worker.prototype.postMessage = () => {}; }); // no run ends
  await region("Broker 3").waitFor();
  const report = await tab.locator("#recording").evaluate((e) => e.outerHTML);
  const brokers = tab.getByRole("combobox", { name: "Brokers" });
  const stop = tab.getByRole("button", { name: "Stop the run" });
  await brokers.selectOption("5");
  await stop.waitFor();
  await tab.getByLabel("Open a report")
    .setInputFiles({ name: "report.html", mimeType: "text/html", buffer: Buffer.from(report) });
  await stop.waitFor({ state: "detached" });
  assert.equal(await brokers.inputValue(), "3");
});

test("brokers, racks and the replication factor change, and a rack fails", async () => {
  await open();
  await choose("Brokers", 5);
  await choose("Racks", 2);
  await choose("Replication factor", 4);
  assert.deepEqual(await hostsIn(region("Rack r2")), ["Broker 2", "Broker 4"]);
  assert.equal(await tab.locator(".replica").count(), 4);
  await moveTo(5);
  await click("Fail rack r2");
  await says(/None of \d+ acknowledged records was lost/);
  await moveTo(6);
  assert.deepEqual(await tab.locator(".lane.down h2").allTextContents(),
    ["Broker 2 ✕ down", "Broker 4 ✕ down"]);
  await isUsable();
  await choose("Brokers", 1); // takes along the voters, racks, replicas and faults
  assert.match(linked(), /^topic .*rf=1 min\.isr=1 replicas=1$/m);
  assert.doesNotMatch(linked(), /^fault /m);
});

test("a standby is removed with its rack", async () => {
  const racks = first.replace(/^cluster /m, "cluster racks=3 ");
  await open(linkTo(`${racks}fault label=standby kind=standby for=5s target=n1 rack=r3\n`));
  await says(/acknowledged record/);
  await choose("Racks", 2);
  await region("Rack r3").waitFor({ state: "detached" });
  assert.doesNotMatch(linked(), /standby/);
});

test("a killed member's partition lags until the group has rebalanced", async () => {
  await open();
  await click("Add a consumer group");
  const group = region("Consumer group g0");
  const owners = async () => (await cells(group)).map((row) => row[1]).sort();
  await moveTo(8);
  assert.deepEqual(await owners(), ["Member 1", "Member 2", "Member 3"]);
  await click("Kill Member 1");
  await says(/A partition had no group member for \d\.\d\ss/);
  await moveTo(10.2);
  assert.match(await region("Member 1").innerText(), /✕ down/);
  const [, , committed, end, lag] = (await cells(group)).find((row) => row[1] === "✕ none");
  assert.ok(Number(lag) > 0 && Number(lag) === end - committed, `${end} − ${committed} = ${lag}`);
  const mark = await tab.locator('.mark.rebalance[title*="timed out"]').getAttribute("title");
  await moveTo(parseFloat(mark) + 0.1);
  assert.match(await group.innerText(), /Rebalancing: a member's session timed out/);
  await isUsable();
  for (const protocol of ["generation", "group epoch"]) {
    if (protocol !== "generation") await choose("group.protocol", "consumer");
    await moveTo(15.5);
    assert.deepEqual([...new Set(await owners())], ["Member 2", "Member 3"]);
    assert.match(await group.innerText(), new RegExp(`Stable, ${protocol} \\d`));
    await moveTo(25);
    assert.deepEqual(await owners(), ["Member 1", "Member 2", "Member 3"]);
  }
});

const markup = "<img/src=x/onerror=window.name='run'>";

async function isText() {
  assert.equal(await tab.locator("img").count(), 0);
  assert.equal(await tab.evaluate(() => window.name), "");
}

test("names in a link stay text", async () => {
  const fault = `fault label=${markup} kind=split at=2s for=3s target=n1 side=n1`;
  await open(linkTo(`# compare AP CP\n${first}${fault}\n`));
  await says(/^AP /);
  assert.ok((await tab.locator(".mark.trouble").first().getAttribute("title")).includes(markup));
  await isText();
  await tab.goto(page.href + linkTo(`# compare AP CP\n${first}${fault},${markup}\n`));
  assert.ok((await tab.getByRole("alert").textContent()).includes(`no host "${markup}"`));
  await isText();
});

test("an older recording opens with its own threshold, and its names stay text", async () => {
  const packed = /id="recording">([^<]+)/.exec(await read("../out/index.html"))[1];
  const r = JSON.parse(inflateRawSync(Buffer.from(packed, "base64")));
  delete r.deadline;
  delete r.batches;
  delete r.readers[0].staleReads;
  r.hosts[0].rack = markup;
  r.words = r.words.map((w) => (w === "orders-0" ? markup : w));
  r.schedule += "group members=1\n";
  const text = deflateRawSync(JSON.stringify(r)).toString("base64");
  await open();
  await tab.getByLabel(/^Open a report/).setInputFiles({
    name: "old.html", mimeType: "text/html",
    buffer: Buffer.from(`<script type="text/plain" id="recording">${text}</script>`),
  });
  await region(`Rack ${markup}`).waitFor();
  await moveTo(5);
  assert.equal(await tab.locator(".partition").first().textContent(), markup);
  assert.equal(await tab.locator(".group").count(), 0, "it has no assignments to show");
  assert.equal(await tab.locator(".stale").count(), 0);
  assert.match(await tab.locator(".definitions").innerText(), /succeeded within 5\ss/);
  await isText();
});
