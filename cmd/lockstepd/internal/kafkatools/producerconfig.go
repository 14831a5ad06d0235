package kafkatools

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// minBatchSize leaves room for a record beside the header of its batch.
const minBatchSize = 1024

// producerFlags returns the property that each of these flags sets.
func producerFlags() map[string]string {
	return map[string]string{
		"batch-size":                 "batch.size",
		"compression-codec":          "compression.type",
		"max-block-ms":               "max.block.ms",
		"max-memory-bytes":           "buffer.memory",
		"max-partition-memory-bytes": "batch.size",
		"message-send-max-retries":   "retries",
		"metadata-expiry-ms":         "metadata.max.age.ms",
		"request-required-acks":      "acks",
		"request-timeout-ms":         "request.timeout.ms",
		"retry-backoff-ms":           "retry.backoff.ms",
		"timeout":                    "linger.ms",
	}
}

// producerConfig is the meaning of a producer's properties.
type producerConfig struct {
	options        []kgo.Opt
	batchSize      int32
	maxRequestSize int32
	bufferMemory   int
	linger         time.Duration
	maxBlock       time.Duration // the wait for the topic

	isUnacknowledged bool // acks=0
}

func newProducerConfig(p *properties) (producerConfig, error) {
	c := producerConfig{
		maxRequestSize: max(p.size("max.request.size", 1<<20), minBatchSize),
		bufferMemory:   p.number("buffer.memory", 32<<20),
		linger:         min(p.milliseconds("linger.ms", 5*time.Millisecond), time.Minute),
		maxBlock:       p.milliseconds("max.block.ms", defaultTimeout),
	}
	c.batchSize = min(max(p.size("batch.size", 16<<10), minBatchSize), c.maxRequestSize)
	c.isUnacknowledged = p.oneOf("acks", "all", "-1", "1", "0") == "0"
	requestTimeout := p.milliseconds("request.timeout.ms", 10*time.Second)
	deliveryTimeout := p.milliseconds("delivery.timeout.ms", 2*time.Minute)
	c.options = append(acksOptions(p),
		kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(partitioner(p, int(c.batchSize))),
		kgo.ProducerBatchCompression(compression(p)),
		kgo.BrokerMaxWriteBytes(min(max(c.maxRequestSize+1<<20, 100<<20), 1<<30)),
		kgo.ProduceRequestTimeout(max(requestTimeout, 100*time.Millisecond)),
		kgo.RecordDeliveryTimeout(max(deliveryTimeout, time.Second)),
		// The timeout must also end the wait for a dead broker. The tool never sends a record again.
		kgo.AllowIdempotentProduceCancellation(),
		kgo.UnknownTopicRetries(-1))
	if p.has("retries") {
		c.options = append(c.options, kgo.RecordRetries(p.number("retries", 0)))
	}
	if p.has("transactional.id") {
		p.fail("transactional.id: the console producer does not use transactions")
	}
	return c, p.err
}

func acksOptions(p *properties) []kgo.Opt {
	acks := p.oneOf("acks", "all", "-1", "1", "0")
	isAll := acks == "all" || acks == "-1"
	switch isIdempotent := p.boolean("enable.idempotence", isAll); {
	case isIdempotent && !isAll:
		p.fail("enable.idempotence=true requires acks=all, but acks is %s", acks)
	case acks == "0":
		return []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.NoAck())}
	case acks == "1":
		return []kgo.Opt{kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.LeaderAck())}
	case !isIdempotent:
		return []kgo.Opt{kgo.DisableIdempotentWrite()}
	}
	return nil
}

// partitioner is by default Kafka's: the murmur2 hash of a key, or else one partition at a time.
func partitioner(p *properties, batchSize int) kgo.Partitioner {
	hashKeys := !p.boolean("partitioner.ignore.keys", false)
	class := p.word("partitioner.class", "DefaultPartitioner")
	return builtIn(p, "partitioner.class", class, map[string]kgo.Partitioner{
		"DefaultPartitioner":       kgo.UniformBytesPartitioner(batchSize, true, hashKeys, nil),
		"UniformStickyPartitioner": kgo.UniformBytesPartitioner(batchSize, true, false, nil),
		"RoundRobinPartitioner":    kgo.RoundRobinPartitioner(),
	})
}

func compression(p *properties) kgo.CompressionCodec {
	return map[string]kgo.CompressionCodec{
		"none":   kgo.NoCompression(),
		"gzip":   kgo.GzipCompression(),
		"snappy": kgo.SnappyCompression(),
		"lz4":    kgo.Lz4Compression(),
		"zstd":   kgo.ZstdCompression(),
	}[p.oneOf("compression.type", "none", "gzip", "snappy", "lz4", "zstd")]
}
