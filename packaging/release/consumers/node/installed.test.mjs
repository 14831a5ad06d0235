// A user's test of the installed package.
import assert from "node:assert/strict";
import test from "node:test";
import { Kafka, logLevel } from "kafkajs";
import { Cluster } from "lockstep-kafka";

test("a record survives its leader", { timeout: 180_000 }, async () => {
  const cluster = await Cluster.start({ topics: ["orders:1"] });
  const kafka = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic: "orders", acks: -1, messages: [{ value: "paid" }] });
  await producer.disconnect();
  await cluster.kill("leader:orders/0");
  await cluster.waitForLeader("orders");
  await cluster.heal();
  await cluster.waitUntilWell();

  const consumer = kafka.consumer({ groupId: "billing" });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  const value = await new Promise((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) }).catch(reject);
  });
  await consumer.disconnect();
  await cluster.stop();
  assert.equal(value, "paid");
});
