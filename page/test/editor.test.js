// The editor of labs in a real browser: its keys, and the code that it must not lose.
import assert from "node:assert/strict";
import test from "node:test";
import { labs, offline, Student } from "./lab-driver.js";

const { id, starter } = labs[0];

async function inLab(options) {
  const student = await Student.at(offline, options);
  await student.openLab(id);
  return student;
}

test("the editor indents, undoes, and does not trap the keyboard", async () => {
  const s = await inLab();
  const { keyboard } = s.tab;
  const focused = () => s.tab.evaluate(() => document.activeElement.textContent);
  await s.editor.focus();
  await keyboard.press("Tab");
  assert.equal(await focused(), "Attack", "Tab passes an editor in which nothing was typed");
  await s.editor.fill("");
  await keyboard.type("if u:\n1\n");
  await keyboard.press("Shift+Tab");
  await keyboard.type("2");
  await keyboard.press("Tab");
  assert.equal(await s.editor.inputValue(), "if u:\n    1\n2    ");
  assert.equal(await s.tab.locator(".editor pre").textContent(), "1\n2\n3");
  await keyboard.press("Control+a");
  await keyboard.press("Tab");
  assert.equal(await s.editor.inputValue(), "    if u:\n        1\n    2    ");
  await keyboard.press("Control+z");
  assert.equal(await s.editor.inputValue(), "if u:\n    1\n2    ");
  await keyboard.press("Escape");
  await keyboard.press("Tab");
  assert.equal(await focused(), "Attack");
  assert.doesNotMatch(s.schedule, /label=hand/, "a digit in the editor has killed a broker");
});

test("unsaved code survives a reload, another lab, a reset and another link", async () => {
  const s = await inLab();
  const classLink = s.tab.url();
  const has = (code) => s.tab.waitForFunction(
    (text) => document.querySelector(".editor textarea")?.value === text, code);
  await s.editor.fill("# first");
  await s.tab.reload();
  await has("# first");
  await s.click("Close the lab");
  await s.openLab(labs[1].id);
  await has(labs[1].starter);
  await s.click("Close the lab");
  await s.openLab(id);
  await has("# first");

  await s.click("Reset to the starter");
  await has(starter);
  await s.isUsable("reset");
  await s.attack("# second");
  await s.editor.fill("# third");
  await s.tab.goto(classLink);
  await has(starter);
  for (const code of ["# third", "# first", "# third"]) {
    await s.click("Restore earlier code");
    await has(code);
  }
});

test("without storage a lab works, and the browser warns before it discards code", async () => {
  const init = () => {
    for (const name of ["localStorage", "sessionStorage"]) {
      Object.defineProperty(window, name, { get() { throw new Error("blocked"); } });
    }
  };
  const s = await inLab({ init });
  await s.editor.fill("# unsaved");
  await s.click("Close the lab");
  await s.openLab(id);
  assert.equal(await s.editor.inputValue(), "# unsaved");
  const asked = s.tab.waitForEvent("dialog");
  // Chromium may exit if a context closes just after its tab has refused to close. So this reloads.
  const reloaded = s.tab.evaluate(() => window.location.reload());
  assert.equal((await asked).type(), "beforeunload");
  await (await asked).dismiss();
  await reloaded;
  assert.equal(await s.editor.inputValue(), "# unsaved");
});
