package core

import (
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// logConfigMemo is the last results of localLogConfig and topicMinISR. They take thirty lookups,
// and one metadata batch can bring 10,000 partitions with the same configs.
type logConfigMemo struct {
	from   [3][]metadata.ConfigEntry // of the topic, this broker and the cluster
	result *storage.LogConfig
	minISR int // 0: not looked up yet
}

func (b *Broker) memoizedLogConfig(topic string) storage.LogConfig {
	memo := b.memoOf(topic)
	if memo.result == nil {
		memo.result = new(b.localLogConfig(topic))
	}
	return *memo.result
}

func (b *Broker) topicMinISR(topic string) int {
	memo := b.memoOf(topic)
	if memo.minISR == 0 {
		memo.minISR = int(b.topicConfig(topic).Long("min.insync.replicas"))
	}
	return memo.minISR
}

// memoOf returns the memo, which it empties if the topic has other configs than the last one.
func (b *Broker) memoOf(topic string) *logConfigMemo {
	img, memo := b.loader.Image(), &b.lastLogConfig
	for i, entries := range [...][]metadata.ConfigEntry{
		img.Config(metadata.ResourceTopic, topic),
		img.Config(metadata.ResourceBroker, strconv.Itoa(int(b.cfg.NodeID))),
		img.Config(metadata.ResourceBroker, ""),
	} {
		if !slices.Equal(entries, memo.from[i]) {
			memo.from[i], memo.result, memo.minISR = slices.Clone(entries), nil, 0
		}
	}
	return memo
}
