package client

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/record"
	"github.com/lockstep/lockstep/sim/check"
	"github.com/lockstep/lockstep/sim/internal/judge"
	"github.com/lockstep/lockstep/sim/schedule"
)

// I34: a consumer reads each record with the key, value, headers and timestamp that its producer
// gave it, in the codec and with the timestamp type that the topic's config asks for.

// content is one record. Its bytes are valid until its producer makes the next one.
type content struct {
	key, value []byte
	headers    []record.RecordHeader
}

var (
	nameHeader = []byte("value") // its value identifies a tombstone
	// extraHeaders has a null value, an empty value and a repeated key.
	extraHeaders = []record.RecordHeader{
		{Key: []byte("a"), Value: []byte("1")}, {Key: []byte("b")},
		{Key: []byte("a"), Value: []byte{}}, {Key: []byte("c"), Value: []byte("234")},
	}
)

// content makes the lane's record with a counter.
func (l *Lane) content(counter int64) content {
	p := l.Producer
	check.AppendValue(p.value[:0], p.index, l.Ordinal, counter)
	c := content{key: l.key(counter), value: p.value}
	c.headers = extraHeaders[:counter%int64(p.o.Headers+1)]
	if c.key != nil && counter%tombstoneEvery == 0 {
		c.value = nil
		c.headers = []record.RecordHeader{{Key: nameHeader, Value: p.value[:schedule.MinValue]}}
	}
	return c
}

// Number gives the records of a new batch their counters and timestamps. With jitter the first
// record is the oldest, and the others follow in any order.
func (l *Lane) Number(b *Batch) {
	l.Counter += int64(b.Count)
	jitter := l.Producer.o.Jitter.Milliseconds()
	for i := range int64(b.Count) {
		age := jitter
		if i > 0 && jitter > 0 {
			age = (b.First + i) * (b.First + i) * 7919 % jitter
		}
		l.timestamps = append(l.timestamps, b.Timestamp-age)
		b.maxTimestamp = max(b.maxTimestamp, b.Timestamp-age)
	}
}

// codecOf returns the codec of a name; none for the empty name and for "uncompressed".
func codecOf(name string) record.Codec {
	switch name {
	case "gzip":
		return record.Gzip
	case "snappy":
		return record.Snappy
	case "lz4":
		return record.Lz4
	case "zstd":
		return record.Zstd
	}
	return record.None
}

const (
	keyCompression   = "compression.type"
	keyTimestampType = "message.timestamp.type"
)

// format is a topic's compression.type and message.timestamp.type. An empty value is unknown: the
// schedule does not set it, or a client has changed it.
type format struct{ compression, timestamps string }

func (a *Clients) formatOf(topic string) (f format) {
	t := a.schedule.Options.Topic(topic)
	if t.Compression == "" && t.Timestamps == "" {
		return f
	}
	img := a.cluster.NewestImage()
	if img == nil {
		return f
	}
	if v, _ := img.ConfigValue(metadata.ResourceTopic, topic, keyCompression); v == t.Compression {
		f.compression = v
	}
	if v, _ := img.ConfigValue(metadata.ResourceTopic, topic, keyTimestampType); v == t.Timestamps {
		f.timestamps = v
	}
	return f
}

// judge returns what is wrong with a stored batch whose producer used a codec; empty if nothing is.
func (f format) judge(b record.Batch, sent record.Codec) string {
	want := codecOf(f.compression)
	if f.compression == schedule.ProducerCodec {
		want = sent
	}
	switch {
	case f.compression != "" && b.Codec() != want:
		return fmt.Sprintf("has the codec %s instead of %s, with %s=%s",
			b.Codec(), want, keyCompression, f.compression)
	case f.timestamps != "" && b.IsLogAppendTime() != (f.timestamps == schedule.LogAppendTime):
		return fmt.Sprintf("has the wrong timestamp type, with %s=%s", keyTimestampType, f.timestamps)
	}
	return ""
}

// judge returns how a record that was read differs from the content; empty if it does not.
func (c content) judge(r record.Record) string {
	same := func(a, b []byte) bool { return bytes.Equal(a, b) && (a == nil) == (b == nil) }
	switch {
	case !same(r.Key, c.key):
		return "has another key than its producer sent"
	case !same(r.Value, c.value):
		return "has another value than its producer sent"
	case len(r.Headers) != len(c.headers):
		return fmt.Sprintf("has %d headers, but its producer sent %d", len(r.Headers), len(c.headers))
	}
	for i, h := range c.headers {
		if !same(r.Headers[i].Key, h.Key) || !same(r.Headers[i].Value, h.Value) {
			return "has other headers than its producer sent"
		}
	}
	return ""
}

// checkContent compares a record that a consumer has read with the one that was produced.
func (p *Position) checkContent(b record.Batch, r record.Record, f format) {
	a := p.consumer.all
	producer, ordinal, counter, ok := check.ParseValue(check.ValueOf(r))
	if a.state == nil || !ok || ordinal != p.Ordinal || producer >= len(a.Producers) {
		return // corrupt, which readRecord reports, or from a transactional producer
	}
	l := a.Producers[producer].Lanes[ordinal]
	if counter < 0 || counter >= l.Counter {
		return // H1 reports a record that was never sent
	}
	c := a.checks.Compare(judge.I34)
	wrong := l.content(counter).judge(r)
	if wrong == "" {
		wrong = f.judge(b, l.Producer.codec)
	}
	got, want := b.BaseTimestamp()+r.TimestampDelta, l.timestamps[counter]
	if wrong == "" && !b.IsLogAppendTime() && got != want {
		wrong = fmt.Sprintf("has the timestamp %d, but its producer sent %d", got, want)
	}
	if wrong != "" {
		c.Fail("P8", p.consumer.answeredBy(p.part.Leader),
			"record %s@%d %s", p.part.ID, b.BaseOffset()+int64(r.OffsetDelta), wrong)
	}
}

// checkStored compares the acknowledgement of a batch with the batch in the leader's log.
//
// An idempotent producer's retry may be a duplicate of a batch that an earlier leader wrote. As in
// Kafka, the response to a duplicate has a log append time even if the topic has CreateTime.
func (a *Clients) checkStored(p *Producer, b *Batch, offset int64) {
	id := b.Lane.Part.ID
	f := a.formatOf(id.Topic)
	if p.o.Acks != 1 && f.timestamps == "" {
		return
	}
	mayRepeat := p.o.Idempotent && b.attempts > 1
	isStamped := b.appendTime >= 0 && (!mayRepeat || f.timestamps != schedule.CreateTime)
	timestamp := b.maxTimestamp
	if isStamped {
		timestamp = b.appendTime
	}
	crc, found := a.state.StoredAs(b.broker, id, offset, b.Count, timestamp)
	if p.o.Acks == 1 {
		if !found || !isStamped && a.keepsBatches(id.Topic) {
			crc = record.Batch(b.data).CRC()
		}
		a.state.Placed(b.broker, id, offset, crc, p.index, a.world.Now())
	}
	if f.timestamps == "" {
		return
	}
	found = found || mayRepeat && slices.ContainsFunc(a.cluster.Nodes(), func(node int32) bool {
		_, wrote := a.state.StoredAs(node, id, offset, b.Count, timestamp)
		return wrote
	})
	c := a.checks.Compare(judge.I34)
	wrong, now := "", a.cluster.ByID(b.broker).Moment()
	switch {
	case isStamped != (f.timestamps == schedule.LogAppendTime):
		wrong = keyTimestampType + " is " + f.timestamps
	case !found:
		wrong = fmt.Sprintf("the leader wrote no batch with the timestamp %d there", timestamp)
	case isStamped && !mayRepeat && b.clockSets == now.ClockSets &&
		(b.appendTime < b.leaderTime || b.appendTime > now.UnixMilli):
		wrong = fmt.Sprintf("the leader's clock went from %d to %d", b.leaderTime, now.UnixMilli)
	}
	if wrong != "" {
		c.Fail("P3", p.answeredBy(b.broker),
			"record %s@%d was acknowledged with the log append time %d, but %s",
			id, offset, b.appendTime, wrong)
	}
}

// keepsBatches reports whether the schedule rules out that a topic recompresses batches.
func (a *Clients) keepsBatches(topic string) bool {
	o := &a.schedule.Options
	if compression := o.Topic(topic).Compression; compression != "" {
		return compression == schedule.ProducerCodec
	}
	return o.Cluster.Admin.Configs == 0 && o.Property(keyCompression) == ""
}
