package schedule

import "strings"

// CleanupPolicy is compact, with delete if the topic has a retention.
func (o *TopicOptions) CleanupPolicy() string {
	if o.Retention > 0 || o.RetentionBytes > 0 {
		return "compact,delete"
	}
	return "compact"
}

func (o *Options) Topic(name string) *TopicOptions {
	for i := range o.Topics { // most often it is one of these
		if o.Topics[i].Name == name {
			return &o.Topics[i]
		}
	}
	for _, t := range o.TopicPointers() {
		if t.Name == name {
			return t
		}
	}
	if o.HasTier() && name == o.Tier.Log.Name {
		return &o.Tier.Log
	}
	return nil
}

// topicsIn are the topics of a list like "t0,t1", or all of the clients' if it is empty.
func (o *Options) topicsIn(list string) (names []string) {
	if list != "" {
		return strings.Split(list, ",")
	}
	for _, t := range o.Topics {
		names = append(names, t.Name)
	}
	return names
}

// TopicPointers are all topics that the run creates.
func (o *Options) TopicPointers() (all []*TopicOptions) {
	for i := range o.Topics {
		all = append(all, &o.Topics[i])
	}
	if o.hasOffsets() {
		all = append(all, &o.Offsets)
	}
	if o.HasTransactions() {
		all = append(all, &o.Transactions.Log)
	}
	if o.HasShares() {
		all = append(all, &o.Shares.Log)
	}
	if o.HasDeadLetters() {
		all = append(all, &o.Shares.Letters)
	}
	if o.HasSentry() {
		all = append(all, &o.Sentry.Topic)
	}
	return all
}

// hasOffsets reports whether the run creates __consumer_offsets, for a group of any type.
func (o *Options) hasOffsets() bool {
	return len(o.Groups) > 0 || o.HasShares() || o.Cluster.Threads > 0 && o.Offsets.Partitions > 0
}
