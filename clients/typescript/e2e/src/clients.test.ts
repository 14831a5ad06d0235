// Faults of clients and requests, and security, as KafkaJS sees them.

import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { Cluster, type Options } from "lockstep-kafka";

async function start(t: TestContext, options: Options = {}): Promise<Cluster> {
  const cluster = await Cluster.start({ brokers: 1, topics: ["orders:1", "audit:1"], ...options });
  t.after(() => cluster.stop(t));
  return cluster;
}

/** Writes one record without retries, and returns its offset or the name of the error. */
async function write(cluster: Cluster, clientId: string, topic = "orders", user?: string): Promise<string> {
  const kafka = new Kafka({
    ...cluster.kafkaJsConfig(user), clientId, logLevel: logLevel.NOTHING, retry: { retries: 0 }, connectionTimeout: 30_000,
  });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  try {
    await producer.connect();
    return (await producer.send({ topic, messages: [{ value: "x" }] }))[0].baseOffset ?? "";
  } catch (error) {
    const { type, cause } = error as { type?: string; cause?: { type?: string } };
    return type ?? cause?.type ?? "disconnected";
  } finally {
    await producer.disconnect();
  }
}

test("faults of requests hit what they select", async (t) => {
  const cluster = await start(t);
  const counted = await cluster.countRequests({ api: "Produce" });
  const failed = await cluster.failRequests({ api: "Produce", client: "app", topic: "orders", count: 2 }, "POLICY_VIOLATION");
  assert.deepEqual([await write(cluster, "other"), await write(cluster, "app", "audit")], ["0", "0"]);
  for (const want of ["POLICY_VIOLATION", "POLICY_VIOLATION", "1"]) assert.equal(await write(cluster, "app"), want);
  assert.deepEqual([await cluster.hits(failed), await cluster.hits(counted)], [2, 5]);

  await cluster.failRequests({ api: "Produce" }, "POLICY_VIOLATION", { applied: true });
  assert.equal(await write(cluster, "app"), "POLICY_VIOLATION");
  await cluster.loseResponses({ api: "Produce" });
  assert.equal(await write(cluster, "app"), "disconnected");

  const delay = await cluster.delayRequests({ api: "Produce" }, "2m");
  const delayed = write(cluster, "app");
  await cluster.waitForHits(delay);
  assert.equal(await write(cluster, "other"), "4");
  await cluster.advance("2m");
  assert.equal(await delayed, "5");
});

for (const [kind, want] of [["stall", "1"], ["zombie", "1"], ["cut", "disconnected"]] as const) {
  test(`${kind}Client spares the other clients`, async (t) => {
    const cluster = await start(t);
    const label = await cluster[`${kind}Client`]("app*");
    const held = write(cluster, "app-1");
    await cluster.waitForHits(label);
    assert.deepEqual((await cluster.state()).faults.map((f) => f.kind), [`${kind}-client`]);
    assert.equal(await write(cluster, "other"), "0");
    await cluster.heal(label);
    assert.equal(await held, want);
  });
}

test("a secured cluster enforces ACLs", async (t) => {
  const cluster = await start(t, {
    tls: true, sasl: "SCRAM-SHA-256", users: { billing: "p:w" }, acls: ["allow billing write topic:orders"],
  });
  assert.equal(await write(cluster, "a"), "0");
  assert.equal(await write(cluster, "a", "audit"), "TOPIC_AUTHORIZATION_FAILED");
  assert.equal(await write(cluster, "a", "audit", "admin"), "0");
  assert.throws(() => cluster.password("toString"), /no user/);
  assert.deepEqual(cluster.clientConfig(), {
    "bootstrap.servers": cluster.brokers[0], "security.protocol": "sasl_ssl", "ssl.ca.location": cluster.caFile,
    "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "billing", "sasl.password": "p:w",
  });
});
