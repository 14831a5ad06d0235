package core

import (
	"slices"
	"strconv"

	"github.com/lockstep/lockstep/core/metadata"
	"github.com/lockstep/lockstep/core/storage"
)

// logConfigMemo is the last result of localLogConfig. That takes thirty lookups, and one metadata
// batch can bring 10,000 partitions with the same configs.
type logConfigMemo struct {
	from   [3][]metadata.ConfigEntry // of the topic, this broker and the cluster
	result *storage.LogConfig
}

func (b *Broker) memoizedLogConfig(topic string) storage.LogConfig {
	img, memo := b.loader.Image(), &b.lastLogConfig
	for i, entries := range [...][]metadata.ConfigEntry{
		img.Config(metadata.ResourceTopic, topic),
		img.Config(metadata.ResourceBroker, strconv.Itoa(int(b.cfg.NodeID))),
		img.Config(metadata.ResourceBroker, ""),
	} {
		if !slices.Equal(entries, memo.from[i]) {
			memo.from[i], memo.result = slices.Clone(entries), nil
		}
	}
	if memo.result == nil {
		memo.result = new(b.localLogConfig(topic))
	}
	return *memo.result
}
