package schedule

import (
	"math/rand/v2"

	"github.com/lockstep/lockstep/core/config"
)

// HasJournal reports whether topics with flush.messages=1 share the fsyncs of a journal. In a
// schedule without the key each log fsyncs its own files, as in Apache Kafka.
func (o *Options) HasJournal() bool {
	size := o.Property(config.KeyJournalBytes)
	return size != "" && size != "0"
}

// FlushesEveryAppend reports whether a topic has flush.messages=1, as its own value or by default.
func (o *Options) FlushesEveryAppend(t *TopicOptions) bool {
	if t.FlushMessages != 0 {
		return t.FlushMessages == 1
	}
	return o.Value("log.flush.interval.messages") == "1"
}

// journal gives most seeds one. The small ones have a checkpoint after a few batches.
func (d *drawing) journal(r *rand.Rand) {
	if r.IntN(4) > 0 || d.variant.Model != "" {
		d.Options.setUnlessGiven(config.KeyJournalBytes,
			pick(r, "3000", "20000", config.DefaultJournalBytes))
	}
}

func (o *Options) flushTopics(*rand.Rand) {
	for i := range o.Topics {
		o.Topics[i].FlushMessages = 1
	}
}
