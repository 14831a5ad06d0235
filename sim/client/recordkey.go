package client

import "github.com/lockstep/lockstep/sim/schedule"

// keysOf bounds how many keys of its own a producer writes to a compacted topic's partition.
const keysOf = 5

// sharedKeys are legal keys that a broker could mistake for something else: those of the abort and
// the commit marker, and the empty key, which is not null. All producers share them.
var sharedKeys = [...][]byte{{0, 0, 0, 0}, {0, 0, 0, 1}, {}}

// recordKey returns the key of a producer's record with a counter, or nil if the topic is not
// compacted.
func recordKey(topic *schedule.TopicOptions, producer int, counter int64) []byte {
	switch every := int64(topic.SharedKeys); {
	case !topic.Compact:
		return nil
	case every > 0 && counter%every == every/2:
		return sharedKeys[counter/every%int64(len(sharedKeys))]
	}
	return []byte{byte(producer), byte(counter * counter % keysOf)}
}
