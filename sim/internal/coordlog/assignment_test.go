package coordlog

import (
	"fmt"
	"strings"
	"testing"
)

var testTopics = map[string]Topic{"a": {"a", 4}, "b": {"b", 4}}

func unitName(u Unit) string { return fmt.Sprint(u.Name, u.Index) }

// units reads "a0 a1 +b0", where + marks a standby task.
func units(text string) (all []Unit) {
	for _, word := range strings.Fields(text) {
		u := Unit{Name: word[len(word)-2 : len(word)-1], Index: int32(word[len(word)-1] - '0')}
		if word[0] == '+' {
			u.Role = Standby
		}
		all = append(all, u)
	}
	return all
}

func TestTargetAssignmentsKeepTheirAssignorsPromises(t *testing.T) {
	for _, c := range []struct {
		protocol Protocol
		assignor string
		topics   string // of the second member; the first reads both
		x, y     string
		want     string
	}{
		{Consumer, "uniform", "a b", "a0 a1 a2 a3", "b0 b1 b2 b3", ""},
		{Consumer, "uniform", "a b", "a0 a1 a2 a3 b0", "b1 b2 b3", "not uniform"},
		{Consumer, "uniform", "", "a0 a1 a2 a3 b0 b1 b2 b3", "", ""},
		{Consumer, "uniform", "a", "a0 a1 a2 a3", "b0 b1 b2 b3", "does not subscribe"},
		{Consumer, "uniform", "a b", "a0 a1 a2 a3", "b0 b1 b2", "b3 is assigned to 0"},
		{Consumer, "uniform", "a b", "a0 a1 a2 a3 b0", "b0 b1 b2 b3", "b0 is assigned to 2"},
		{Consumer, "range", "a b", "a0 a1 b0 b1", "a2 a3 b2 b3", ""},
		{Consumer, "range", "a b", "a0 a2 b0 b2", "a1 a3 b1 b3", "not in ranges"},
		{Consumer, "range", "a b", "a0 a1 a2 a3", "b0 b1 b2 b3", "uneven"},
		{Consumer, "range", "a b", "a0 a1 b2 b3", "a2 a3 b0 b1", "not co-partitioned"},
		{Consumer, "", "a b", "a0 a1 a2 a3", "b0 b1 b2 b3", ""},
		{Consumer, "", "a b", "a0 a1 a2 a3 b0", "b1 b2 b3", "not uniform"},
		{Share, "", "a b", "a0 a1", "a1", ""},
		{Share, "", "a b", "a0 a1", "", "has no partition"},
		{Share, "", "a b", "a0 a1", "a2", "before it is initialized"},
		{Streams, "", "", "s0 s1 +s2 +s3", "s2 s3 +s0 +s1", ""},
		{Streams, "", "", "s0 s1 +s2 +s3", "s2 s3 +s0", "s1 has 1 active and 0 standby"},
		{Streams, "", "", "s0 s1 +s1 +s2 +s3", "s2 s3 +s0", "has s1 twice"},
		{Streams, "", "", "s0 s1 s2 +s3", "s3 +s0 +s1 +s2", "more than its quota"},
	} {
		g := NewGroup()
		g.Protocol, g.Ready, g.Standbys = c.protocol, units("a0 a1"), 2
		g.Members["x"] = &Member{Topics: []string{"a", "b"}, Assignor: c.assignor, Process: "1"}
		g.Members["y"] = &Member{Topics: strings.Fields(c.topics), Process: "2"}
		g.Targets["x"], g.Targets["y"] = units(c.x), units(c.y)
		if c.protocol == Streams {
			g.Topology = map[string]Subtopology{"s": {Inputs: []string{"a"}, Stateful: true}}
		}
		err := g.CheckTargets(testTopics, unitName)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
