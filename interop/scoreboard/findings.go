package scoreboard

// finding is something that was looked at record by record.
type finding struct {
	title, text string
	// recording is in sim/testdata/live. It must replay on this build as it happened.
	recording string
	// A finding without a recording names the client and the seed of an outage that showed it.
	client string
	seed   int
}

var findings = []finding{{
	title: "All: a consumer waits for a machine that has lost power",
	text: `A machine without power closes no connection. A consumer with a fetch in flight sends nothing more,
so it does not notice the failure, even when the machine is back. It reads nothing from that broker
until its request times out: 30 seconds with most clients, 60 with librdkafka. In one outage a
Java consumer waited 28 seconds. A killed process on a running machine causes no such wait.

A shorter timeout helps: ` + "`request.timeout.ms`" + `, or librdkafka's ` + "`socket.timeout.ms`" + `.`,
	client: "Java",
	seed:   284,
}, {
	title: "librdkafka: an idempotent producer may duplicate records",
	text: `A broker writes a record and stops before it responds. The next leader rejects the retry, because
too few replicas are in sync. librdkafka concludes that the record was not written. If another
partition then needs a new producer epoch, all queued records get new sequence numbers, and brokers
cannot deduplicate them. This happened in one of 300 outages, to three records.`,
	client: "librdkafka",
	seed:   226,
}, {
	title: "kafkajs: an idempotent producer loses acknowledged records if sends overlap",
	text: `A program calls ` + "`send`" + ` before an earlier ` + "`send`" + ` to the partition has completed. A
connection breaks after the leader has written the earlier record, and before its response arrives.
kafkajs reuses that record's sequence number for the next one. The broker takes it for a duplicate:
it returns success and writes nothing. So the next record is lost, and the earlier one, retried with
a new sequence number, is duplicated. The recording is of a constructed outage: followers respond
slowly, four connections to the leader break, and records 25, 30 and 37 are lost. The loss also
occurs on Apache Kafka: one record with seed 6.

Far fewer records are lost if a program awaits ` + "`send`" + ` before it sends the next record of
the same key: one in 300 outages. There kafkajs reported a written record as failed, and reused its
sequence number.`,
	recording: "kafkajs-loses-acknowledged",
}, {
	title: "kafkajs: a producer acknowledges records that it has not sent",
	text: `When brokers return, kafkajs may mistake one broker's connection for another's. It then finds no
record for that broker, sends an empty request, and reports the records as written when the response
arrives. This lasts until it refreshes its metadata after ` + "`metadataMaxAge`" + `, five minutes by
default. In one outage two brokers died one after the other. After their return all requests
were empty, and 262 records were lost.

A program can detect it: ` + "`send`" + ` returns an empty list.`,
	client: "kafkajs",
	seed:   32,
}, {
	title: "kafka-go: `ReadMessage` skips a record whose commit fails",
	text: `In a consumer group ` + "`ReadMessage`" + ` commits a record's offset before it returns the record.
When the commit fails, as it does while the group has no coordinator, the program gets the error
and not the record, and the next call returns the next record. The library's documentation
recommends ` + "`FetchMessage`" + ` and ` + "`CommitMessages`" + ` for more control. With these no record
was skipped.`,
	client: "kafka-go",
	seed:   9,
}, {
	title: "kafka-go: a consumer waits for its own old session",
	text: `After its group coordinator has died, a consumer rejoins as a new member. The coordinator still has
the old member, and waits until its session expires: ` + "`SessionTimeout`" + `, 30 seconds by
default. The consumer reads nothing meanwhile. In one outage it waited 27 seconds for the response
to its JoinGroup.`,
	client: "kafka-go",
	seed:   9,
}}
