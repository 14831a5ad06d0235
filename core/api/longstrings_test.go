package api_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/lockstep/lockstep/internal/base/kstring"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// standIn takes the place of a string that is too long for kmsg, until the request is stretched.
func standIn(letter rune) string { return strings.Repeat(string(letter), math.MaxInt16) }

func stretched(frame []byte) []byte {
	if len(frame) < math.MaxInt16 {
		return frame
	}
	for i, size := range []int{math.MaxInt16 + 1, 40_000, 1<<16 + 3} {
		letter := rune("mno"[i])
		frame = bytes.ReplaceAll(frame, kstring.AppendCompact(nil, standIn(letter)),
			kstring.AppendCompact(nil, strings.Repeat(string(letter), size)))
	}
	return frame
}

// An error message that quotes the longest name exceeds the protocol's limit, unless it is cut.
func TestEveryAPIRespondsToTheLongestStrings(t *testing.T) {
	for _, api := range wire.APIs {
		t.Run(kmsg.NameForKey(api.Key), func(t *testing.T) {
			c := start(t, 1, smallInternalTopics(1)...)
			good := c.client()
			good.awaitCoordinator(0, "t")
			h := &hostile{
				Rand: rand.New(rand.NewPCG(1, 1)), topicID: good.topic("t", 2),
				long: strings.Repeat("l", math.MaxInt16),
			}
			port := clientPort
			if !api.Broker {
				port = controllerPort
			}
			for n := range 60 {
				c.hit(port, encode(h.request(api.Key, api.Max), int32(n)), t.Name())
			}
			for _, e := range c.nodes[0].events {
				if strings.Contains(e.Note, "32,767 bytes") {
					t.Error(e.Note)
				}
			}
		})
	}
}

func TestAResponseThatCannotBeEncodedClosesOnlyItsConnection(t *testing.T) {
	const key = "errors.deadletterqueue.topic.name.prefix"
	c := start(t, 1, key+"="+strings.Repeat("x", math.MaxInt16+1))
	x := c.client()
	x.send(describeConfigs(ofBroker, "1", key))
	x.expectClosed()
	isLogged := func(e event.Event) bool { return strings.Contains(e.Note, "32,767 bytes") }
	if !slices.ContainsFunc(c.nodes[0].events, isLogged) || !c.client().answersMetadata() {
		t.Errorf("the events are %v", c.nodes[0].events)
	}
}
