package schedule

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Values of TopicOptions.Compression, besides the codecs, and of TopicOptions.Timestamps.
const (
	ProducerCodec = "producer"
	Uncompressed  = "uncompressed"
	CreateTime    = "CreateTime"
	LogAppendTime = "LogAppendTime"
)

// Codecs returns the names of the compression codecs.
func Codecs() []string { return []string{"gzip", "snappy", "lz4", "zstd"} }

const (
	maxHeaders = 4
	headerSize = 8 // more than a producer's header takes in a record, in bytes
)

func (o *Options) checkFormats() error {
	for i, p := range o.Producers {
		if p.Codec != "" && !slices.Contains(Codecs(), p.Codec) {
			return fmt.Errorf("producer %d: codec=%s is not one of %v", i, p.Codec, Codecs())
		}
		if p.Headers > maxHeaders {
			return fmt.Errorf("producer %d: headers=%d is above %d", i, p.Headers, maxHeaders)
		}
	}
	types := append(Codecs(), ProducerCodec, Uncompressed)
	for _, t := range o.TopicPointers() {
		if t.Compression != "" && !slices.Contains(types, t.Compression) {
			return fmt.Errorf("topic %s: compression=%s is not one of %v", t.Name, t.Compression, types)
		}
		if t.Timestamps != "" && t.Timestamps != CreateTime && t.Timestamps != LogAppendTime {
			return fmt.Errorf("topic %s: timestamps=%s is neither %s nor %s",
				t.Name, t.Timestamps, CreateTime, LogAppendTime)
		}
	}
	return nil
}

// drawFormats draws how producers build their batches, and how topics store them.
func (o *Options) drawFormats(r *rand.Rand) {
	compresses, varies := r.IntN(7) == 0, r.IntN(4) == 0
	for i := range o.Producers {
		p := &o.Producers[i]
		if p.Quota > 0 {
			continue // its size is chosen to exceed the quota
		}
		if compresses && p.Interval >= 20*time.Millisecond {
			p.Codec = pick(r, append(Codecs(), "")...)
		}
		if varies {
			p.Headers, p.Jitter = r.IntN(maxHeaders), pickMillis(r, 0, 5, 500)
			size := p.Size + RecordOverhead + p.Headers*headerSize
			p.Records = max(min(p.Records, o.LargestBatch()/size), 1)
		}
	}
	for i := range o.Topics {
		t := &o.Topics[i]
		if compresses {
			t.Compression = pick(r, ProducerCodec, pick(r, append(Codecs(), Uncompressed)...))
		}
		if varies {
			t.Timestamps = pick(r, CreateTime, CreateTime, LogAppendTime)
		}
	}
	if o.Cluster.Admin.Configs == 0 {
		return
	}
	for _, t := range o.TopicPointers() { // their own values must win over the brokers' changes
		t.Compression = cmp.Or(t.Compression, ProducerCodec)
		t.Timestamps = cmp.Or(t.Timestamps, CreateTime)
	}
}
