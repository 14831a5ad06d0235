package group

import (
	"strings"
	"testing"

	"github.com/lockstep/lockstep/core/invariant"
)

// breaks expects check to break an invariant whose text contains want.
func breaks(t *testing.T, want string, check func()) {
	t.Helper()
	defer func() {
		t.Helper()
		if v, _ := recover().(invariant.Violation); !strings.Contains(v.Text, want) {
			t.Errorf("got violation %q, want %q", v.Text, want)
		}
	}()
	check()
}

func TestInvariantsOfAConsumerGroupFire(t *testing.T) {
	for want, corrupt := range map[string]func(*consumerGroup){
		"instance id":    func(c *consumerGroup) { c.static["i"] = "a" },
		"has no session": func(c *consumerGroup) { c.timers.stop("a") },
		"is no member":   func(c *consumerGroup) { c.timers.of("b") },
		"owners":         func(c *consumerGroup) { clear(c.owners) },
		"another member": func(c *consumerGroup) {
			c.set(c.members["a"].as("b"))
			c.checkExclusive(c.memberOrNew("new"), c.members["b"], false)
		},
		"overlap": func(c *consumerGroup) {
			c.set(c.memberOrNew("b"))
			c.target["b"] = c.target["a"]
			c.checkExclusive(c.members["b"], c.members["b"], true)
		},
	} {
		w := consumerWorld(t)
		w.settled("a")
		w.consumer().checkInvariants()
		breaks(t, want, func() {
			corrupt(w.consumer())
			w.consumer().checkInvariants()
		})
	}
}

func TestInvariantsOfOtherGroupsAndOfOffsetsFire(t *testing.T) {
	s := streamsWorld(t)
	s.settled("a")
	clear(s.machine.streams("g").holders)
	breaks(t, "holders", s.machine.streams("g").checkInvariants)

	w := newWorld(t)
	w.stableGroup(2)
	c := w.machine.classic("g")
	c.joining++
	breaks(t, "members wait", c.checkInvariants)

	w.machine.transactions.add(7, c.group, offsetKey{"t", 0}, &offset{})
	w.machine.checkPending()
	clear(c.group.pending)
	breaks(t, "pending offsets", w.machine.checkPending)
}
