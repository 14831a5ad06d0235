// The page in a real browser. It has to be built: `make page`.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtemp, readFile, rm, stat, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { pathToFileURL } from "node:url";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { chromium } from "playwright-core";

const page = new URL("../out/lockstep.html", import.meta.url);
const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium" });
test.after(() => browser.close());

let context;
test.afterEach(() => context?.close());

async function open(fragment = "", options = {}) {
  await context?.close();
  context = await browser.newContext({ viewport: { width: 1200, height: 900 }, ...options });
  context.setDefaultTimeout(120_000); // CI's machines may be busy
  const tab = await context.newPage();
  tab.on("pageerror", (e) => { throw e; });
  await tab.goto(page.href + fragment);
  await says(tab, /Kill a broker|acknowledged/);
  return tab;
}

async function says(tab, words) {
  await tab.waitForFunction((w) => new RegExp(w).test(document.querySelector(".story")?.textContent ?? ""), words.source, { timeout: 120_000 });
  return tab.textContent(".story");
}

async function moveTo(tab, seconds) {
  await tab.getByLabel("Moment").fill(String(seconds * 1e6));
}

test("a key works on the slider, and a link has its fault before the run ends", async () => {
  const tab = await open();
  await tab.getByRole("button", { name: "Copy link" }).waitFor();
  await moveTo(tab, 5);
  const link = await tab.getByLabel("Moment").evaluate((slider) => new Promise((resolve) => {
    window.navigator.clipboard.writeText = resolve;
    slider.dispatchEvent(new window.KeyboardEvent("keydown", { key: "2", bubbles: true }));
    [...document.querySelectorAll("button")].find((b) => b.textContent === "Copy link").click();
  }));
  const text = inflateRawSync(Buffer.from(link.split("#s=")[1], "base64url")).toString();
  assert.match(text, /^fault .*target=n2/m);
});

test("killing the leader costs time, and no record", async () => {
  const tab = await open();
  await moveTo(tab, 5);
  await tab.getByRole("button", { name: /^Kill Broker/ }).and(tab.locator(".leader button")).click();
  const story = await says(tab, /acknowledged/);
  assert.match(story, /The producer waited \d+\.\d\ss, from [45]\.\d\ss on\./);
  assert.match(story, /None of \d+ acknowledged records was lost\./);
  const [, waited] = /The producer waited (\d+\.\d\ss)/.exec(story);
  assert.equal(await tab.getByRole("row", { name: /^Producer/ }).locator("td").nth(1).textContent(), waited, "the story and the measures say the same");
  await moveTo(tab, 30);
  assert.match(await tab.getByRole("list", { name: "The latest events" }).innerText(), /ISR of orders-0: 1, 2, 3/);
  assert.equal(await tab.locator(".mark.crash").count(), 1);
  assert.equal(await tab.locator(".mark.election").count(), 1);
  assert.equal(await tab.locator(".leader").count(), 1);
});

test("keys do what buttons do, and Undo takes it back", async () => {
  const tab = await open();
  await moveTo(tab, 3);
  await tab.locator("h1").click();
  await tab.keyboard.press("2");
  await says(tab, /acknowledged/);
  await tab.getByRole("button", { name: "Undo" }).click();
  await says(tab, /Kill a broker/);
});

test("who does not wait for the others loses what a leader wrote alone, and one setting would turn that over", async () => {
  const tab = await open();
  await tab.getByLabel(/^acks/).selectOption("1");
  await moveTo(tab, 5);
  await tab.locator(".leader").getByRole("button", { name: /^Isolate/ }).click();
  const [, lost] = /(\d+) of \d+ acknowledged records were lost\./.exec(await says(tab, /acknowledged/));
  await moveTo(tab, 30);
  assert.match(await tab.locator(".fates").innerText(), new RegExp(`✕ ${lost} lost`));
  await tab.getByRole("button", { name: "Try acks=all" }).click();
  await says(tab, /None of \d+ acknowledged records was lost\./);
});

test("a broker that is killed when the run is over is missed, too", async () => {
  const tab = await open();
  await moveTo(tab, 30);
  await tab.locator(".leader button").first().click();
  assert.match(await says(tab, /acknowledged/), /The producer waited \d+\.\d\ss, from (29|30)\.\d\ss on\./);
});

test("another future begins at an earlier moment, and all can be undone", async () => {
  const tab = await open();
  const crashes = (n) => tab.waitForFunction((n) => document.querySelectorAll(".mark.crash").length === n, n);
  await moveTo(tab, 15);
  await tab.getByRole("button", { name: "Kill Broker 2" }).click();
  await crashes(1);
  await moveTo(tab, 5);
  await tab.getByRole("button", { name: "Remove later faults" }).click();
  await crashes(0);
  await tab.getByLabel(/^acks/).selectOption("1");
  await tab.keyboard.press("Escape");
  await tab.getByRole("button", { name: "Undo" }).click();
  await tab.waitForFunction(() => document.querySelector(".settings select").value === "-1");
  await tab.getByRole("button", { name: "Undo" }).click();
  await crashes(1);
});

test("a link can be cut one way", async () => {
  const tab = await open();
  await moveTo(tab, 5);
  await tab.getByText("Cut a single link").click();
  await tab.getByLabel("both ways").uncheck();
  await tab.getByRole("button", { name: "Cut Broker 2 → Broker 1" }).click();
  await says(tab, /acknowledged/);
  await moveTo(tab, 6);
  await tab.getByRole("button", { name: "Broker 2 → Broker 1 is cut" }).waitFor();
  assert.equal(await tab.getByRole("button", { name: "Cut Broker 1 → Broker 2" }).count(), 1);
});

test("the frame behind a message opens by keyboard, field by field", async () => {
  const tab = await open();
  await moveTo(tab, 5);
  await tab.getByRole("button", { name: "Produce v9 request" }).first().focus();
  await tab.keyboard.press("Enter");
  const fields = tab.getByRole("region", { name: "Fields" });
  await fields.getByText("baseSequence").waitFor();
  const text = await fields.innerText();
  assert.match(text, /Acks -1 int16/);
  assert.match(text, /Name "orders" string/);
  assert.match(text, /baseSequence \d+ int32/);
  await tab.keyboard.press("Escape");
  assert.equal(await tab.getByRole("dialog").count(), 0);
});

test("a run that takes too long can be stopped", async () => {
  const tab = await open();
  const endless = (await readFile(new URL("../src/first.txt", import.meta.url), "utf8")).replace("for 30s", "for 2000s");
  const packed = deflateRawSync(endless).toString("base64url");
  await tab.goto(`${page.href}#s=${packed}`);
  await tab.getByRole("button", { name: "Stop the run" }).click();
  await says(tab, /The run was stopped\./);
  await tab.getByRole("button", { name: "Start over" }).click();
  await says(tab, /Kill a broker/);
});

test("a link of another build is told", async () => {
  const first = await readFile(new URL("../src/first.txt", import.meta.url), "utf8");
  const packed = deflateRawSync(`build lockstep-0\n${first}digest 0123456789abcdef\n`).toString("base64url");
  const tab = await open(`#s=${packed}`);
  assert.match(await tab.getByRole("status").textContent(), /made by lockstep-0, .* the run differs/);
});

test("a link shows the same run", async () => {
  const tab = await open();
  await moveTo(tab, 5);
  await tab.getByRole("button", { name: "Cut power Broker 1" }).click();
  const story = await says(tab, /acknowledged/);
  const link = new URL(tab.url()).hash;
  const again = await open(link);
  assert.equal(await says(again, /acknowledged/), story);
  assert.equal(await again.getByRole("status").count(), 0);
});

test("a report that a job wrote opens by itself, and in the page", async () => {
  const dir = await mkdtemp(join(tmpdir(), "lockstep-"));
  const report = join(dir, "run.html");
  const schedule = join(dir, "schedule.txt");
  await writeFile(schedule, `${await readFile(new URL("../src/first.txt", import.meta.url), "utf8")}fault label=a kind=kill at=5s for=8s target=leader:orders/0\n`);
  execFileSync("go", ["run", "./cmd/lockstep", "report", schedule, "--out", report], { cwd: new URL("../..", import.meta.url) });
  context = await browser.newContext();
  const alone = await context.newPage();
  await alone.goto(pathToFileURL(report).href);
  const story = await says(alone, /acknowledged/);
  assert.match(story, /The producer waited/);
  const tab = await open();
  await tab.getByLabel("Open a report").setInputFiles(report);
  assert.equal(await says(tab, /acknowledged/), story);
  await rm(dir, { recursive: true });
});

test("the folder works from a web server", async () => {
  const server = createServer((request, response) => {
    const name = request.url === "/" ? "index.html" : request.url.slice(1);
    const types = { html: "text/html", js: "text/javascript", css: "text/css" };
    readFile(new URL(`../out/${name}`, import.meta.url)).then((body) => {
      response.writeHead(200, { "content-type": types[name.split(".").pop()] ?? "application/octet-stream" }).end(body);
    }, () => response.writeHead(404).end());
  });
  await new Promise((resolve) => { server.listen(0, "127.0.0.1", resolve); });
  const tab = await open();
  await tab.goto(`http://127.0.0.1:${server.address().port}/`);
  await says(tab, /Kill a broker/);
  await tab.keyboard.press("1");
  await says(tab, /acknowledged/);
  server.close();
});

test("nothing moves by itself for who does not want that", async () => {
  const tab = await open("", { reducedMotion: "reduce" });
  const moment = await tab.getByLabel("Moment").inputValue();
  await tab.waitForTimeout(500);
  assert.equal(await tab.getByLabel("Moment").inputValue(), moment);
  await tab.getByRole("button", { name: "Play" }).click();
  await tab.waitForFunction((from) => Number(document.querySelector(".scrub input").value) > from, Number(moment));
});

test("a cluster is killed and looked at by keyboard only", async () => {
  const tab = await open();
  await moveTo(tab, 5);
  await tab.locator(".leader button").first().focus();
  await tab.keyboard.press("Enter");
  await says(tab, /acknowledged/);
  assert.match(await tab.evaluate(() => document.activeElement.getAttribute("aria-label")), /^Kill Broker/, "the button keeps the focus");
  const moment = Number(await tab.getByLabel("Moment").inputValue());
  await tab.keyboard.press("ArrowRight");
  assert.ok(Number(await tab.getByLabel("Moment").inputValue()) > moment);
  await tab.keyboard.press("u");
  await says(tab, /Kill a broker/);
});

test("a link that was cut short is told, and the page works", async () => {
  context = await browser.newContext();
  const tab = await context.newPage();
  await tab.goto(`${page.href}#s=XZBL`);
  await says(tab, /cut short/);
  await tab.getByRole("button", { name: "Start over" }).click();
  await says(tab, /Kill a broker/);
});

test("the accessibility check has no serious finding", async () => {
  const axe = await readFile(new URL("../node_modules/axe-core/axe.min.js", import.meta.url), "utf8");
  for (const colorScheme of ["light", "dark"]) {
    const tab = await open("", { colorScheme });
    await moveTo(tab, 5);
    await tab.keyboard.press("Tab");
    await tab.evaluate(axe);
    const { violations } = await tab.evaluate(() => window.axe.run());
    const serious = violations.filter((v) => v.impact === "serious" || v.impact === "critical");
    assert.deepEqual(serious.map((v) => `${colorScheme}: ${v.id} ${v.nodes.map((n) => n.html).join(" ")}`), []);
  }
});

test("the page is no larger than it may be", async () => {
  const size = async (name) => (await stat(new URL(`../out/${name}`, import.meta.url))).size;
  const parts = await Promise.all(["index.html", "app.js", "app.css", "simulator.zst"].map(size));
  assert.ok(parts.reduce((a, b) => a + b) < 5.2e6, `${parts} bytes over HTTP`);
  assert.ok(await size("lockstep.html") < 7e6);
});

test("a recording of live clients opens from its file, with their messages", async () => {
  const tab = await open();
  const recording = new URL("../../sim/testdata/live/java.txt", import.meta.url);
  await tab.getByLabel(/^Open a report or a schedule/).setInputFiles(recording.pathname);
  await moveTo(tab, 5.3);
  await tab.getByRole("button", { name: "Produce v13 request" }).first().waitFor();
  await tab.getByText("clients").first().waitFor();
});
