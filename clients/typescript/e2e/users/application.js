import assert from "node:assert/strict";
import { Kafka } from "kafkajs";
import { withCluster } from "lockstep-kafka";

await withCluster({ topics: ["orders:1"] }, async (cluster) => {
  assert.equal(cluster.brokers.join(","), process.env.KAFKA_BOOTSTRAP_SERVERS);
  const producer = new Kafka(cluster.kafkaJsConfig()).producer();
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "x" }] });
  await producer.disconnect();
});
