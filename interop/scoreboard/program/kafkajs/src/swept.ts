// Plain applications of kafkajs. swept/main.go describes the arguments and the roles.
import { createInterface } from 'node:readline'
import { Kafka, logLevel } from 'kafkajs'

const kafka = new Kafka({
  clientId: `app-${process.env.LOCKSTEP_INSTANCE}`,
  brokers: (process.env.KAFKA_BOOTSTRAP_SERVERS ?? '').split(','),
  logLevel: logLevel.ERROR,
  logCreator: () => ({ log }) => console.error(log.message, log.error ?? ''),
})

const print = (line: string) => new Promise<void>(done => process.stdout.write(line + '\n', () => done()))

if (process.argv[3] === 'producer') {
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  process.on('SIGTERM', () => producer.disconnect().finally(() => process.exit(0)))
  await producer.connect()
  for await (const line of createInterface(process.stdin)) {
    const sent = producer.send({ topic: 'out', messages: [{ key: line, value: line }] })
    await sent.then(() => print(line), error => console.error(String(error)))
  }
} else {
  const consumer = kafka.consumer({ groupId: 'g' })
  process.on('SIGTERM', () => consumer.disconnect().finally(() => process.exit(0)))
  await consumer.connect()
  await consumer.subscribe({ topic: 'in', fromBeginning: true })
  await consumer.run({ eachMessage: ({ message }) => print(String(message.value)) })
}
