// Package tagged reads the tagged fields that Lockstep adds to Kafka's messages.
package tagged

import "github.com/twmb/franz-go/pkg/kmsg"

// Find returns the value of a tagged field, or nil.
func Find(tags *kmsg.Tags, want uint32) (found []byte) {
	tags.Each(func(tag uint32, value []byte) {
		if tag == want {
			found = value
		}
	})
	return found
}
