package group

import "slices"

// consumerMember is a member of a consumer group.
type consumerMember = modernMember[partitionSet, consumerMetadata]

// consumerMetadata is a consumer's subscription.
type consumerMetadata struct {
	topics   []string // that it subscribes to by name, sorted, each once
	regex    string   // of the topics that it subscribes to besides; empty: none
	assignor *string  // that it wants
}

func (x consumerMetadata) equal(o consumerMetadata) bool {
	return slices.Equal(x.topics, o.topics) && x.regex == o.regex && sameString(x.assignor, o.assignor)
}

// classicSide is what a member has that speaks the classic protocol: JoinGroup, SyncGroup, Heartbeat.
type classicSide struct {
	sessionTimeout int32 // ms
	protocols      []protocol
}

func (c *classicSide) equal(o *classicSide) bool {
	if c == nil || o == nil {
		return c == o
	}
	return c.sessionTimeout == o.sessionTimeout && (&member{protocols: c.protocols}).matches(o.protocols)
}

// distinct are the names in order, each once.
func distinct(names []string) []string {
	sorted := slices.Clone(names)
	slices.Sort(sorted)
	return slices.Compact(sorted)
}
