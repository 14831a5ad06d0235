import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { connect } from "node:net";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { Cluster } from "./cluster.js";

function canConnect(address: string): Promise<boolean> {
  const [host, port] = address.split(":");
  return new Promise((resolve) => {
    const socket = connect(Number(port), host);
    socket.on("connect", () => { socket.destroy(); resolve(true); });
    socket.on("error", () => { resolve(false); });
  });
}

test("a broker dies, and comes back at its address", async () => {
  const cluster = await Cluster.start({ topics: ["orders:2"], settings: { "min.insync.replicas": 1 } });
  try {
    const killed = await cluster.kill("leader:orders/0");
    await cluster.waitForLeader("orders");
    const id = Number(killed.slice(1));
    assert.equal(await canConnect(cluster.brokers[id - 1]), false);
    const { topics } = await cluster.state();
    assert.ok(topics[0].partitions.every((p) => p.leader !== id));
    await cluster.heal(killed);
    await cluster.waitUntilWell();
    assert.equal(await canConnect(cluster.brokers[id - 1]), true);
    assert.equal((await cluster.records()).lost, 0);
  } finally {
    assert.match(await cluster.stop(), /^fault .*kind=kill/m);
  }
});

test("a cluster ends with its program", async () => {
  const script = `import { Cluster } from "${pathToFileURL(require.resolve("./cluster.js")).href}";
    console.log((await Cluster.start({ brokers: 1 })).control);
    process.kill(process.pid, "SIGKILL");`;
  const program = spawnSync(process.execPath, ["--input-type=module", "--eval", script], { encoding: "utf8", timeout: 30_000 });
  assert.equal(program.signal, "SIGKILL");
  const end = Date.now() + 10_000;
  while (await canConnect(new URL(program.stdout.trim()).host)) assert.ok(Date.now() < end, "the cluster goes on");
});

test("errors name the cause", async () => {
  await assert.rejects(Cluster.start({ brokers: 99 }), /between 1 and 9/);
  const cluster = await Cluster.start({ brokers: 1 });
  try {
    await assert.rejects(cluster.kill("n7"), /no host/);
  } finally {
    assert.equal(await cluster.stop(), await cluster.stop());
  }
  await assert.rejects(cluster.kill("n1"), /has ended/);
  const program = process.env.LOCKSTEP;
  process.env.LOCKSTEP = "/no/lockstep";
  try {
    await assert.rejects(Cluster.start(), /cannot run \/no\/lockstep/);
  } finally {
    if (program === undefined) delete process.env.LOCKSTEP;
    else process.env.LOCKSTEP = program;
  }
});
