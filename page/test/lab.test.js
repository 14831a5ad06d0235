// Labs in a real browser: attacks and their results. The offline file is opened from file://.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import test from "node:test";
import { labs, linkTo, offline, phone, Student } from "./lab-driver.js";

const commit = (...lines) =>
  `def commit(leader, followers, min_isr):\n${lines.map((line) => `    ${line}\n`).join("")}`;

const hasty = commit('print("end", leader.end_offset)', "return leader.end_offset");
const careful = commit(
  "isr = [f.end_offset for f in followers if f.in_isr] + [leader.end_offset]",
  "return min(isr) if len(isr) >= min_isr else 0",
);

async function inLab(id, ...rest) {
  const student = await Student.at(offline, ...rest);
  await student.openLab(id);
  return student;
}

const moment = async (student) => Number(await student.tab.getByLabel("Moment").inputValue()) / 1e6;

test("each lab opens from the list with its text, its starter and its hint", async () => {
  const s = await Student.at();
  await s.tab.getByText("Labs").click();
  await s.isUsable("list");
  for (const lab of labs) {
    await s.openLab(lab.id);
    assert.equal(await s.editor.inputValue(), lab.starter);
    assert.match(s.ruleLine, new RegExp(`lab=${lab.id} `));
    await s.isUsable(lab.id);
    await s.tab.getByText("Hint", { exact: true }).click();
    const words = (text) => text.trim().split(/\s+/).join(" ");
    assert.equal(words(await s.tab.locator(".assignment").innerText()),
      words(`${lab.text} Hint ${lab.hint}`));
    await s.click("Close the lab");
  }
  await s.tab.getByText("Kill a broker.").waitFor();
});

test("on a phone, each lab's first screen has the editor and Attack", async () => {
  const s = await Student.at(offline, { viewport: phone, isMobile: true, hasTouch: true });
  const isOnScreen = async (element, name) => {
    const { y, height } = await element.boundingBox();
    assert.ok(y >= 0 && y + height <= phone.height, `${name} is at ${y} to ${y + height}`);
  };
  for (const lab of labs) {
    await s.openLab(lab.id);
    await s.tab.evaluate(() => { window.scrollTo(0, 0); });
    await isOnScreen(s.editor, `the editor of ${lab.id}`);
    await isOnScreen(s.button("Attack"), `the button of ${lab.id}`);
    await isOnScreen(s.tab.locator(".assignment p").first(), `the first paragraph of ${lab.id}`);
    await s.click("Close the lab");
  }
});

test("a right answer is safe and live, and an edit marks the result as outdated", async () => {
  const s = await inLab("1-commit");
  await s.attack(careful);
  const [safe, live, available] = await s.answers();
  assert.deepEqual([safe, live], ["✓ yes", "✓ yes"]);
  assert.match(available, /^\d+\s%$/);
  assert.equal(await s.call.count(), 0);
  assert.match(s.ruleLine, /min\(isr\)/);
  await s.isUsable("passed");
  await s.editor.fill(hasty);
  await s.result.getByText("The code has changed since this attack.").waitFor();
  await s.tab.getByText("The address does not have this code until you attack it.").waitFor();
  assert.match(s.ruleLine, /min\(isr\)/);
  await s.isUsable("outdated");
});

test("an unsafe answer opens its run at the wrong call, and so does the link", async () => {
  const s = await inLab("1-commit");
  await s.attack(hasty);
  assert.deepEqual(await s.answers(), ["✗ no", "not decided", "not measured"]);
  await s.result.getByText("The leader is cut off from the other nodes.").waitFor();
  const shown = await s.call.innerText();
  const [, at] = /Broker \d called commit\(leader, followers, min_isr\) at ([\d.]+)/.exec(shown);
  const [, end] = /leader\s+\d\s+(\d+)/.exec(shown);
  assert.match(shown, /followers\[1\]\s+\d\s+\d+\s+True\s+\d+\s+min_isr = 2/);
  assert.match(shown, new RegExp(`Result\\s+${end}\\s+Line 3\\s+return leader.end_offset\\s+`
    + `Printed\\s+end ${end}\\s+Lost\\s+offset ${end - 1} of orders-0, from epoch \\d`));
  assert.ok(Math.abs(await moment(s) - at) <= 0.1, "the slider has steps of 0.1 s");
  assert.equal(await s.tab.locator(".mark.wrong-call").count(), 1);
  assert.equal(await s.markedLine(), "3");
  const waits = await s.tab.locator(".row .waited").evaluateAll((all) => all.map((e) => e.title));
  const last = Number(await s.tab.getByLabel("Moment").getAttribute("max")) / 1e6;
  for (const wait of waits) assert.ok(/to ([\d.]+)/.exec(wait)[1] <= last + 0.1, wait);
  await s.isUsable("unsafe");

  const teacher = await Student.at(s.tab.url(), { reducedMotion: "no-preference" });
  assert.equal(await teacher.call.innerText(), shown);
  assert.equal(await teacher.editor.inputValue(), hasty);
  await teacher.button("Play").waitFor();
  assert.equal(await moment(teacher), await moment(s));
  assert.equal(await teacher.tab.locator(".note[role=status]").count(), 0, "the digests differ");
});

test("a rule that never commits is not live", async () => {
  const s = await inLab("1-commit");
  await s.attack(commit("return 0"));
  assert.deepEqual(await s.answers(), ["not decided", "✗ no", "not measured"]);
  await s.isUsable("not-live");
});

test("a list inside an argument gets its own rows", async () => {
  const s = await inLab("3-truncate");
  await s.attack("def truncate(log, leader):\n    return log.end_offset\n");
  assert.match(await s.region("Arguments").innerText(), /log\.epochs\[0\]\s+\d+\s+\d+\s+\d+/);
  await s.isUsable("truncate");
});

test("a mistake gets a message and a marked line, and the address has the code", async () => {
  const s = await inLab("1-commit");
  const mistakes = [
    ["syntax", commit("x = 1", "return x +* 2"), /^line 3: /, "3"],
    ["loop", commit("x = 1", "while x: x = 2"), /^line 3: .*endless/, "3"],
    ["range", commit("x = 1", "y = 2", "return -x"), /^line 4: commit returned -1/, "4"],
  ];
  for (const [name, code, message, line] of mistakes) {
    await s.attack(code);
    assert.match(await s.mistake.textContent(), message);
    assert.equal(await s.markedLine(), line);
    assert.equal(await s.result.count(), 0);
    await s.isUsable(name);
    const teacher = await Student.at(s.tab.url());
    await teacher.tab.getByText(`The code has a mistake: line ${line}: `).waitFor();
    assert.equal(await teacher.tab.locator(".tape").count(), name === "syntax" ? 0 : 1);
    assert.equal(await teacher.editor.inputValue(), code);
    await teacher.tab.close();
  }
  await s.editor.fill(careful);
  assert.equal(await s.tab.locator(".editor .marked").count(), 0, "the line is of another code");
  await s.attack("");
  assert.match(await s.mistake.textContent(), /must define the function commit/);
});

test("an attack shows its progress, can be stopped, and leaves its code in the link", async () => {
  // The worker's reports wait for the test, so that the attack cannot end too early.
  const init = () => {
    const post = window.Worker.prototype.postMessage;
    let pieces = 0;
    window.Worker.prototype.postMessage = function (question) {
      if (question.name !== "attack") post.call(this, question);
      else if (++pieces !== 2) post.call(this, { ...question, args: [0] });
      else window.resume = () => post.call(this, question);
    };
  };
  const s = await inLab("1-commit", { init });
  await s.editor.fill(careful);
  await s.editor.press("Control+Enter");
  await s.tab.getByText(/^1 of \d+ runs$/).waitFor();
  await s.isUsable("attacking");
  await s.click("Stop the attack");
  await s.tab.evaluate(() => window.resume());
  await s.tab.getByText("The attack was stopped").waitFor();
  await s.runIsShown();
  assert.match(s.ruleLine, /min\(isr\)/);
  await s.isUsable("stopped");
  await s.attack(hasty);
  assert.equal((await s.answers())[0], "✗ no");
});

test("a worker that crashes in an attack loses no code, and another one takes over", async () => {
  const s = await inLab("1-commit");
  for (const worker of s.tab.workers()) {
    await worker.evaluate(() => {
      globalThis.lockstep.attack = () => { throw new RangeError("out of memory"); };
    });
  }
  await s.attack(hasty);
  assert.equal(await s.mistake.textContent(), "The simulator failed: RangeError: out of memory");
  assert.equal(await s.result.count(), 0);
  assert.equal(await s.editor.inputValue(), hasty);
  assert.match(s.ruleLine, /print/);
  await s.tab.getByText("Running the schedule…").waitFor({ state: "detached" });
  await s.isUsable("crashed");
  await s.attack(hasty);
  assert.equal((await s.answers())[0], "✗ no");
  assert.equal(await s.mistake.count(), 0);
});

test("the open lab has the costs of each scene, and each scene opens", async () => {
  const s = await inLab("5-cap");
  await s.attack(await s.editor.inputValue());
  const rows = await s.result.locator("tbody tr").all();
  const lost = await Promise.all(rows.map((row) => row.locator("td").first().textContent()));
  const [total, without] = await s.answers();
  assert.equal(total, `${lost.reduce((sum, n) => sum + Number(n), 0)} records`);
  assert.match(without, /^\d+\.\d\ss$/);
  assert.equal(await s.tab.locator(".editor .marked").count(), 0, "a loss is no mistake here");
  await s.isUsable("measured");
  const rule = s.ruleLine;
  assert.match(rule, / may\.lose=true /);
  for (const [i, row] of rows.entries()) {
    await row.getByRole("button").click();
    await row.and(s.tab.locator("[aria-current=true]")).waitFor();
    await s.runIsShown();
    assert.match(await s.tab.locator(".story").textContent(),
      new RegExp(`${lost[i] === "0" ? "None" : lost[i]} of \\d+ acknowledged`));
    assert.equal(s.ruleLine, rule);
  }
  await s.isUsable("scene");
});

test("the task and the code survive an attack and each change of the schedule", async () => {
  const first = await inLab("1-commit");
  const task = "-9007199254740993"; // a JavaScript number cannot hold it
  const link = first.schedule.replace(/^digest .*\n/m, "").replace(/ task=\S+/, "")
    .replace(/^rule \S+/m, `$& task=${task}`);
  await first.tab.close();
  const s = await Student.at(offline + linkTo(link));
  await s.tab.getByText(`Task ${task}`).waitFor();
  await s.attack(hasty);
  const rule = s.ruleLine;
  assert.match(rule, new RegExp(` task=${task} .*print`));
  const choose = (name, value) => s.tab.getByRole("combobox", { name }).selectOption(value);
  const changes = [
    () => s.click("Start over"), () => s.click("Kill Broker 2"), () => choose("Brokers", "4"),
    () => choose("Producers", "2"), () => choose(/^acks/, "1"), () => s.click("Undo"),
    () => s.result.getByRole("button", { name: /^Show the shortest failing run/ }).click(),
    async () => { await s.click("Close the lab"); await s.openLab("1-commit"); },
  ];
  for (const change of changes) {
    const before = s.tab.url();
    await change();
    await s.tab.waitForFunction((url) => window.location.href !== url, before);
    await s.runIsShown();
    assert.equal(s.ruleLine, rule);
    assert.equal(await s.editor.inputValue(), hasty);
  }
});

test("a student's code and what it prints stay text, also through a link", async () => {
  const markup = "</textarea></script><img src=x onerror=window.name='run'>";
  const code = commit(`# ${markup} $& \\x20 \t é\u00a0\u2028😀 "#s=" task=9`,
    `print("${markup}")`, `return "${markup}"`);
  const s = await inLab("1-commit");
  await s.attack(code);
  assert.ok((await s.mistake.textContent()).includes("</textarea></script><img"));
  const teacher = await Student.at(s.tab.url());
  assert.ok((await teacher.call.locator("pre").textContent()).includes(markup));
  assert.equal(await teacher.editor.inputValue(), code);
  await teacher.isUsable("markup");
  for (const { tab } of [s, teacher]) {
    assert.equal(await tab.locator("img").count(), 0);
    assert.equal(await tab.evaluate(() => window.name), "");
  }
});

test("only a lab fetches the interpreter, and a failed fetch can be repeated", async (t) => {
  let fetches = 0;
  let failFirstFetch;
  const failure = new Promise((resolve) => { failFirstFetch = resolve; });
  const server = createServer((request, response) => {
    const name = request.url === "/" ? "index.html" : request.url.slice(1);
    const types = { html: "text/html", js: "text/javascript", css: "text/css" };
    const type = types[name.split(".").pop()] ?? "application/octet-stream";
    if (name === "interpreter.zst" && ++fetches === 1) {
      return failure.then(() => response.writeHead(503).end());
    }
    readFile(new URL(`../out/${name}`, import.meta.url)).then(
      (body) => response.writeHead(200, { "content-type": type }).end(body),
      () => response.writeHead(404).end());
  });
  await new Promise((resolve) => { server.listen(0, "127.0.0.1", resolve); });
  t.after(() => server.close());
  const s = await Student.at(`http://127.0.0.1:${server.address().port}/`);
  await s.click("Kill Broker 1");
  await s.tab.locator(".story", { hasText: "acknowledged" }).waitFor();
  await s.tab.getByText("Labs").click();
  assert.equal(fetches, 0);
  await s.choose("1-commit");
  const opening = s.tab.getByRole("status").filter({ hasText: "Opening the lab…" });
  await opening.waitFor();
  await s.isUsable("opening");
  failFirstFetch();
  assert.match(await s.tab.getByRole("alert").textContent(), /interpreter could not be loaded/);
  assert.equal(await opening.count(), 0);
  await s.isUsable("not-loaded");
  await s.openLab("1-commit");
  await s.attack(hasty);
  await s.tab.getByRole("button", { name: /^Produce v\d+ request/ }).first().click();
  await s.region("Fields").getByText("baseSequence").waitFor();
  assert.equal(fetches, 2, "three workers share one download");
});
